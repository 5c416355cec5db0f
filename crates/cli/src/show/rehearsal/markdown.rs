//! The report for a pull request: the answer, with the rest folded away.

use rehearsal::Report;
use server::http::printable;

use super::{answer, assumed, cells, chart, headings, left_out, remarks};

pub(crate) fn render(report: &Report) -> String {
    let [(_, result), time, fewest] = answer(report);
    let mut lines = vec![format!("### Rehearsal: {}", escaped(&result)), String::new()];
    let cause = report.cause.clone().map(|it| ("Cause", it));
    lines.extend([time, fewest].into_iter().chain(remarks(report)).chain(cause).map(item));
    for step in &report.next {
        // An indented block has no end that a command could contain.
        let command = format!("    {}", printable(&step.command));
        lines.extend([
            String::new(),
            format!("To {}:", escaped(&step.why)),
            String::new(),
            command,
        ]);
    }
    let chart = chart::lines(report);
    if !chart.is_empty() {
        lines.push(format!("\n```text\n{}\n```", chart.join("\n")));
    }
    lines.push("\n<details><summary>Timeline and assumptions</summary>\n".to_owned());
    if !report.timeline.is_empty() {
        let headings = headings(report);
        lines.push(format!("| {} |", headings.join(" | ")));
        lines.push(format!("|{} --- |", " ---: |".repeat(headings.len() - 1)));
        for event in &report.timeline {
            let cells: Vec<String> = cells(report, event).iter().map(|it| escaped(it)).collect();
            lines.push(format!("| {} |", cells.join(" | ")));
        }
        lines.push(String::new());
    }
    lines.extend(assumed(report).iter().map(|it| format!("- {}", escaped(it))));
    lines.extend(left_out(report).into_iter().map(item));
    lines.push("\n</details>\n".to_owned());
    lines.join("\n")
}

fn item((key, words): (&str, String)) -> String {
    format!("- **{key}:** {}", escaped(&words))
}

/// Names and messages come from manifests, and must stay text.
fn escaped(text: &str) -> String {
    let mut plain = String::new();
    for character in printable(text).chars() {
        if "\\`*_[]<>|~&#$@".contains(character) {
            plain.push('\\');
        }
        plain.push(character);
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_stays_text() {
        assert_eq!(escaped("a|b\n<img> [c](d) `e`"), r"a\|b \<img\> \[c\](d) \`e\`");
    }
}
