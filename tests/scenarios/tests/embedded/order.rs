//! Which scenarios start on a real cluster, and in which order.

use scenarios::{LONGEST, Scenario, all, longest_first, one_of_each_theme};

#[test]
fn a_sample_has_each_theme_once() {
    let mut themes = Vec::from_iter(all().iter().map(|it| it.theme));
    themes.dedup();
    assert_eq!(Vec::from_iter(one_of_each_theme(&all()).iter().map(|it| it.theme)), themes);
}

#[test]
fn a_sample_prefers_quick_scenarios() {
    let pick = |names: [&'static str; 3]| {
        one_of_each_theme(&names.map(|name| Scenario { name, ..all()[0] }))[0].name
    };
    assert_eq!(pick([LONGEST[0], "first", "second"]), "first");
    assert_eq!(pick([LONGEST[0], LONGEST[2], LONGEST[1]]), LONGEST[2]);
}

#[test]
fn all_that_are_named_come_first_and_in_that_order() {
    let names: Vec<&str> = longest_first(all()).iter().map(|scenario| scenario.name).collect();
    assert_eq!(names[..LONGEST.len()], *LONGEST);
    assert_eq!(names.len(), all().len());
}
