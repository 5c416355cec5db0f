//! `sluice database`: backs up and restores the release server's SQLite database.

use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};

use cluster::chain;
use serde_json::json;
use server::{BackupContents, BackupError, SqliteFile};

use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::stderr::print_error;

/// Back up or restore the release server's SQLite database
#[derive(clap::Args, Debug)]
pub(crate) struct DatabaseArgs {
    #[command(subcommand)]
    command: DatabaseCommand,

    /// Output format
    #[arg(short, long, global = true, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,
}

#[derive(clap::Subcommand, Debug)]
enum DatabaseCommand {
    /// Write a consistent copy, also while the server runs
    Backup {
        /// A new file, or - for standard output
        #[arg(value_name = "TO")]
        file: PathBuf,
        #[command(flatten)]
        database: DatabaseFlag,
    },
    /// Check that a backup is whole, and say what it holds
    Check {
        /// The backup
        #[arg(value_name = "BACKUP")]
        file: PathBuf,
    },
    /// Replace the database by a backup, also while the server runs; the old one is kept beside it
    Restore {
        /// The backup, or - for standard input
        #[arg(value_name = "FROM")]
        file: PathBuf,
        #[command(flatten)]
        database: DatabaseFlag,
    },
}

#[derive(clap::Args, Debug)]
struct DatabaseFlag {
    /// The server's SQLite file
    #[arg(long, env = "SLUICE_DATABASE", hide_env_values = true)]
    #[arg(value_name = "FILE", default_value = "sluice.db")]
    database: String,
}

pub(crate) async fn run(flags: &DatabaseArgs, out: &mut Out) -> CommandResult {
    let format = flags.output.into();
    match &flags.command {
        DatabaseCommand::Backup { file, database } if is_stream(file) => {
            // A terminal, as that of `kubectl exec -t`, would also change the bytes.
            if io::stdout().is_terminal() || flags.output != PlainFormat::Text {
                let rule = "the backup goes to standard output: redirect that, without -o or a tty";
                return Err(Failure::Usage(rule.to_owned()));
            }
            let backup = async { SqliteFile::at(&database.database)?.backup().await };
            let backup = backup.await.map_err(|error| cannot("back up", &error))?;
            // Unlike with other output, a closed pipe is a failure.
            let contents = backup
                .send(io::stdout())
                .map_err(|error| Failure::Failed(format!("Cannot write the backup: {error}.")))?;
            print_error(&format!("backed up: {}", describe(&contents)));
        }
        DatabaseCommand::Backup { file, database } => {
            let contents = async { SqliteFile::at(&database.database)?.back_up(file).await };
            let contents = contents.await.map_err(|error| cannot("back up", &error))?;
            out.document(format, &contents, |_| format!("backed up: {}\n", describe(&contents)))?;
        }
        DatabaseCommand::Check { file } => {
            let contents = BackupContents::of(file).await;
            let contents = contents.map_err(|error| cannot("use the backup", &error))?;
            out.document(format, &contents, |_| format!("whole: {}\n", describe(&contents)))?;
        }
        DatabaseCommand::Restore { file, database } => {
            if is_stream(file) && io::stdin().is_terminal() {
                let rule = "the backup comes from standard input: redirect that, without a tty";
                return Err(Failure::Usage(rule.to_owned()));
            }
            let failed = |error| cannot("restore", &error);
            let database = SqliteFile::at(&database.database).map_err(failed)?;
            let (contents, kept) = restore(&database, file).await.map_err(failed)?;
            let path = database.path().display().to_string();
            let kept = kept.map(|path| path.display().to_string());
            let mut text = format!("restored: {}\n", describe(&contents));
            text += &match &kept {
                Some(kept) => format!("The database is {path}. The replaced one is {kept}.\n"),
                None => format!(
                    "There was no database at {path}, so it was created. \
                     If your server uses another file, restore again with --database.\n"
                ),
            };
            text += "Tokens that were revoked since the backup work again. \
                     Check them, and the unfinished releases.\n";
            let result = json!({"restored": contents, "database": path, "replaced": kept});
            out.document(format, &result, |_| text)?;
        }
    }
    Ok(Exit::Done)
}

async fn restore(
    database: &SqliteFile,
    file: &Path,
) -> Result<(BackupContents, Option<PathBuf>), BackupError> {
    let backup = match is_stream(file) {
        true => database.receive_backup(io::stdin()).await?,
        false => database.read_backup(file).await?,
    };
    Ok((backup.contents.clone(), database.restore(backup).await?))
}

fn is_stream(file: &Path) -> bool {
    file == Path::new("-")
}

fn describe(contents: &BackupContents) -> String {
    let BackupContents { schema, releases, unfinished, last_event } = contents;
    let plural = if *releases == 1 { "" } else { "s" };
    let last = last_event.map_or("no events".to_owned(), |time| format!("last event at {time}"));
    format!("{releases} release{plural}, {unfinished} unfinished, {last}, schema {schema}")
}

fn cannot(what: &str, error: &BackupError) -> Failure {
    let remedy = error.remedy().map(|remedy| format!(" {remedy}")).unwrap_or_default();
    Failure::Failed(format!("Cannot {what}: {}.{remedy}", chain(error)))
}
