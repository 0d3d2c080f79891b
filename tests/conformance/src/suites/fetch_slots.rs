//! Fetch sessions when the cache has fewer slots than shards.

use super::fetch::{partition, request};
use super::records::TopicRef;
use crate::Session;

/// Each of the cache's eight shards gets an eighth of the slots.
pub(super) const PROPERTIES: &[(&str, &str)] = &[("max.incremental.fetch.session.cache.slots", "7")];

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let a = TopicRef("fetch-slots", s.create("fetch-slots", &[&[1]], &[])?);
    s.on(1);
    for attempt in 1..=9 {
        let requested = request(18, a, vec![partition(0, 0)]).with_session_epoch(0);
        s.at(&format!("attempt {attempt}"), 18, requested)?;
    }
    Ok(())
}
