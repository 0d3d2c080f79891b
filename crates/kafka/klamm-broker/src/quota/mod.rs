//! Client quotas (`ClientQuotaManager`, KIP-13) and replication quotas.
//!
//! A request is always processed and responded to immediately. If the client is then over its
//! quota, the response carries the throttle time, and the broker processes no further requests from
//! that connection until it has elapsed (KIP-219).
//!
//! [`Quotas`] owns the usage measurements. The limits come from the configuration and the metadata,
//! which are passed in.

pub(crate) mod order;
pub(crate) mod replication;

use std::time::Duration;

use klamm_common::config::broker;
use klamm_common::{Ctx, Rate, ReplyTo, Sensor, TraceKind};
use klamm_metadata::quotas::{
    CONSUMER_BYTE_RATE, ClientLimits, PRODUCER_BYTE_RATE, QuotaTags, REQUEST_PERCENTAGE,
};
use klamm_metadata::{ClientQuotasImage, ConnectionQuotas};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use self::replication::ReplicationQuotas;
use crate::config::BrokerConfig;

/// The time after its last request at which a client's sensor expires, in milliseconds
/// (`INACTIVE_SENSOR_EXPIRATION_TIME_SECONDS`).
const SENSOR_EXPIRATION_MS: i64 = 3_600_000;
/// The interval at which expired sensors are removed, in milliseconds (`ExpireSensorTask`).
const PURGE_INTERVAL_MS: i64 = 30_000;

/// All of a broker's quotas and their usage.
#[derive(Debug, Clone)]
pub(crate) struct Quotas {
    pub(crate) replication: ReplicationQuotas,
    pub(crate) clients: ClientQuotas,
    /// Connection creation rate quotas.
    pub(crate) connections: ConnectionQuotas,
}

impl Quotas {
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        Self {
            replication: ReplicationQuotas::new(config),
            clients: ClientQuotas::new(config),
            connections: ConnectionQuotas::new(config.layers()),
        }
    }
}

/// The quota usage of a completed request.
#[derive(Debug, Clone)]
pub(crate) struct QuotaCharge {
    pub(crate) user: StrBytes,
    pub(crate) client_id: StrBytes,
    pub(crate) bytes: usize,
}

/// The measured rates of each client.
#[derive(Debug, Clone)]
pub(crate) struct ClientQuotas {
    produce: ClientRates,
    fetch: ClientRates,
    /// Request time, as a percentage of one thread (`ClientRequestQuotaManager`, KIP-124).
    time: ClientRates,
}

impl ClientQuotas {
    fn new(config: &BrokerConfig) -> Self {
        let samples = config.get(broker::QUOTA_WINDOW_NUM).unsigned_abs() as usize;
        let window_ms = i64::from(config.get(broker::QUOTA_WINDOW_SIZE_SECONDS)) * 1_000;
        let rates = |max_throttle_ms| ClientRates {
            samples,
            window_ms,
            max_throttle_ms,
            clients: SortedMap::new(),
            purged_ms: i64::MIN,
        };
        Self { produce: rates(i64::MAX), fetch: rates(i64::MAX), time: rates(window_ms) }
    }

    /// Records a completed Produce request and throttles the client if it is over its quota.
    /// Returns the throttle time in milliseconds.
    pub(crate) fn record_produce(
        &mut self,
        image: &ClientQuotasImage,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        charge: &QuotaCharge,
    ) -> i32 {
        let Some(limits) = image.limits(PRODUCER_BYTE_RATE) else { return 0 };
        let throttle_time = self.produce.record(
            limits,
            &charge.user,
            &charge.client_id,
            charge.bytes as f64,
            ctx.wall.millis(),
        );
        throttle(ctx, to, &charge.client_id, PRODUCER_BYTE_RATE, throttle_time)
    }

    /// Records a consumer's fetch response and throttles the client if it is over its quota.
    /// Returns the throttle time in milliseconds. A throttled response is not sent, so its bytes
    /// are not counted.
    pub(crate) fn record_fetch(
        &mut self,
        image: &ClientQuotasImage,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        charge: &QuotaCharge,
    ) -> i32 {
        let Some(limits) = image.limits(CONSUMER_BYTE_RATE) else { return 0 };
        let now_ms = ctx.wall.millis();
        let throttle_time =
            self.fetch.record(limits, &charge.user, &charge.client_id, charge.bytes as f64, now_ms);
        if throttle_time > 0 {
            self.fetch.unrecord(limits, charge, now_ms);
        }
        throttle(ctx, to, &charge.client_id, CONSUMER_BYTE_RATE, throttle_time)
    }

    /// Records the time spent on a request and returns the throttle time.
    pub(crate) fn record_request_time(
        &mut self,
        image: &ClientQuotasImage,
        user: &StrBytes,
        client_id: &StrBytes,
        elapsed: Duration,
        now_ms: i64,
    ) -> Duration {
        let Some(limits) = image.limits(REQUEST_PERCENTAGE) else { return Duration::ZERO };
        let throttle_time_ms =
            self.time.record(limits, user, client_id, elapsed.as_secs_f64() * 100.0, now_ms);
        Duration::from_millis(throttle_time_ms.unsigned_abs())
    }

    /// Returns the clients' recent usage of each quota. `now_ms` is the broker's wall-clock time.
    pub(crate) fn usage(&self, now_ms: i64) -> Vec<ClientQuotaUsage> {
        let quotas = [("Produce", &self.produce), ("Fetch", &self.fetch), ("Request", &self.time)];
        let used = quotas.into_iter().flat_map(|(quota, rates)| {
            let active = rates.clients.iter().filter(move |(_, client)| client.is_active(now_ms));
            active.map(move |(tags, client)| ClientQuotaUsage {
                quota,
                tags: tags.clone(),
                rate: client.rate.per_second(now_ms),
                throttle_ms: client.throttled.average(now_ms),
            })
        });
        used.collect()
    }

    /// Returns the largest single fetch, in bytes, that fits a client's quota
    /// (`maxValueInQuotaWindow`). A larger one would be throttled forever.
    pub(crate) fn max_fetch_bytes(
        &self,
        image: &ClientQuotasImage,
        user: &StrBytes,
        client_id: &StrBytes,
    ) -> i32 {
        let Some(limits) = image.limits(CONSUMER_BYTE_RATE) else {
            return i32::MAX;
        };
        let rates = &self.fetch;
        let seconds = (rates.samples as i64 - 1) * rates.window_ms / 1_000;
        limits.bound(&limits.tags(user, client_id)).map_or(i32::MAX, |bound| (bound * seconds as f64) as i32)
    }
}

/// Whether any produce quota is configured.
pub(crate) fn has_produce_quota(image: &ClientQuotasImage) -> bool {
    image.limits(PRODUCER_BYTE_RATE).is_some()
}

/// Whether any fetch quota is configured.
pub(crate) fn has_fetch_quota(image: &ClientQuotasImage) -> bool {
    image.limits(CONSUMER_BYTE_RATE).is_some()
}

/// The quota usage of the clients that share one set of quota tags.
#[derive(Debug, Clone, PartialEq)]
pub struct ClientQuotaUsage {
    /// Kafka's name for the quota: `Produce`, `Fetch` or `Request`.
    pub quota: &'static str,
    /// The user and client ID that the usage is tracked under.
    pub tags: QuotaTags,
    /// Bytes per second, or the percentage of one thread's time.
    pub rate: f64,
    /// The average throttle time in milliseconds, or `None` if the clients were not throttled
    /// recently.
    pub throttle_ms: Option<f64>,
}

/// The measured rates for one quota type, by quota tags.
#[derive(Debug, Clone)]
struct ClientRates {
    samples: usize,
    window_ms: i64,
    /// The maximum throttle time.
    max_throttle_ms: i64,
    clients: SortedMap<QuotaTags, ClientSensors>,
    purged_ms: i64,
}

/// The sensors of the clients that share one set of quota tags.
#[derive(Debug, Clone)]
struct ClientSensors {
    rate: Rate,
    throttled: Sensor,
    seen_ms: i64,
}

impl ClientSensors {
    const fn is_active(&self, now_ms: i64) -> bool {
        now_ms.saturating_sub(self.seen_ms) < SENSOR_EXPIRATION_MS
    }
}

impl ClientRates {
    fn client(&mut self, tags: QuotaTags, now_ms: i64) -> &mut ClientSensors {
        if !self.clients.contains_key(&tags) && now_ms.saturating_sub(self.purged_ms) >= PURGE_INTERVAL_MS {
            self.purged_ms = now_ms;
            self.clients.retain(|_, client| client.is_active(now_ms));
        }
        let (samples, window_ms) = (self.samples, self.window_ms);
        let client = self.clients.entry(tags).or_insert_with(|| ClientSensors {
            rate: Rate::new(samples, window_ms),
            throttled: Sensor::default(),
            seen_ms: now_ms,
        });
        client.seen_ms = now_ms;
        client
    }

    /// Records a client's usage and returns its throttle time in milliseconds.
    fn record(
        &mut self,
        limits: &ClientLimits,
        user: &StrBytes,
        client_id: &StrBytes,
        used: f64,
        now_ms: i64,
    ) -> i64 {
        let tags = limits.tags(user, client_id);
        let bound = limits.bound(&tags);
        let max_throttle_ms = self.max_throttle_ms;
        let client = self.client(tags, now_ms);
        client.rate.record(used, now_ms);
        let throttle_time =
            bound.map_or(0, |bound| client.rate.throttle_ms(bound, now_ms)).min(max_throttle_ms);
        if throttle_time > 0 {
            client.throttled.record(now_ms, throttle_time as f64);
        }
        throttle_time
    }

    /// Reverts previously recorded usage.
    fn unrecord(&mut self, limits: &ClientLimits, charge: &QuotaCharge, now_ms: i64) {
        let tags = limits.tags(&charge.user, &charge.client_id);
        self.client(tags, now_ms).rate.record(-(charge.bytes as f64), now_ms);
    }
}

/// Throttles a client, emits a trace event, and returns the throttle time in milliseconds.
pub(crate) fn throttle(
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    client_id: &StrBytes,
    quota: &'static str,
    throttle_time_ms: i64,
) -> i32 {
    let throttle_time_ms = i32::try_from(throttle_time_ms).unwrap_or(i32::MAX);
    if throttle_time_ms > 0 {
        let throttle_time = Duration::from_millis(throttle_time_ms.unsigned_abs().into());
        ctx.throttle(to, throttle_time, quota);
        if ctx.tracing() {
            ctx.trace(TraceKind::ClientThrottled { client_id: client_id.clone(), quota, by: throttle_time });
        }
    }
    throttle_time_ms
}
