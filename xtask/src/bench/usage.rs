//! What a process has used, from Linux's `/proc`.

use anyhow::Context;

/// `USER_HZ`, which is the same on all architectures that Sluice is built for.
const TICKS_PER_SECOND: f64 = 100.0;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Usage {
    /// User and system time.
    pub(super) cpu_seconds: f64,
    /// The peak of the resident set, in millions of bytes.
    pub(super) megabytes: f64,
}

impl Usage {
    pub(super) fn of(pid: u32) -> anyhow::Result<Self> {
        let read = |file| {
            let path = format!("/proc/{pid}/{file}");
            std::fs::read_to_string(&path).context(path)
        };
        let usage = Self::parse(&read("stat")?, &read("status")?);
        usage.with_context(|| format!("/proc/{pid} has no times or no memory"))
    }

    /// The CPU time since an earlier reading. The peak is still that of the process's whole life.
    pub(super) fn since(self, earlier: Self) -> Self {
        Self { cpu_seconds: self.cpu_seconds - earlier.cpu_seconds, ..self }
    }

    fn parse(stat: &str, status: &str) -> Option<Self> {
        // The program's name may hold anything, and ends at the last parenthesis.
        let mut times = stat.rsplit_once(')')?.1.split_whitespace().skip(11);
        let mut ticks = || times.next()?.parse::<f64>().ok();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
        let kibibytes: f64 = peak.split_whitespace().next()?.parse().ok()?;
        Some(Self {
            cpu_seconds: (ticks()? + ticks()?) / TICKS_PER_SECOND,
            megabytes: kibibytes * 1024.0 / 1e6,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_and_system_time_and_the_peak_are_read() {
        let stat = "7 (a) b) S 1 7 7 0 -1 4194304 900 0 0 0 125 25 3 4 20 0 3";
        let status = "VmPeak:\t 99999 kB\nVmHWM:\t   31250 kB\nVmRSS:\t   20000 kB\n";
        assert_eq!(Usage::parse(stat, status), Some(Usage { cpu_seconds: 1.5, megabytes: 32.0 }));
        assert_eq!(Usage::parse(stat, "State:\tZ (zombie)\n"), None);
    }
}
