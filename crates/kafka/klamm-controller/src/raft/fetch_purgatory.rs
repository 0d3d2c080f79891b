//! Delayed fetches of the metadata log, which wait for new data (`fetchPurgatory`).

use std::time::Duration;

use klamm_common::{Ctx, EventId, ReplyTo, TimerTable, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use super::Raft;
use super::replication::FetchParams;

/// The delayed fetches and their deadlines.
#[derive(Debug, Clone, Default)]
pub(super) struct FetchPurgatory {
    parked: SortedMap<u64, (ReplyTo, FetchParams)>,
    deadlines: TimerTable<u64>,
    next: u64,
}

impl FetchPurgatory {
    /// Returns each delayed fetch with its sender and deadline.
    pub(super) fn iter(&self) -> impl Iterator<Item = (ReplyTo, &FetchParams, Timestamp)> {
        self.parked.iter().filter_map(|(id, (to, params))| Some((*to, params, self.deadlines.deadline(id)?)))
    }

    /// Postpones the deadline of a fetch, and returns the fetcher's directory id.
    pub(super) fn postpone(&mut self, to: ReplyTo, until: Timestamp) -> Option<Uuid> {
        let (id, (_, params)) = self.parked.iter().find(|(_, (sender, _))| *sender == to)?;
        self.deadlines.postpone(id, until);
        Some(params.directory_id)
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.next()
    }

    pub(super) fn stamp(&mut self, cause: Option<EventId>) {
        self.deadlines.assign_cause(cause);
    }
}

impl Raft {
    /// Responds to a fetch immediately, or delays it for up to `max_wait_ms` until there is new
    /// data.
    pub(crate) fn fetch_or_wait(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        params: FetchParams,
        max_wait_ms: i32,
    ) {
        let before = self.high_watermark;
        let (response, can_complete) = self.try_complete_fetch(ctx, to, params, true);
        if can_complete || max_wait_ms <= 0 {
            ctx.reply(to, response);
        } else {
            let id = self.fetch_purgatory.next;
            self.fetch_purgatory.next += 1;
            self.fetch_purgatory.parked.insert(id, (to, params));
            let wait = Duration::from_millis(u64::from(max_wait_ms.unsigned_abs()));
            self.fetch_purgatory.deadlines.set(id, ctx.now + wait);
        }
        if self.high_watermark != before {
            self.complete_fetches(ctx);
        }
    }

    /// Completes the delayed fetches that now have new data.
    pub(super) fn complete_fetches(&mut self, ctx: &mut Ctx<'_>) {
        let parked = std::mem::take(&mut self.fetch_purgatory.parked);
        for (id, (to, params)) in parked {
            let (response, can_complete) = self.try_complete_fetch(ctx, to, params, true);
            if can_complete {
                self.fetch_purgatory.deadlines.cancel(&id);
                ctx.reply(to, response);
            } else {
                self.fetch_purgatory.parked.insert(id, (to, params));
            }
        }
    }

    /// Completes the delayed fetches whose max wait time has expired.
    pub(super) fn expire_fetches(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((id, cause)) = self.fetch_purgatory.deadlines.pop_due(ctx.now) {
            ctx.set_cause(cause);
            if let Some((to, params)) = self.fetch_purgatory.parked.remove(&id) {
                let (response, _) = self.try_complete_fetch(ctx, to, params, false);
                ctx.reply(to, response);
            }
        }
    }
}
