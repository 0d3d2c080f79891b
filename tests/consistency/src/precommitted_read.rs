//! Precommitted reads: a `read_committed` consumer saw a value before its producer requested the
//! commit.
//!
//! A poll is logged after it returns and a commit before it starts, so within one program the log
//! order proves the real order.

use super::anomaly::{Anomaly, Kind};
use super::index::HistoryIndex;

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    for read in &known.reads {
        let Some(name) = known.sends.get(&read.value).and_then(|send| send.transaction) else { continue };
        if known.transactions[name].commit_requested_at.is_some_and(|commit_index| read.at < commit_index) {
            let what = format!("{} read {} before {name} requested a commit", read.client, read.value);
            let allowed = (!read.read_committed).then_some("read_uncommitted includes open transactions");
            found.push(Anomaly::new(Kind::PrecommittedRead, what, allowed));
        }
    }
}
