//! Delayed fetches of the metadata log, which wait for new data (`fetchPurgatory`).

use std::time::Duration;

use klamm_node::{Ctx, EventId, ReplyTo, TimerTable, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use super::Raft;
use super::replication::Wanted;

/// The delayed fetches and their deadlines.
#[derive(Debug, Clone, Default)]
pub(super) struct ParkedFetches {
    parked: SortedMap<u64, (ReplyTo, Wanted)>,
    deadlines: TimerTable<u64>,
    next: u64,
}

impl ParkedFetches {
    /// Returns each delayed fetch with its sender and deadline.
    pub(super) fn iter(&self) -> impl Iterator<Item = (ReplyTo, &Wanted, Timestamp)> {
        self.parked.iter().filter_map(|(id, (to, wanted))| Some((*to, wanted, self.deadlines.deadline(id)?)))
    }

    /// Postpones the deadline of a fetch, and returns the fetcher's directory id.
    pub(super) fn wait_until(&mut self, to: ReplyTo, until: Timestamp) -> Option<Uuid> {
        let (id, (_, wanted)) = self.parked.iter().find(|(_, (asker, _))| *asker == to)?;
        self.deadlines.postpone(id, until);
        Some(wanted.directory_id)
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.next()
    }

    pub(super) fn stamp(&mut self, cause: Option<EventId>) {
        self.deadlines.stamp(cause);
    }
}

impl Raft {
    /// Responds to a fetch immediately, or delays it for up to `max_wait_ms` until there is new
    /// data.
    pub(crate) fn fetch_or_wait(&mut self, ctx: &mut Ctx<'_>, to: ReplyTo, wanted: Wanted, max_wait_ms: i32) {
        let before = self.high_watermark;
        let (response, worth_sending) = self.read_for(ctx, wanted, true);
        if worth_sending || max_wait_ms <= 0 {
            ctx.reply(to, response);
        } else {
            let id = self.fetches.next;
            self.fetches.next += 1;
            self.fetches.parked.insert(id, (to, wanted));
            let wait = Duration::from_millis(u64::from(max_wait_ms.unsigned_abs()));
            self.fetches.deadlines.set(id, ctx.now + wait);
        }
        if self.high_watermark != before {
            self.complete_fetches(ctx);
        }
    }

    /// Completes the delayed fetches that now have new data.
    pub(super) fn complete_fetches(&mut self, ctx: &mut Ctx<'_>) {
        let parked = std::mem::take(&mut self.fetches.parked);
        for (id, (to, wanted)) in parked {
            let (response, worth_sending) = self.read_for(ctx, wanted, true);
            if worth_sending {
                self.fetches.deadlines.cancel(&id);
                ctx.reply(to, response);
            } else {
                self.fetches.parked.insert(id, (to, wanted));
            }
        }
    }

    /// Completes the delayed fetches whose max wait time has expired.
    pub(super) fn expire_fetches(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((id, cause)) = self.fetches.deadlines.pop_due(ctx.now) {
            ctx.follow(cause);
            if let Some((to, wanted)) = self.fetches.parked.remove(&id) {
                let (response, _) = self.read_for(ctx, wanted, false);
                ctx.reply(to, response);
            }
        }
    }
}
