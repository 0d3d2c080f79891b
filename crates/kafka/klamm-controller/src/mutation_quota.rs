//! Rate limits on creating and deleting partitions (`ControllerMutationQuotaManager`, KIP-599).
//!
//! Clients that share a quota share one token bucket. Only the active controller has buckets, and a
//! new one starts with them full. A request is rejected if its bucket is negative
//! (`StrictControllerMutationQuota`). Older clients do not support that error, so their requests
//! are accepted and throttled instead (`PermissiveControllerMutationQuota`).

use klamm_common::config::{BrokerConfig, broker};
use klamm_common::{Incoming, Rejection};
use klamm_metadata::ClientQuotasImage;
use klamm_metadata::quotas::{CONTROLLER_MUTATION_RATE, QuotaTags};
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;

/// The interval between purges of full buckets, which are equivalent to new ones, in milliseconds.
const PURGE_INTERVAL_MS: i64 = 1_000;

/// The permits of the clients that share a quota. The balance can be negative (`TokenBucket`).
#[derive(Debug, Clone, Copy)]
struct TokenBucket {
    tokens: f64,
    updated_ms: i64,
}

impl TokenBucket {
    fn refill(&mut self, bound: f64, burst: f64, now_ms: i64) {
        let seconds = (now_ms - self.updated_ms) as f64 / 1_000.0;
        self.tokens = burst.min(self.tokens + bound * seconds);
        self.updated_ms = now_ms;
    }
}

/// All token buckets of a controller.
#[derive(Debug, Clone)]
pub(crate) struct MutationQuotas {
    buckets: SortedMap<QuotaTags, TokenBucket>,
    /// The window over which permits accumulate, in seconds.
    window_secs: f64,
    purged_ms: i64,
}

impl MutationQuotas {
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        let samples = config.get(broker::CONTROLLER_QUOTA_WINDOW_NUM);
        let seconds = config.get(broker::CONTROLLER_QUOTA_WINDOW_SIZE_SECONDS);
        Self {
            buckets: SortedMap::new(),
            window_secs: f64::from(samples) * f64::from(seconds),
            purged_ms: i64::MIN,
        }
    }

    /// Returns the quota for one request. With `strict`, mutations above the quota are rejected.
    pub(crate) fn for_request(
        &mut self,
        image: &ClientQuotasImage,
        incoming: &Incoming,
        strict: bool,
        now_ms: i64,
    ) -> MutationQuota<'_> {
        let found = image.limits(CONTROLLER_MUTATION_RATE).and_then(|limits| {
            let client_id = incoming.client_id.clone().unwrap_or_default();
            let tags = limits.tags(&incoming.origin.principal().name, &client_id);
            limits.bound(&tags).map(|bound| (tags, bound))
        });
        let Some((tags, bound)) = found else {
            return MutationQuota { bucket: None, bound: f64::INFINITY, strict, throttle_ms: 0 };
        };
        let burst = self.window_secs * bound;
        if !self.buckets.contains_key(&tags) && now_ms.saturating_sub(self.purged_ms) >= PURGE_INTERVAL_MS {
            self.purged_ms = now_ms;
            self.buckets.retain(|tags, bucket| {
                let bound = image.limits(CONTROLLER_MUTATION_RATE).and_then(|limits| limits.bound(tags));
                bound.is_some_and(|bound| {
                    let seconds = (now_ms - bucket.updated_ms) as f64 / 1_000.0;
                    bucket.tokens + bound * seconds < self.window_secs * bound
                })
            });
        }
        let bucket = self.buckets.entry(tags).or_insert(TokenBucket { tokens: burst, updated_ms: now_ms });
        bucket.refill(bound, burst, now_ms);
        MutationQuota { bucket: Some(bucket), bound, strict, throttle_ms: 0 }
    }
}

/// The mutation quota of one request, and the resulting throttle time.
#[derive(Debug)]
pub(crate) struct MutationQuota<'a> {
    bucket: Option<&'a mut TokenBucket>,
    bound: f64,
    strict: bool,
    throttle_ms: i32,
}

impl MutationQuota<'_> {
    /// Charges the quota for created or deleted partitions.
    ///
    /// # Errors
    ///
    /// Returns `THROTTLING_QUOTA_EXCEEDED`, and charges nothing, if the quota is strict and the
    /// bucket is negative.
    pub(crate) fn record(&mut self, partitions: usize) -> Result<(), Rejection> {
        let Some(bucket) = &mut self.bucket else { return Ok(()) };
        if self.strict && bucket.tokens < 0.0 {
            self.throttle_ms = (-bucket.tokens / self.bound * 1_000.0).round() as i32;
            let reason = format!(
                "the client has exceeded its {CONTROLLER_MUTATION_RATE} of {} partitions per second, and is \
                 throttled for {} ms",
                self.bound, self.throttle_ms
            );
            return Err(Rejection::new(ErrorCode::ThrottlingQuotaExceeded, reason));
        }
        bucket.tokens -= partitions as f64;
        if !self.strict && bucket.tokens < 0.0 {
            self.throttle_ms = (-bucket.tokens / self.bound * 1_000.0).round() as i32;
        }
        Ok(())
    }

    pub(crate) const fn throttle_ms(&self) -> i32 {
        self.throttle_ms
    }
}
