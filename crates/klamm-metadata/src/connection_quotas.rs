//! Connection creation rate limits (`ConnectionQuotas`), per node and per IP address.

use std::time::Duration;

use klamm_common::config::{BrokerConfig, broker};
use klamm_common::{Rate, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::image::{ClientQuotasImage, QuotaEntity};
use crate::quotas::{CONNECTION_CREATION_RATE, IP};

/// The decision for a new connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission {
    /// The connection is accepted after this delay.
    Accepted(Duration),
    /// The address has exceeded its quota, and the connection is closed after this delay.
    Rejected(Duration),
}

/// The connection creation rates of a node.
#[derive(Debug, Clone)]
pub struct ConnectionQuotas {
    samples: usize,
    window_ms: i64,
    all: Rate,
    by_address: SortedMap<StrBytes, Rate>,
    /// The node accepts no connections until this time. One connection is throttled at a time, and
    /// the others queue behind it.
    blocked_until_ms: i64,
}

impl ConnectionQuotas {
    pub fn new(config: &BrokerConfig) -> Self {
        let samples = config.get(broker::QUOTA_WINDOW_NUM).unsigned_abs() as usize;
        let window_ms = i64::from(config.get(broker::QUOTA_WINDOW_SIZE_SECONDS)) * 1_000;
        let all = Rate::new(samples, window_ms);
        Self { samples, window_ms, all, by_address: SortedMap::new(), blocked_until_ms: 0 }
    }

    /// Records a new connection, and decides whether and when to accept it.
    pub fn admit(
        &mut self,
        image: &ClientQuotasImage,
        config: &BrokerConfig,
        address: &StrBytes,
        now: Timestamp,
    ) -> Admission {
        let now_ms = i64::try_from(now.since(Timestamp::ZERO).as_millis()).unwrap_or(i64::MAX);
        let mut at_ms = self.blocked_until_ms.max(now_ms);
        self.all.record(1.0, at_ms);
        let max_rate = config.get(broker::MAX_CONNECTION_CREATION_RATE);
        at_ms += self.all.throttle_ms(max_rate.into(), at_ms).min(self.window_ms);
        self.blocked_until_ms = at_ms;
        let after = |ms: i64| Duration::from_millis(u64::try_from(ms - now_ms).unwrap_or(0));
        let Some(bound) = bound(image, address) else { return Admission::Accepted(after(at_ms)) };
        self.by_address.retain(|_, rate| !rate.is_stale(at_ms));
        let rate = self.by_address.entry(address.clone());
        let rate = rate.or_insert_with(|| Rate::new(self.samples, self.window_ms));
        rate.record(1.0, at_ms);
        let wait_ms = rate.throttle_ms(bound, at_ms).min(self.window_ms);
        if wait_ms == 0 {
            return Admission::Accepted(after(at_ms));
        }
        // A rejected connection does not count towards the rates.
        rate.record(-1.0, at_ms);
        self.all.record(-1.0, at_ms);
        Admission::Rejected(after(at_ms + wait_ms))
    }
}

/// Returns an address's quota, in connections per second.
fn bound(image: &ClientQuotasImage, address: &StrBytes) -> Option<f64> {
    image.limits(CONNECTION_CREATION_RATE)?;
    let of = |name: Option<&StrBytes>| {
        let entity = QuotaEntity::new([(StrBytes::from_static_str(IP), name.cloned())]);
        image.value(&entity, CONNECTION_CREATION_RATE)
    };
    of(Some(address)).or_else(|| of(None))
}
