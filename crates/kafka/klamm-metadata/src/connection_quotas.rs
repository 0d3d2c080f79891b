//! The limits for client connections (`ConnectionQuotas`), per node, per listener and per IP
//! address.

use std::time::Duration;

use klamm_common::config::{BrokerConfig, broker};
use klamm_common::{Rate, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::image::{ClientQuotasImage, QuotaEntity};
use crate::quotas::{CONNECTION_CREATION_RATE, IP};

/// The decision for a new connection.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Admission {
    /// The connection is accepted after this delay.
    Accepted(Duration),
    /// The address has exceeded its quota of connections per second, and the connection is closed
    /// after a delay.
    Rejected { after: Duration, quota: f64 },
}

/// The connection limits of one listener (`ListenerConnectionQuota`).
#[derive(Debug, Clone)]
pub struct ListenerLimits {
    name: StrBytes,
    /// The listener's `max.connections`, which defaults to the node's.
    pub max_connections: usize,
    /// The listener's `max.connection.creation.rate`, unless only the node's applies.
    max_rate: Option<i32>,
    /// Whether the listener is exempt from the node's limits, as the inter-broker listener is if
    /// there are others.
    pub is_protected: bool,
}

impl ListenerLimits {
    /// Returns the limits of the listener with this name.
    pub fn new(config: &BrokerConfig, name: &StrBytes) -> Self {
        let inter_broker = config
            .get(broker::INTER_BROKER_LISTENER_NAME)
            .or_else(|| Some(config.value("security.inter.broker.protocol")?.to_string()));
        let is_protected = config.get(broker::LISTENERS).len() > 1
            && inter_broker.is_some_and(|inter_broker| inter_broker.eq_ignore_ascii_case(name));
        let has_own_rate =
            config.listener_property(name, broker::MAX_CONNECTION_CREATION_RATE.name()).is_some();
        let value = |key| config.get_for_listener::<i32>(name, "", key);
        Self {
            name: name.clone(),
            max_connections: value(broker::MAX_CONNECTIONS).unsigned_abs() as usize,
            max_rate: (is_protected || has_own_rate).then(|| value(broker::MAX_CONNECTION_CREATION_RATE)),
            is_protected,
        }
    }
}

/// The connection creation rate of a node or a listener.
#[derive(Debug, Clone)]
struct Acceptor {
    rate: Rate,
    /// No connections are accepted until this time. One connection is throttled at a time, and the
    /// others queue after it.
    blocked_until_ms: i64,
}

impl Acceptor {
    fn new(samples: usize, window_ms: i64) -> Self {
        Self { rate: Rate::new(samples, window_ms), blocked_until_ms: 0 }
    }

    /// Records a connection, and returns the time at which it is accepted.
    fn accept(&mut self, max_rate: i32, now_ms: i64, max_delay_ms: i64) -> i64 {
        let at_ms = self.blocked_until_ms.max(now_ms);
        self.rate.record(1.0, at_ms);
        self.blocked_until_ms = at_ms + self.rate.throttle_ms(max_rate.into(), at_ms).min(max_delay_ms);
        self.blocked_until_ms
    }
}

/// The connection creation rates of a node.
#[derive(Debug, Clone)]
pub struct ConnectionQuotas {
    samples: usize,
    window_ms: i64,
    all: Acceptor,
    by_listener: SortedMap<StrBytes, Acceptor>,
    by_address: SortedMap<StrBytes, Rate>,
}

impl ConnectionQuotas {
    pub fn new(config: &BrokerConfig) -> Self {
        let samples = config.get(broker::QUOTA_WINDOW_NUM).unsigned_abs() as usize;
        let window_ms = i64::from(config.get(broker::QUOTA_WINDOW_SIZE_SECONDS)) * 1_000;
        let all = Acceptor::new(samples, window_ms);
        Self { samples, window_ms, all, by_listener: SortedMap::new(), by_address: SortedMap::new() }
    }

    /// Records a new connection, and decides whether and when to accept it. Without a `listener`,
    /// only the rates of the node and the address apply.
    pub fn admit(
        &mut self,
        image: &ClientQuotasImage,
        config: &BrokerConfig,
        address: &StrBytes,
        listener: Option<&ListenerLimits>,
        now: Timestamp,
    ) -> Admission {
        let (samples, window_ms) = (self.samples, self.window_ms);
        let mut acceptors = Vec::new();
        if !listener.is_some_and(|listener| listener.is_protected) {
            acceptors.push((&mut self.all, config.get(broker::MAX_CONNECTION_CREATION_RATE)));
        }
        if let Some(ListenerLimits { name, max_rate: Some(max_rate), .. }) = listener {
            let acceptor = self.by_listener.entry(name.clone());
            acceptors.push((acceptor.or_insert_with(|| Acceptor::new(samples, window_ms)), *max_rate));
        }
        let now_ms = i64::try_from(now.since(Timestamp::ZERO).as_millis()).unwrap_or(i64::MAX);
        let mut at_ms = now_ms;
        for (acceptor, max_rate) in &mut acceptors {
            at_ms = at_ms.max(acceptor.accept(*max_rate, now_ms, window_ms));
        }
        let after = |ms: i64| Duration::from_millis(u64::try_from(ms - now_ms).unwrap_or(0));
        let Some(bound) = bound(image, address) else { return Admission::Accepted(after(at_ms)) };
        self.by_address.retain(|_, rate| !rate.is_stale(at_ms));
        let rate = self.by_address.entry(address.clone());
        let rate = rate.or_insert_with(|| Rate::new(samples, window_ms));
        rate.record(1.0, at_ms);
        let wait_ms = rate.throttle_ms(bound, at_ms).min(window_ms);
        if wait_ms == 0 {
            return Admission::Accepted(after(at_ms));
        }
        // A rejected connection does not count towards the rates.
        rate.record(-1.0, at_ms);
        for (acceptor, _) in acceptors {
            acceptor.rate.record(-1.0, at_ms);
        }
        Admission::Rejected { after: after(at_ms + wait_ms), quota: bound }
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
