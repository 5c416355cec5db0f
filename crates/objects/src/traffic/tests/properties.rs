//! What holds for random routes and steps.

use fastrand::Rng;
use serde_json::{Value, json};

use super::{Part, Site, backend, by_header, items, rule};

const STEPS: usize = 3;

fn random_rule(rng: &mut Rng, path: &str) -> Value {
    let backends: Vec<Value> = (0..rng.usize(0..4))
        .map(|_| {
            let mut one =
                backend(["web", "web", "api"][rng.usize(0..3)], rng.u64(0..5) * rng.u64(1..40));
            match rng.u8(0..8) {
                0 => one["namespace"] = json!(["shop", "other"][rng.usize(0..2)]),
                1 => one["port"] = json!(81),
                2 => one["future"] = json!({"field": true}),
                3 => drop(one.as_object_mut().unwrap().remove("weight")),
                _ => {}
            }
            one
        })
        .collect();
    let mut rule = rule(path, &backends);
    if backends.is_empty() {
        rule = json!({"matches": rule["matches"], "filters": [{"type": "RequestRedirect"}]});
    }
    if rng.bool() {
        (rule["name"], rule["future"]) = (json!(path[1..]), json!([1]));
    }
    rule
}

fn random_site(rng: &mut Rng) -> Site {
    let mut rules: Vec<Value> =
        (0..rng.usize(0..5)).map(|it| random_rule(rng, &format!("/r{it}"))).collect();
    rules.insert(rng.usize(0..=rules.len()), rule("/", &[backend("web", rng.u64(1..9))]));
    let step = |number| {
        let (mut step, kind) = (json!({}), rng.u8(0..3));
        if kind != 0 {
            step["traffic"] = json!(format!("{}%", [0, 1, 35, 100][rng.usize(0..4)]));
        }
        if kind != 1 {
            step["matches"] = json!([by_header("step", &format!("{number}"))]);
        }
        if rng.bool() {
            step["requestHeaderModifier"] = json!({"remove": ["debug"]});
        }
        step
    };
    let site = Site::with_route(&rules.into(), &(0..STEPS).map(step).collect());
    assert_eq!(site.problem(), "");
    site
}

fn for_seeds(check: impl Fn(&mut Rng, Site, u64)) {
    for seed in 0..100 {
        let mut rng = Rng::with_seed(seed);
        let site = random_site(&mut rng);
        check(&mut rng, site, seed);
    }
}

#[test]
fn a_step_is_the_same_after_any_other_and_leaves_no_trace() {
    for_seeds(|rng, start, seed| {
        let mut site = start.clone();
        for _ in 0..3 {
            let (step, mut alone) = (rng.usize(1..=STEPS), start.clone());
            site.step(step);
            alone.step(step);
            assert_eq!(site.objects, alone.objects, "seed {seed}");
        }
        site.restore();
        assert_eq!(site.objects, start.objects, "seed {seed}");
    });
}

#[test]
fn the_canary_service_gets_its_percent_and_others_keep_their_part() {
    let sum = |rule: &Value, name: &str| -> u64 {
        let named =
            |it: &&Value| name.is_empty() || (it["name"] == name && it["namespace"] != "other");
        items(&rule["backendRefs"])
            .iter()
            .filter(named)
            .map(|it| it["weight"].as_u64().unwrap_or(1))
            .sum()
    };
    for_seeds(|_, start, seed| {
        let mut site = start.clone();
        site.step(1);
        let percent = u64::from(site.spec().steps[0].unwrap().weight.unwrap_or(0));
        for (old, new) in start.rules().iter().zip(site.rules()) {
            let (canary, both) = (sum(new, "web-canary"), sum(new, "web") + sum(new, "web-canary"));
            assert_eq!(100 * canary, percent * both, "seed {seed}");
            assert_eq!(both * sum(old, ""), sum(old, "web") * sum(new, ""), "seed {seed}");
        }
    });
}

#[test]
fn an_edit_during_the_release_survives_it() {
    for_seeds(|rng, mut untouched, seed| {
        let mut site = untouched.clone();
        site.step(rng.usize(1..=STEPS));
        let (at, kind) = (rng.usize(0..untouched.rules().len()), rng.u8(0..4));
        let new = random_rule(rng, "/new");
        for site in [&mut site, &mut untouched] {
            let route = site.edit(Part::HttpRoute);
            route["metadata"]["annotations"]["note"] = json!("edited");
            let rules = route["spec"]["rules"].as_array_mut().unwrap();
            match kind {
                0 => rules.insert(at, new.clone()),
                1 => rules[at] = new.clone(),
                2 => drop(rules.remove(at)),
                _ => rules[at]["timeouts"] = json!({"request": "1s"}),
            }
        }
        if rng.bool() {
            site.step(rng.usize(1..=STEPS));
        }
        site.restore();
        assert_eq!(site.objects, untouched.objects, "seed {seed}");
    });
}
