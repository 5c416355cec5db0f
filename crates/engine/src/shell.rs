//! Shell quoting, for the commands that remedies suggest.

/// Quotes one word for a POSIX shell.
pub fn quoted(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./:@,".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_every_word_back() {
        let special = || (' '..='~').filter(|c| !c.is_alphanumeric()).chain(['\n', 'é', 'a']);
        let mut words = vec![String::new()];
        words.extend(special().flat_map(|a| special().map(move |b| format!("{a}{b}"))));
        let line: Vec<String> = words.iter().map(|word| quoted(word)).collect();
        let script = format!(r"printf '%s\0' {}", line.join(" "));
        let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
        let output = String::from_utf8(output.stdout).unwrap();
        assert_eq!(output.split_terminator('\0').collect::<Vec<_>>(), words);
    }
}
