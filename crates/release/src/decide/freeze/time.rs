//! The start and end of a freeze, as people write them.

use std::time::Duration;

use jiff::{Span, SpanRelativeTo, Timestamp};

use crate::Refusal;
use crate::limits::FREEZE_DAYS;
use crate::model::{Moment, NewFreeze};

/// How far a start may lie back and still mean now: the caller's clock is not ours.
const SLACK: Duration = Duration::from_secs(60);
const LONGEST: Duration = Duration::from_hours(24 * FREEZE_DAYS);

pub(super) fn period(request: &NewFreeze, now: Moment) -> Result<(Moment, Moment), Refusal> {
    let refuse = |field: &str, detail: String, remedy: &str| {
        Err(Refusal::invalid(&format!("/{field}"), detail).with_remedy(remedy))
    };
    let start = request.start.as_deref().map_or(Ok(now), |text| read("start", text, now))?;
    if now.since(start) > SLACK {
        let detail = format!("The start, {start}, is in the past; it is {now}.");
        return refuse("start", detail, "Leave it out to start now.");
    }
    if start.since(now) > LONGEST {
        let detail = format!("The start is more than {FREEZE_DAYS} days away.");
        return refuse("start", detail, "Check the year.");
    }
    let start = start.max(now);
    match read("end", &request.end, start)? {
        end if end < now => refuse(
            "end",
            format!("The end, {end}, is in the past; it is {now}."),
            "Give a later one.",
        ),
        end if end <= start => refuse(
            "end",
            format!("The end, {end}, is not after the start, {start}."),
            "Give a later one.",
        ),
        end if end.since(start) > LONGEST => refuse(
            "end",
            format!("The freeze would last more than {FREEZE_DAYS} days."),
            "Check the year.",
        ),
        end => Ok((start, end)),
    }
}

/// A time with its zone, or a duration after `base`.
fn read(field: &str, text: &str, base: Moment) -> Result<Moment, Refusal> {
    let text = text.trim();
    // `08:00` would be a duration to the parser, and a time of day to whoever wrote it.
    let span = text.parse::<Span>().ok().filter(|_| !text.contains(':'));
    let after_base = span.and_then(|span| {
        let duration = span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?;
        Some(base + Duration::try_from(duration).ok()?)
    });
    text.parse::<Timestamp>().ok().map(Moment::from).or(after_base).ok_or_else(|| {
        let detail = format!("The {field} is neither a time with its zone nor a duration.");
        Refusal::invalid(&format!("/{field}"), detail).with_remedy(
            "Write a time like 2027-01-02T08:00:00Z or 2027-01-02T09:00:00+01:00, \
             or a duration like 90m, 12h or 3d.",
        )
    })
}
