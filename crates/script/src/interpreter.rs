//! A fresh Lua 5.1 for each run.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use mlua::chunk::ChunkMode;
use mlua::{Error, HookTriggers, Lua, LuaOptions, Nil, StdLib, Table, VmState};
use serde_json::Value;

use crate::failure::{Cause, Failure, MEMORY_MIB};
use crate::json::Json;

/// The base library always loads. These read files, load bytecode, or run code where the hook does not see it.
const REMOVED: [&str; 6] = ["dofile", "loadfile", "load", "loadstring", "coroutine", "newproxy"];

/// Lua puts it before the line in its messages.
const CHUNK: &str = "script";

/// A message ends up in a condition.
const MAX_MESSAGE: usize = 300;

/// Runs a script for at most `max_lines`, and keeps `line` at the one that it executes.
pub(crate) fn run(
    source: &str,
    input: &Value,
    line: &Arc<AtomicUsize>,
    max_lines: usize,
) -> Result<Value, Failure> {
    let left = Rc::new(Cell::new(max_lines));
    let result = evaluate(source, input, Arc::clone(line), Rc::clone(&left));
    let line = line.load(Ordering::Relaxed);
    match left.get() {
        0 => Err(Failure { line, cause: Cause::Time }),
        _ => result.map_err(|error| failure(&error, line)),
    }
}

fn evaluate(
    source: &str,
    input: &Value,
    line: Arc<AtomicUsize>,
    lines_left: Rc<Cell<usize>>,
) -> mlua::Result<Value> {
    let lua = Lua::new_with(StdLib::TABLE | StdLib::STRING | StdLib::MATH, LuaOptions::default())?;
    lua.set_memory_limit(MEMORY_MIB << 20)?;
    let (globals, json) = (lua.globals(), Json::new(&lua)?);
    for name in REMOVED {
        globals.set(name, Nil)?;
    }
    globals.get::<Table>("string")?.set("dump", Nil)?;
    // A forgotten `print` is no reason to block a release.
    globals.set("print", lua.create_function(|_, ()| Ok(()))?)?;
    globals.set("json", json.library(&lua)?)?;
    globals.set("obj", json.decode(&lua, input)?)?;
    lua.set_hook(HookTriggers::EVERY_LINE, move |_, at| {
        lines_left.set(lines_left.get().checked_sub(1).ok_or_else(|| Error::runtime("too long"))?);
        line.store(at.current_line().unwrap_or(0), Ordering::Relaxed);
        Ok(VmState::Continue)
    })?;
    let chunk = lua.load(source).set_name(format!("={CHUNK}")).set_mode(ChunkMode::Text);
    match chunk.call::<mlua::Value>(())? {
        table @ mlua::Value::Table(_) => json.encode(&table, "result").map_err(Error::runtime),
        other => Err(Error::runtime(format!("it returns {}, not a table", other.type_name()))),
    }
}

/// `reached` is the line for an error that names none.
fn failure(error: &Error, reached: usize) -> Failure {
    let text = match error {
        Error::CallbackError { cause, .. } => return failure(cause, reached),
        Error::MemoryError(_) => format!("it needs over {MEMORY_MIB} MiB of memory"),
        Error::SyntaxError { message, .. } | Error::RuntimeError(message) => message.clone(),
        other => other.to_string(),
    };
    // The traceback follows.
    let first = text.lines().next().unwrap_or_default();
    let placed = || {
        let (line, message) = first.strip_prefix(CHUNK)?.strip_prefix(':')?.split_once(": ")?;
        Some((line.parse().ok()?, message))
    };
    let (line, message) = placed().unwrap_or((reached, first));
    let message = message.chars().filter(|it| !it.is_control()).take(MAX_MESSAGE).collect();
    Failure { line, cause: Cause::Script(message) }
}
