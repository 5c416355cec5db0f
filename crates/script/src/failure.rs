//! Why a script gave no result.

use std::fmt;

use serde::{Deserialize, Serialize};

pub(crate) const CPU_SECONDS: u64 = 1;
pub(crate) const MEMORY_MIB: usize = 32;

/// It reads as the words that follow a script's name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub struct Failure {
    /// The line of the script, from 1; 0 if it is not known.
    pub line: usize,
    pub cause: Cause,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    /// A mistake in the script, which the same input repeats.
    Script(String),
    /// It has used up its CPU time.
    Time,
    /// The child did not start or did not get its turn. That says nothing about the script.
    Machine(String),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at = if self.line == 0 { String::new() } else { format!(" at line {}", self.line) };
        match &self.cause {
            Cause::Script(why) => write!(f, "fails{at}: {why}; correct the script"),
            Cause::Time => {
                write!(f, "fails{at}: it needs over {CPU_SECONDS} s of CPU; correct the script")
            }
            Cause::Machine(why) => {
                write!(f, "could not be run: {why}; check the limits on CPU, memory and processes")
            }
        }
    }
}
