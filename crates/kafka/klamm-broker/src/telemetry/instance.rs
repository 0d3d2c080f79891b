//! The state of one telemetry client (`ClientMetricsInstance`).

use klamm_common::Rejection;
use klamm_log::checkpoint::encode_uuid;
use klamm_metadata::client_metrics::{ClientAttribute, ClientMetricsSubscription};
use klamm_sorted::SortedSet;
use klamm_wire::record::crc::crc32c;
use klamm_wire::{ErrorCode, StrBytes, Uuid};

/// The default push interval in milliseconds.
const DEFAULT_INTERVAL_MS: i32 = 300_000;
/// The wildcard that subscribes to all metrics.
const ALL: &str = "*";

/// The attributes that identify a client (`ClientMetricsInstanceMetadata`).
#[derive(Debug, Clone)]
pub(super) struct Client {
    pub(super) instance_id: String,
    pub(super) client_id: StrBytes,
    pub(super) software_name: StrBytes,
    pub(super) software_version: StrBytes,
    pub(super) address: StrBytes,
    pub(super) port: Option<String>,
}

impl Client {
    fn attribute(&self, attribute: ClientAttribute) -> Option<&str> {
        match attribute {
            ClientAttribute::InstanceId => Some(&self.instance_id),
            ClientAttribute::ClientId => Some(&self.client_id),
            ClientAttribute::SoftwareName => Some(&self.software_name),
            ClientAttribute::SoftwareVersion => Some(&self.software_version),
            ClientAttribute::SourceAddress => Some(&self.address),
            ClientAttribute::SourcePort => self.port.as_deref(),
        }
    }
}

/// A client's subscription and the times of its last requests.
#[derive(Debug, Clone)]
pub(super) struct ClientMetricsInstance {
    pub(super) client: Client,
    pub(super) subscription_id: i32,
    /// The version of the subscriptions that this instance was built from.
    pub(super) version: u64,
    pub(super) metrics: SortedSet<String>,
    pub(super) interval_ms: i32,
    pub(super) terminating: bool,
    pub(super) last_error: ErrorCode,
    /// The time at which the instance expires without further requests.
    pub(super) expires_ms: i64,
    last_get_ms: i64,
    last_push_ms: i64,
}

impl ClientMetricsInstance {
    pub(super) fn new<'a>(
        id: Uuid,
        client: Client,
        version: u64,
        subscriptions: impl Iterator<Item = &'a ClientMetricsSubscription>,
    ) -> Self {
        let (mut metrics, mut interval_ms) = (SortedSet::new(), DEFAULT_INTERVAL_MS);
        for subscription in subscriptions.filter(|one| one.matches(|attribute| client.attribute(attribute))) {
            metrics.extend(subscription.metrics.iter().cloned());
            interval_ms = interval_ms.min(subscription.interval_ms);
        }
        if metrics.contains(ALL) {
            metrics = SortedSet::from([ALL.to_owned()]);
        }
        Self {
            subscription_id: subscription_id(id, &metrics, interval_ms),
            client,
            version,
            metrics,
            interval_ms,
            terminating: false,
            last_error: ErrorCode::None,
            expires_ms: 0,
            last_get_ms: 0,
            last_push_ms: 0,
        }
    }

    #[cfg(test)]
    pub(super) fn anonymous(id: Uuid, expires_ms: i64) -> Self {
        let client = Client {
            instance_id: format_id(id),
            client_id: StrBytes::default(),
            software_name: StrBytes::default(),
            software_version: StrBytes::default(),
            address: StrBytes::default(),
            port: None,
        };
        Self { expires_ms, ..Self::new(id, client, 0, std::iter::empty()) }
    }

    /// Whether a GetTelemetrySubscriptions request is allowed now. If so, records its time.
    pub(super) fn may_get(&mut self, now_ms: i64) -> bool {
        let allowed = now_ms - self.last_get_ms.max(self.last_push_ms) >= self.interval_ms.into();
        if allowed {
            self.last_get_ms = now_ms;
        }
        allowed
    }

    /// Whether a push is allowed now: once after fetching the subscription, then once per interval.
    /// If so, records its time.
    pub(super) fn may_push(&mut self, now_ms: i64) -> bool {
        let allowed =
            self.last_get_ms > self.last_push_ms || now_ms - self.last_push_ms >= self.interval_ms.into();
        if allowed {
            self.last_push_ms = now_ms;
        }
        allowed
    }

    /// Returns the rejection of a request that [`Self::may_get`] or [`Self::may_push`] does not
    /// allow.
    pub(super) fn too_early(&self, now_ms: i64) -> Rejection {
        let reason = format!(
            "the client's previous telemetry request was {} ms ago, and its push interval is {} ms",
            now_ms - self.last_get_ms.max(self.last_push_ms),
            self.interval_ms
        );
        Rejection::new(ErrorCode::ThrottlingQuotaExceeded, reason)
    }
}

/// Computes the ID of a client's subscription (`computeSubscriptionId`).
fn subscription_id(id: Uuid, metrics: &SortedSet<String>, interval_ms: i32) -> i32 {
    let metrics: Vec<&str> = metrics.iter().map(String::as_str).collect();
    let crc = crc32c(format!("[{}]{interval_ms}", metrics.join(", ")).as_bytes());
    // `Uuid.hashCode`
    let (high, low) = id.as_u64_pair();
    let folded = high ^ low;
    (crc ^ (folded >> 32) as u32 ^ folded as u32).cast_signed()
}

/// Formats a client instance ID as Kafka does.
pub(super) fn format_id(id: Uuid) -> String {
    encode_uuid(id)
}
