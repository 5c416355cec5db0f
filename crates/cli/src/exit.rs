//! Exit codes, and the mapping from errors to them.

use std::io;
use std::process::ExitCode;

use thiserror::Error;
use verbs::VerbError;

use crate::advice::with_advice;

/// How a command ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    /// Done, or the state that was asked for is reached.
    Done,
    /// Failed: the rollout, or what the command tried.
    Failed,
    /// Used wrongly.
    Usage,
    /// Something else has to happen first; waiting doesn't help.
    Blocked,
    /// Not reached in the time given.
    TimedOut,
    /// There is no such object, or it may not be seen or touched.
    Absent,
}

/// The codes as `sluice --help` shows them.
pub(crate) const TABLE: &str = "\
Exit codes (check and rehearse have their own):
  0  done, or the requested state is reached
  1  the rollout or the command failed
  2  wrong usage
  3  blocked: the rollout cannot continue until something else changes
  4  timed out
  5  not found or forbidden";

impl Exit {
    /// The number.
    pub(crate) fn code(self) -> u8 {
        match self {
            Self::Done => 0,
            Self::Failed => 1,
            Self::Usage => 2,
            Self::Blocked => 3,
            Self::TimedOut => 4,
            Self::Absent => 5,
        }
    }
}

/// The error of a command. Each message names the object and, where there is one, the remedy.
#[derive(Debug, Error)]
pub(crate) enum Failure {
    /// It could not be done.
    #[error("{0}")]
    Failed(String),
    /// The arguments contradict each other.
    #[error("{0}")]
    Usage(String),
    /// It is refused until something else changes.
    #[error("{0}")]
    Blocked(String),
    /// There is no such object.
    #[error("{0}")]
    NotFound(String),
    /// A verb failed.
    #[error("{}", with_advice(.0))]
    Verb(#[from] VerbError),
    /// Nobody takes what we write.
    #[error("cannot write the output: {0}")]
    Output(#[from] io::Error),
}

impl Failure {
    /// The exit code. A closed pipe (`sluice … | head`) is not a failure.
    pub(crate) fn exit(&self) -> Exit {
        match self {
            Self::Output(error) if error.kind() == io::ErrorKind::BrokenPipe => Exit::Done,
            Self::Usage(_) | Self::Verb(VerbError::BadName(_)) => Exit::Usage,
            Self::Blocked(_) => Exit::Blocked,
            Self::NotFound(_)
            | Self::Verb(
                VerbError::NotFound(_) | VerbError::NotServed(_) | VerbError::Forbidden(_),
            ) => Exit::Absent,
            Self::Failed(_) | Self::Verb(_) | Self::Output(_) => Exit::Failed,
        }
    }
}

/// How a command ended.
pub(crate) type CommandResult = Result<Exit, Failure>;

/// Prints the error, if any, and returns the exit code.
pub(crate) fn conclude(outcome: &CommandResult) -> ExitCode {
    let exit = match outcome {
        Ok(exit) => *exit,
        Err(failure) => {
            let exit = failure.exit();
            if exit != Exit::Done {
                crate::stderr::print_error(&format!("error: {failure}"));
            }
            exit
        }
    };
    ExitCode::from(exit.code())
}

#[cfg(test)]
mod tests {

    use verbs::error::{BadName, Denial, Missing, Outage};

    use super::*;
    use crate::testing::rejection;

    #[test]
    fn every_code_is_in_the_help_text_under_its_number() {
        let all =
            [Exit::Done, Exit::Failed, Exit::Usage, Exit::Blocked, Exit::TimedOut, Exit::Absent];
        for (number, exit) in all.into_iter().enumerate() {
            assert_eq!(usize::from(exit.code()), number);
            assert!(TABLE.contains(&format!("\n  {number}  ")), "{number}");
        }
    }

    #[test]
    fn each_failure_has_its_code() {
        fn check(failure: &Failure, code: u8) {
            assert_eq!(failure.exit().code(), code, "{failure:?}");
        }
        let words = || "words".to_owned();
        check(&Failure::Failed(words()), 1);
        check(&VerbError::Conflict(rejection()).into(), 1);
        check(&VerbError::Unreachable(Outage::Unavailable(rejection())).into(), 1);
        check(
            &VerbError::BadName(BadName::Ambiguous { namespace: words(), name: words() }).into(),
            2,
        );
        check(&VerbError::NotFound(Missing::Object(rejection())).into(), 5);
        check(&Failure::Usage(words()), 2);
        check(&Failure::NotFound(words()), 5);
        check(&VerbError::NotServed(rejection()).into(), 5);
        check(&VerbError::Forbidden(Denial::Permission(rejection())).into(), 5);
        check(&io::Error::from(io::ErrorKind::StorageFull).into(), 1);
        check(&io::Error::from(io::ErrorKind::BrokenPipe).into(), 0);
    }
}
