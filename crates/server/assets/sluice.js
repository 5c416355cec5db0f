// The server draws every page, and every page works without this module. It adds live updates,
// dialogs, copying, keys and the Pod grid. Types are checked by tests/release/page/mod.rs.

/** @type {(selector: string, root?: ParentNode) => HTMLElement[]} */
const all = (selector, root = document) => Array.from(root.querySelectorAll(selector));

/** @type {(selector: string, root?: ParentNode) => HTMLElement} */
const one = (selector, root = document) => /** @type {HTMLElement} */ (root.querySelector(selector));

/** @type {(event: Event, selector: string) => HTMLElement | null} */
const within = ({ target }, selector) => (target instanceof Element ? target.closest(selector) : null);

/** @type {(form: HTMLFormElement, submitter?: HTMLElement | null) => URLSearchParams} */
const fields = (form, submitter) =>
  new URLSearchParams([...new FormData(form, submitter)].map(([name, value]) => [name, `${value}`]));

/** @type {(milliseconds: number) => Promise<void>} */
const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

const main = one("main");

/**
 * Fetches a page; null if there is no good answer.
 * @param {string} url
 * @param {RequestInit} [options]
 */
async function load(url, options) {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(15_000), ...options });
    // The session has ended. A reload leads through the sign-in and back here.
    if (response.redirected) location.reload();
    else if (response.ok) return new DOMParser().parseFromString(await response.text(), "text/html");
  } catch {
    // Each caller has its own way to go on without the network.
  }
  return null;
}

// Updating in place

let pointerOnRows = false;

/**
 * Makes `old` equal to `next` and keeps what it can, so that focus, selection and typing survive.
 * @param {Node} old
 * @param {Node} next
 */
function morph(old, next) {
  if (!(old instanceof Element && next instanceof Element)) {
    if (old.nodeValue !== next.nodeValue) old.nodeValue = next.nodeValue;
    return;
  }
  if (old.hasAttribute("data-keep")) return;
  for (const name of old.getAttributeNames()) {
    if (name !== "open" && !next.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  if (pointerOnRows && old.hasAttribute("data-rows")) holdRows(old, next);
  else morphChildren(old, next);
  if (old instanceof HTMLInputElement) old.checked = old.defaultChecked;
  if (old instanceof HTMLOptionElement) old.selected = old.defaultSelected;
  if (old instanceof PodGrid) old.draw();
}

/**
 * Pairs children by id, and the others by tag in their order.
 * @param {Element} old
 * @param {Element} next
 */
function morphChildren(old, next) {
  /** @type {(node: Node) => string} */
  const key = (node) => (node instanceof Element && node.id) || node.nodeName;
  const spare = [...old.childNodes];
  const children = [...next.childNodes].map((child) => {
    const index = spare.findIndex((node) => key(node) === key(child));
    if (index < 0) return child;
    const [kept] = spare.splice(index, 1);
    morph(kept, child);
    return kept;
  });
  spare.forEach((node) => node.remove());
  children.forEach((child, index) => {
    // Moving an element would take its focus away, so what stands before it moves instead.
    while (child.contains(document.activeElement) && old.childNodes[index] !== child) old.append(old.childNodes[index]);
    if (old.childNodes[index] !== child) old.insertBefore(child, old.childNodes[index] ?? null);
  });
}

/**
 * Updates rows without adding, removing or moving any, so that a click lands where it was aimed.
 * @param {Element} old
 * @param {Element} next
 */
function holdRows(old, next) {
  for (const row of old.children) {
    const update = next.children.namedItem(row.id);
    if (update) morph(row, update);
    else row.classList.add("gone");
  }
}

/** @type {Document | null} The newest page, while rows are held. */
let held = null;

/** @param {Document} page */
function show(page) {
  const inBox = document.activeElement?.closest(".now");
  document.title = page.title;
  morph(main, one("main", page).cloneNode(true));
  // The button that had the focus may be gone.
  if (inBox && document.activeElement === document.body) one("#now")?.focus({ preventScroll: true });
  morph(one(".live time"), one(".live time", page).cloneNode(true));
  const waiting = all("[data-rows] > *", page).filter((row) => !document.getElementById(row.id)).length;
  one(".pending").textContent = `${waiting} new`;
  one(".pending").hidden = !waiting;
  held = pointerOnRows ? page : null;
}

/** @param {boolean} onRows */
function point(onRows) {
  pointerOnRows = onRows;
  if (held && !onRows) show(held);
}

let pointerRests = 0;
addEventListener("pointermove", (event) => {
  point(event.pointerType === "mouse" && !!within(event, "[data-rows]"));
  // A pointer that was left lying must not hide a failure.
  clearTimeout(pointerRests);
  pointerRests = setTimeout(point, 10_000, false);
});

// The stream. It only says that something changed; the page is then fetched again as a whole, so a
// lost event can't leave it different from a reload.

/** @type {EventSource | undefined} */
let stream;
let streamTimer = 0;
let refreshing = false;
let outdated = false;
let refreshedAt = 0;

/** @param {boolean} live */
function showLive(live) {
  one(".live").className = live ? "live s-runs" : "live s-silent";
  one(".live span").textContent = live ? "Live" : "Not live since";
  one("#offline time").textContent = one(".live time").textContent;
  one("#offline p").hidden = live;
}

async function refresh() {
  outdated = true;
  if (refreshing) return;
  refreshing = true;
  while (outdated) {
    outdated = false;
    const page = await load(location.href);
    refreshedAt = Date.now();
    if (page) show(page);
    else reconnectSoon();
    showLive(stream?.readyState === EventSource.OPEN);
    await sleep(main.dataset.live ? 250 : 750);
  }
  refreshing = false;
}

function disconnect() {
  stream?.close();
  clearTimeout(streamTimer);
}

function reconnectSoon() {
  disconnect();
  showLive(false);
  streamTimer = setTimeout(connect, 5_000);
}

function connect() {
  disconnect();
  const release = main.dataset.live;
  // Browsers allow six connections to a host. Only lists keep one while hidden, for their titles.
  if (document.hidden && one("[data-back]")) return;
  // A connection can die without an error. The server pings every 10 s.
  const expectPing = () => {
    clearTimeout(streamTimer);
    streamTimer = setTimeout(reconnectSoon, 25_000);
  };
  expectPing();
  stream = new EventSource("/v1/events");
  stream.onopen = refresh;
  stream.addEventListener("reset", refresh);
  stream.onerror = () => {
    reconnectSoon();
    refresh();
  };
  stream.onmessage = ({ data }) => {
    const event = JSON.parse(data);
    if (!release || !event.service || event.service === main.dataset.service) refresh();
  };
  stream.addEventListener("progress", ({ data }) => {
    if (!release || JSON.parse(data).releases.includes(release)) refresh();
  });
  stream.addEventListener("ping", ({ data }) => {
    expectPing();
    const { time } = JSON.parse(data);
    one(".live time").setAttribute("datetime", time);
    one(".live time").textContent = time.slice(11, 19);
    // Ages are in minutes.
    if (Date.now() - refreshedAt > 55_000) refresh();
  });
}

if ("live" in main.dataset) {
  connect();
  document.addEventListener("visibilitychange", connect);
  addEventListener("pagehide", disconnect);
}

// Dialogs. A confirmation is a page of its own. It is shown outside `main`, where no update reaches
// it, so it submits what the person has read.

/** @param {string} url */
async function confirmAt(url) {
  const dialog = (await load(url))?.querySelector("main dialog");
  if (!(dialog instanceof HTMLDialogElement)) return location.assign(url);
  if (document.querySelector(":modal")) return;
  dialog.open = false;
  dialog.onclose = () => dialog.remove();
  one("[data-close]", dialog).onclick = (event) => {
    event.preventDefault();
    dialog.close();
  };
  document.body.append(dialog);
  dialog.showModal();
}

// A press first asks whether the server is there, or the browser's error page would replace this one.

/** @type {(tag: string, properties: object) => HTMLElement} */
const create = (tag, properties) => Object.assign(document.createElement(tag), properties);

addEventListener("submit", async (event) => {
  const form = /** @type {HTMLFormElement} */ (event.target);
  const confirms = form.hasAttribute("data-confirm");
  if (event.submitter?.ariaDisabled === "true") return event.preventDefault();
  if (!confirms && form.method !== "post") return;
  event.preventDefault();
  // An update may change the form meanwhile. What counts is what the person saw.
  const { action } = form;
  const pressed = fields(form, event.submitter);
  const dialog = form.closest("dialog");
  one("#unsent")?.remove();
  const answer = await fetch("/assets/icon.svg", { method: "HEAD", signal: AbortSignal.timeout(5_000) }).catch(() => null);
  if (dialog && !dialog.open) return;
  if (!answer?.ok) {
    const textContent = "Not sent: the server does not answer. Nothing has changed. Press again later.";
    one("#unsent")?.remove();
    return (dialog ? form : one("#offline")).append(create("p", { id: "unsent", className: "band", role: "alert", textContent }));
  }
  if (confirms) return confirmAt(`${action}?${pressed}`);
  const copy = create("form", { action, method: "post", hidden: true });
  pressed.forEach((value, name) => copy.append(create("input", { type: "hidden", name, value })));
  document.body.append(copy);
  /** @type {HTMLFormElement} */ (copy).submit();
});

// The launch form

let choice = 0;
addEventListener("input", async (event) => {
  const form = within(event, "#launch");
  if (!(form instanceof HTMLFormElement) || within(event, "[name=note]")) return;
  const mine = ++choice;
  form.ariaBusy = one("#go").ariaDisabled = "true";
  one("#plan-note").textContent = "The new plan will be here in a moment.";
  await sleep(300);
  if (mine !== choice) return;
  const body = fields(form);
  body.set("validateOnly", "true");
  const page = await load(form.action, { method: "POST", body });
  if (mine !== choice) return;
  if (page) show(page);
  else one("#plan-note").textContent = "The server sent no plan. Press “Update the plan” to try again.";
});

// Copying

addEventListener("click", async (event) => {
  const button = within(event, "[data-copy]");
  if (!button) return;
  const text = button.dataset.copy || button.previousElementSibling?.textContent || "";
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    // There is no clipboard over plain HTTP.
    return void prompt("Copy this:", text);
  }
  one("#copied p").hidden = false;
  await sleep(1_500);
  one("#copied p").hidden = true;
});

// Keys. No key runs a verb.

const keysOn = /** @type {HTMLInputElement} */ (one("#keys input"));
const showKeys = () => /** @type {HTMLDialogElement} */ (one("#keys")).showModal();
keysOn.checked = localStorage.getItem("keys") !== "off";
keysOn.onchange = () => localStorage.setItem("keys", keysOn.checked ? "on" : "off");
one("#show-keys").onclick = showKeys;

/** @param {number} step */
function walkRows(step) {
  const links = all("[data-rows] :is(h3, th) a, .audit td a");
  const row = document.activeElement?.closest("li, tr");
  links[links.findIndex((link) => row?.contains(link)) + step]?.focus();
}

addEventListener("keydown", (event) => {
  const modified = event.ctrlKey || event.metaKey || event.altKey;
  if (!keysOn.checked || modified || within(event, "input, textarea, select") || all(":modal").length) return;
  const action = {
    "/": () => all("[type=search]")[0]?.focus(),
    "?": showKeys,
    j: () => walkRows(1),
    k: () => walkRows(-1),
    Escape: () => all("[data-back]")[0]?.click(),
  }[event.key];
  if (!action) return;
  event.preventDefault();
  action();
});

// The Pod grid. The server sends a letter and a name for each Pod. The grid is one focus stop.

/** @type {Record<string, string>} */
const POD_STATES = { o: "old, ready", n: "new, ready", m: "being replaced", b: "broken", l: "leaked" };

class PodGrid extends HTMLElement {
  pods = "";
  /** @type {string[]} */
  suffixes = [];
  at = 0;

  get cells() {
    return one(".cells", this);
  }

  connectedCallback() {
    const { cells } = this;
    cells.tabIndex = 0;
    cells.role = "slider";
    cells.ariaValueMin = "0";
    cells.onkeydown = (event) => this.key(event);
    cells.onclick = (event) => this.select(this.under(event));
    cells.onpointermove = (event) => this.describe(this.under(event));
    cells.onpointerleave = () => this.describe(this.at);
    one(".pod button", this).onclick = () => {
      this.select(this.nextBroken(this.at + 1));
      cells.focus();
    };
    this.draw();
  }

  /** Touches only the cells that changed. */
  draw() {
    const { cells } = this;
    const selected = this.suffixes[this.at];
    this.pods = this.dataset.pods ?? "";
    this.suffixes = this.dataset.suffixes?.split(" ") ?? [];
    while (cells.children.length > this.pods.length) cells.lastChild?.remove();
    while (cells.children.length < this.pods.length) cells.append(document.createElement("i"));
    [...cells.children].forEach((cell, index) => {
      if (cell.className !== this.pods[index]) cell.className = this.pods[index];
    });
    cells.ariaLabel = `Pods: ${one(".key", this).textContent}`;
    cells.ariaValueMax = `${this.pods.length - 1}`;
    one(".pod button", this).hidden = !this.pods.includes("b");
    const index = this.suffixes.indexOf(selected);
    this.select(index < 0 ? this.nextBroken(0) : index);
  }

  /** @param {number} from Wraps round the end; the first Pod if none is broken. */
  nextBroken(from) {
    const next = this.pods.indexOf("b", from);
    return next < 0 ? Math.max(this.pods.indexOf("b"), 0) : next;
  }

  /** @param {Event} event */
  under(event) {
    const index = [...this.cells.children].findIndex((cell) => cell === event.target);
    return index < 0 ? this.at : index;
  }

  /** @param {number} index */
  podName(index) {
    return `${this.dataset.name}-${this.suffixes[index]}`;
  }

  /** @param {number} index */
  select(index) {
    const { cells } = this;
    if (!cells.children[index]) return;
    cells.children[this.at]?.removeAttribute("aria-current");
    cells.children[index].ariaCurrent = "true";
    this.at = index;
    cells.ariaValueNow = `${index}`;
    cells.ariaValueText = this.describe(index);
    const command = `${this.dataset.command} ${this.podName(index)}`;
    const code = one(".cmd code", this);
    if (code.textContent !== command) code.textContent = command;
  }

  /** @param {number} index Shown in the line above the grid. The list knows more about some Pods. */
  describe(index) {
    const node = this.dataset.nodes?.split(" ")[index];
    const text =
      this.querySelector(`li[value="${index}"] > span`)?.textContent ??
      `${this.podName(index)}: ${POD_STATES[this.pods[index]]}${node ? `, node ${node}` : ""}`;
    one(".pod p", this).textContent = text;
    return text;
  }

  /** @param {KeyboardEvent} event */
  key(event) {
    const { at } = this;
    const row = getComputedStyle(this.cells).gridTemplateColumns.split(" ").length;
    const End = this.pods.length - 1;
    const to = { ArrowLeft: at - 1, ArrowRight: at + 1, ArrowUp: at - row, ArrowDown: at + row, Home: 0, End }[event.key];
    if (to !== undefined) this.select(to);
    else if (event.key === "Enter") one("[data-copy]", this).focus();
    else return;
    event.preventDefault();
  }
}

customElements.define("pod-grid", PodGrid);

export {};
