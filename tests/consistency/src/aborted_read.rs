//! Aborted reads (G1a): a consumer read a value whose send definitely failed, or whose transaction
//! did not commit.
//!
//! A `read_uncommitted` consumer may read aborted values, but not failed ones.

use super::anomaly::{Anomaly, Kind};
use super::event::Outcome;
use super::index::{HistoryIndex, Visibility};

pub(super) fn find(known: &HistoryIndex<'_>, found: &mut Vec<Anomaly>) {
    for read in &known.reads {
        let Some(send) = known.sends.get(&read.value) else { continue };
        if known.visibility(send) != Visibility::Aborted {
            continue;
        }
        let failed = send.outcome == Outcome::Failed;
        let why = if failed { "failed" } else { "was aborted" };
        let what =
            format!("{} read {} at {}@{}, which {why}", read.client, read.value, read.partition, read.offset);
        let allowed = !failed && !read.read_committed;
        let allowed = allowed.then_some("read_uncommitted includes aborted records");
        found.push(Anomaly::new(Kind::AbortedRead, what, allowed));
    }
}
