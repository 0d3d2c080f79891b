//! Client telemetry (`ClientMetricsManager`, KIP-714): subscriptions, and the metrics that clients
//! push.
//!
//! Kafka passes the received metrics to a plugin. Here they are exposed with the broker's own
//! metrics.

mod instance;
mod payload;
mod protobuf;
mod store;

use klamm_common::{ConnectionId, Ctx, Origin, Rejection, RequestContext, TraceKind};
use klamm_metadata::client_metrics::ClientMetricsSubscription;
use klamm_metadata::{ConfigResourceKind, ConfigsImage};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{
    GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse, PushTelemetryRequest,
};
use klamm_wire::{Compression, ErrorCode, StrBytes, Uuid};

use self::instance::{Client, ClientMetricsInstance};
use self::payload::Payload;
use self::store::MetricsStore;
pub use self::store::{ClientMetrics, SeriesName};

/// The maximum number of cached client instances. The one that expires soonest is evicted first.
const MAX_INSTANCES: usize = 16_384;
/// The minimum time for which a client instance is cached after its last request, in milliseconds.
const MIN_INSTANCE_TTL_MS: i64 = 60_000;
/// The software name and version of a client that does not report them (`ClientInformation`).
const UNKNOWN: StrBytes = StrBytes::from_static_str("unknown");
/// The maximum number of values from one push to include in the trace.
const MAX_TRACED_VALUES: usize = 10;

/// The broker's client telemetry state.
#[derive(Debug, Clone, Default)]
pub(crate) struct ClientMetricsManager {
    subscriptions: Vec<ClientMetricsSubscription>,
    /// Incremented whenever the subscriptions change.
    version: u64,
    instances: SortedMap<Uuid, ClientMetricsInstance>,
    /// The client software name and version of each connection.
    software: SortedMap<ConnectionId, (StrBytes, StrBytes)>,
    /// The client instance ID of each connection.
    connections: SortedMap<ConnectionId, Uuid>,
    received: MetricsStore,
}

impl ClientMetricsManager {
    /// Reloads the subscriptions from the metadata.
    pub(crate) fn update_subscriptions(&mut self, configs: &ConfigsImage) {
        let subscription_configs =
            configs.iter().filter(|(name, _)| name.kind == ConfigResourceKind::ClientMetrics);
        let read = |set: &SortedMap<StrBytes, StrBytes>| {
            let set = set.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
            ClientMetricsSubscription::read(&set).ok()
        };
        self.subscriptions = subscription_configs.filter_map(|(_, set)| read(set)).collect();
        self.version += 1;
    }

    /// Returns whether any subscription exists.
    pub(crate) const fn has_subscriptions(&self) -> bool {
        !self.subscriptions.is_empty()
    }

    /// Records a connection's client software name and version.
    pub(crate) fn record_client_software(&mut self, origin: &Origin, name: &StrBytes, version: &StrBytes) {
        if let Origin::Client { connection, .. } = origin {
            self.software.insert(*connection, (truncated_copy(name), truncated_copy(version)));
        }
    }

    /// Discards the state of a closed connection.
    pub(crate) fn drop_connection(&mut self, connection: ConnectionId) {
        self.software.remove(&connection);
        if let Some(id) = self.connections.remove(&connection) {
            self.instances.remove(&id);
        }
    }

    /// Handles a GetTelemetrySubscriptions request.
    pub(crate) fn subscriptions(
        &mut self,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: &GetTelemetrySubscriptionsRequest,
        max_bytes: i32,
    ) -> GetTelemetrySubscriptionsResponse {
        let now_ms = ctx.wall.millis();
        let id =
            if request.client_instance_id.is_nil() { ctx.rng.uuid() } else { request.client_instance_id };
        let instance = self.get_or_create_instance(rc, id, now_ms);
        let resubscribe_errors = [ErrorCode::UnknownSubscriptionId, ErrorCode::UnsupportedCompressionType];
        if !instance.may_get(now_ms) && !resubscribe_errors.contains(&instance.last_error) {
            let error = ctx.reject(rc.reply_to, &instance.too_early(now_ms)).code();
            return GetTelemetrySubscriptionsResponse::default().with_error_code(error);
        }
        instance.last_error = ErrorCode::None;
        let codecs = [Compression::Zstd, Compression::Lz4, Compression::Gzip, Compression::Snappy];
        GetTelemetrySubscriptionsResponse::default()
            .with_client_instance_id(id)
            .with_subscription_id(instance.subscription_id)
            .with_requested_metrics(instance.metrics.iter().cloned().map(StrBytes::from_string).collect())
            .with_accepted_compression_types(codecs.map(|codec| codec as i8).to_vec())
            .with_push_interval_ms(instance.interval_ms)
            .with_telemetry_max_bytes(max_bytes)
            .with_delta_temporality(true)
    }

    /// Handles a PushTelemetry request.
    pub(crate) fn push(
        &mut self,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: &PushTelemetryRequest,
        max_bytes: i32,
    ) -> Result<(), Rejection> {
        let id = request.client_instance_id;
        if id.as_u128() <= 1 {
            let reason = format!("the client instance id {} is reserved", instance::format_id(id));
            return Err(Rejection::new(ErrorCode::InvalidRequest, reason));
        }
        let now_ms = ctx.wall.millis();
        let limit = usize::try_from(max_bytes).unwrap_or(0);
        self.get_or_create_instance(rc, id, now_ms);
        let instance = self.instances.get_mut(&id).expect("the instance was just created");
        let checked = validate_push(instance, request, now_ms, limit);
        instance.terminating = request.terminating;
        let taken = checked.and_then(|codec| {
            if request.metrics.is_empty() {
                return Ok(());
            }
            let payload = Payload::read(codec, &request.metrics, limit).ok_or_else(|| {
 let reason = format!("the metrics are malformed, or exceed {limit} bytes after decompression (telemetry.max.bytes)");
 Rejection::new(ErrorCode::InvalidRecord, reason) })?;
            store_payload(ctx, &instance.client, self.received.entry(id, instance, now_ms), &payload);
            Ok(())
        });
        instance.last_error = taken.as_ref().err().map_or(ErrorCode::None, |rejection| rejection.code);
        taken
    }

    /// Returns the metrics pushed by recently active clients.
    pub(crate) fn received(&self, now_ms: i64) -> impl Iterator<Item = (String, &ClientMetrics)> {
        self.received.active(now_ms).map(|(id, metrics)| (instance::format_id(id), metrics))
    }

    /// Returns the client instance, creating or refreshing it if needed.
    fn get_or_create_instance(
        &mut self,
        rc: &RequestContext,
        id: Uuid,
        now_ms: i64,
    ) -> &mut ClientMetricsInstance {
        let known = self.instances.get(&id).filter(|instance| instance.expires_ms > now_ms);
        if known.is_none_or(|instance| instance.version < self.version) {
            let client = known.map_or_else(|| self.client(rc, id), |instance| instance.client.clone());
            if !self.instances.contains_key(&id) {
                self.evict_if_full(now_ms);
            }
            self.instances
                .insert(id, ClientMetricsInstance::new(id, client, self.version, self.subscriptions.iter()));
            if let Origin::Client { connection, .. } = &rc.origin {
                self.connections.insert(*connection, id);
            }
        }
        let instance = self.instances.get_mut(&id).expect("the instance exists or was just created");
        instance.expires_ms = now_ms + MIN_INSTANCE_TTL_MS.max(i64::from(instance.interval_ms) * 3);
        instance
    }

    /// Evicts instances until there is room for one more.
    fn evict_if_full(&mut self, now_ms: i64) {
        if self.instances.len() < MAX_INSTANCES {
            return;
        }
        self.instances.retain(|_, instance| instance.expires_ms > now_ms);
        let oldest = self.instances.iter().min_by_key(|(_, instance)| instance.expires_ms);
        let oldest = oldest.map(|(id, _)| *id).filter(|_| self.instances.len() >= MAX_INSTANCES);
        if let Some(oldest) = oldest {
            self.instances.remove(&oldest);
        }
    }

    fn client(&self, rc: &RequestContext, id: Uuid) -> Client {
        let (software, address, port) = match &rc.origin {
            Origin::Client { connection, host, port, .. } => {
                (self.software.get(connection).cloned(), host.clone(), port.map(|port| port.to_string()))
            }
            Origin::Node(_) | Origin::Forwarded { .. } => (None, StrBytes::default(), None),
        };
        let (software_name, software_version) = software.unwrap_or((UNKNOWN, UNKNOWN));
        let client_id = truncated_copy(&rc.client_id());
        let instance_id = instance::format_id(id);
        Client { instance_id, client_id, software_name, software_version, address, port }
    }
}

/// Stores the pushed values and emits a trace event.
fn store_payload(ctx: &mut Ctx<'_>, client: &Client, metrics: &mut ClientMetrics, payload: &Payload) {
    let (mut taken, mut full, mut first) = (0, 0, Vec::new());
    let beyond = payload.for_each(|pushed| {
        if !metrics.record(pushed) {
            full += 1;
            return;
        }
        taken += 1;
        if ctx.tracing() && first.len() < MAX_TRACED_VALUES {
            first.push(format!("{}={}", pushed.name, pushed.value));
        }
    });
    if ctx.tracing() {
        let (client_id, instance) = (client.client_id.clone(), client.instance_id.clone());
        let left_out = beyond + full;
        ctx.trace(TraceKind::ClientMetricsPushed { client_id, instance, taken, left_out, first });
    }
}

/// Copies at most 256 characters of a string, so that the request buffer is not retained.
fn truncated_copy(text: &str) -> StrBytes {
    StrBytes::from_string(text.chars().take(256).collect())
}

/// Validates a push and returns its compression type.
fn validate_push(
    instance: &mut ClientMetricsInstance,
    request: &PushTelemetryRequest,
    now_ms: i64,
    limit: usize,
) -> Result<Compression, Rejection> {
    if instance.terminating {
        let reason =
            format!("client instance {} has already sent its terminating push", instance.client.instance_id);
        return Err(Rejection::new(ErrorCode::InvalidRequest, reason));
    }
    if !instance.may_push(now_ms) && !request.terminating {
        return Err(instance.too_early(now_ms));
    }
    if request.subscription_id != instance.subscription_id {
        let reason = format!(
            "the request has the subscription id {}, and the client's current one is {}",
            request.subscription_id, instance.subscription_id
        );
        return Err(Rejection::new(ErrorCode::UnknownSubscriptionId, reason));
    }
    let mut codecs = Compression::ALL.into_iter();
    let Some(codec) = codecs.find(|codec| *codec as i8 == request.compression_type) else {
        let reason = format!("no compression type has the id {}", request.compression_type);
        return Err(Rejection::new(ErrorCode::UnsupportedCompressionType, reason));
    };
    if request.metrics.len() > limit {
        let reason =
            format!("the metrics have {} bytes, and telemetry.max.bytes is {limit}", request.metrics.len());
        return Err(Rejection::new(ErrorCode::TelemetryTooLarge, reason));
    }
    Ok(codec)
}
