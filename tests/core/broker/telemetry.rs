//! Client metrics (KIP-714): subscriptions, and the handling of pushed metrics.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::{ClientAddress, EventKind, NodeId};
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{
    ApiVersionsRequest, DescribeConfigsRequest, GetTelemetrySubscriptionsRequest,
    GetTelemetrySubscriptionsResponse, IncrementalAlterConfigsRequest, PushTelemetryRequest, ResponseKind,
};
use klamm_wire::record::compress::compress;
use klamm_wire::{ApiKey, Compression, ErrorCode, StrBytes, Uuid};

use crate::cluster::Cluster;
use crate::share::error;

const CLIENT_METRICS: i8 = 16;
const COUNT: &str = "org.apache.kafka.producer.connection.creation.total";

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Creates or changes a client metrics subscription, and returns the error code.
fn subscribe(c: &mut Cluster, name: &str, set: &[(&str, Option<&str>)]) -> ErrorCode {
    let configs = set.iter().map(|(key, value)| {
        AlterableConfig::default()
            .with_name(text(key))
            .with_config_operation(i8::from(value.is_none()))
            .with_value(value.map(text))
    });
    let resource = AlterConfigsResource::default()
        .with_resource_type(CLIENT_METRICS)
        .with_resource_name(text(name))
        .with_configs(configs.collect());
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    let ResponseKind::IncrementalAlterConfigs(response) = c.call(1, 1, request) else {
        panic!("unexpected response type")
    };
    c.run(Duration::from_secs(1));
    error(response.responses[0].error_code)
}

fn get(c: &mut Cluster, id: Uuid) -> GetTelemetrySubscriptionsResponse {
    let request = GetTelemetrySubscriptionsRequest::default().with_client_instance_id(id);
    let ResponseKind::GetTelemetrySubscriptions(response) = c.call(1, 0, request) else {
        panic!("unexpected response type")
    };
    response
}

fn push(c: &mut Cluster, request: PushTelemetryRequest) -> ErrorCode {
    let ResponseKind::PushTelemetry(response) = c.call(1, 0, request) else {
        panic!("unexpected response type")
    };
    error(response.error_code)
}

/// Encodes a protobuf message from (field number, bytes) pairs.
fn message(fields: &[(u8, &[u8])]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (number, field) in fields {
        bytes.push(number << 3 | 2);
        let mut length = field.len();
        while length > 127 {
            bytes.push((length & 127) as u8 | 128);
            length >>= 7;
        }
        bytes.push(length as u8);
        bytes.extend_from_slice(field);
    }
    bytes
}

/// Encodes an OTLP payload with one delta counter of value `since`.
fn counter_payload(name: &str, label: &str, since: f64) -> Bytes {
    let attribute = message(&[(1, b"node_id"), (2, &message(&[(1, label.as_bytes())]))]);
    let mut point = message(&[(7, &attribute)]);
    point.push(4 << 3 | 1);
    point.extend_from_slice(&since.to_le_bytes());
    let mut sum = message(&[(1, &point)]);
    sum.extend_from_slice(&[2 << 3, 1, 3 << 3, 1]);
    let metric = message(&[(1, name.as_bytes()), (7, &sum)]);
    message(&[(1, &message(&[(2, &message(&[(2, &metric)]))]))]).into()
}

/// Returns the counter values that the broker exposes.
fn exposed_values(c: &Cluster) -> Vec<f64> {
    let clients = c.world.client_metrics(NodeId(1)).expect("the broker runs");
    clients.iter().filter(|series| series.name == COUNT).map(|series| series.value).collect()
}

#[test]
fn clients_push_the_subscribed_metrics() {
    let mut c = Cluster::start(1, &[]);
    let idle = get(&mut c, Uuid::nil());
    assert_eq!((idle.error_code, idle.requested_metrics.len(), idle.push_interval_ms), (0, 0, 300_000));
    let id = idle.client_instance_id;
    assert!(!id.is_nil());
    assert_eq!(get(&mut c, id).error_code, ErrorCode::ThrottlingQuotaExceeded.code(), "nothing changed");

    let set = [("metrics", Some("org.apache.kafka.producer.")), ("interval.ms", Some("1000"))];
    assert_eq!(subscribe(&mut c, "producers", &set), ErrorCode::None);
    let others = [("metrics", Some("*")), ("match", Some("client_id=other"))];
    assert_eq!(subscribe(&mut c, "others", &others), ErrorCode::None);
    let subscription = get(&mut c, id);
    assert_eq!((subscription.error_code, subscription.push_interval_ms), (0, 1_000));
    assert_eq!(subscription.requested_metrics, [text("org.apache.kafka.producer.")]);
    assert_ne!(subscription.subscription_id, idle.subscription_id);

    let request = PushTelemetryRequest::default()
        .with_client_instance_id(id)
        .with_subscription_id(subscription.subscription_id)
        .with_metrics(counter_payload(COUNT, "1", 2.0));
    assert_eq!(push(&mut c, request.clone()), ErrorCode::None);
    assert_eq!(push(&mut c, request.clone()), ErrorCode::ThrottlingQuotaExceeded, "too early");
    c.run(Duration::from_secs(1));
    let compressed = compress(Compression::Gzip, &request.metrics, None).unwrap();
    let gzip = request.clone().with_compression_type(1).with_metrics(compressed);
    assert_eq!(push(&mut c, gzip), ErrorCode::None);
    assert_eq!(exposed_values(&c), [4.0], "delta values are summed");
    let pushed = c.world.trace().events().filter(|event| event.kind.kind() == EventKind::ClientMetricsPushed);
    let pushed: Vec<_> = pushed.map(|event| event.kind.to_string()).collect();
    assert!(pushed.len() == 2 && pushed[0].ends_with(&format!("pushed 1 metrics: {COUNT}=2")), "{pushed:?}");

    // The metrics of an inactive client expire.
    c.run(Duration::from_secs(61));
    assert_eq!(exposed_values(&c), [0.0; 0]);
}

#[test]
fn subscriptions_match_on_source_address_and_port() {
    let mut c = Cluster::start(1, &[]);
    let from = "client_source_address=10\\.0\\.0\\..*,client_source_port=5[0-9]*";
    assert_eq!(subscribe(&mut c, "some", &[("metrics", Some("*")), ("match", Some(from))]), ErrorCode::None);
    for (id, host, port, subscribed) in [
        (1, "10.0.0.7", Some(5_100), true),
        (2, "10.0.0.7", Some(15_100), false),
        (3, "10.0.0.7", None, false),
        (4, "10.0.1.7", Some(5_100), false),
    ] {
        c.connect_from(1, ClientAddress { host: host.into(), port, listener: None });
        let subscription = get(&mut c, Uuid::from_u128(id));
        assert_eq!(subscription.requested_metrics.len(), usize::from(subscribed), "{host} {port:?}");
    }
}

#[test]
fn invalid_pushes_are_rejected() {
    let mut c = Cluster::start(1, &[("telemetry.max.bytes", "1000")]);
    let set = [("metrics", Some("*")), ("interval.ms", Some("100"))];
    assert_eq!(subscribe(&mut c, "all", &set), ErrorCode::None);
    let id = Uuid::from_u128(7);
    let subscription = get(&mut c, id);
    assert_eq!((subscription.error_code, subscription.telemetry_max_bytes), (0, 1_000));
    let good = PushTelemetryRequest::default()
        .with_client_instance_id(id)
        .with_subscription_id(subscription.subscription_id)
        .with_metrics(counter_payload(COUNT, "1", 1.0));
    let bomb = compress(Compression::Gzip, &Bytes::from(vec![0; 100_000]), None).unwrap();
    for (request, error) in [
        (good.clone().with_client_instance_id(Uuid::nil()), ErrorCode::InvalidRequest),
        (good.clone().with_subscription_id(1), ErrorCode::UnknownSubscriptionId),
        (good.clone().with_compression_type(9), ErrorCode::UnsupportedCompressionType),
        (good.clone().with_metrics(vec![0; 1_001].into()), ErrorCode::TelemetryTooLarge),
        (good.clone().with_metrics(vec![0xff; 100].into()), ErrorCode::InvalidRecord),
        (good.clone().with_compression_type(1).with_metrics(bomb), ErrorCode::InvalidRecord),
        // Accepted, but the oversized value is skipped.
        (good.clone().with_metrics(counter_payload(COUNT, &"long".repeat(100), 1.0)), ErrorCode::None),
        (good.clone().with_terminating(true), ErrorCode::None),
        (good.clone(), ErrorCode::InvalidRequest),
    ] {
        c.run(Duration::from_millis(100));
        assert_eq!(push(&mut c, request.clone()), error, "{request:?}");
    }
    assert_eq!(exposed_values(&c), [1.0], "only the valid push is stored");
}

#[test]
fn a_subscription_is_configured_like_a_topic() {
    let mut c = Cluster::start(1, &[]);
    for (name, set, error) in [
        ("", ("metrics", Some("*")), ErrorCode::InvalidRequest),
        ("s", ("metric", Some("*")), ErrorCode::InvalidRequest),
        ("s", ("interval.ms", Some("99")), ErrorCode::InvalidRequest),
        ("s", ("match", Some("color=red")), ErrorCode::InvalidConfig),
        ("s", ("interval.ms", Some("100")), ErrorCode::None),
    ] {
        assert_eq!(subscribe(&mut c, name, &[set]), error, "{name} {set:?}");
    }
    let resource =
        DescribeConfigsResource::default().with_resource_type(CLIENT_METRICS).with_resource_name(text("s"));
    let request =
        DescribeConfigsRequest::default().with_resources(vec![resource.with_configuration_keys(None)]);
    let ResponseKind::DescribeConfigs(response) = c.call(1, 4, request) else {
        panic!("unexpected response type")
    };
    let configs = response.results[0].configs.iter();
    let configs: Vec<_> =
        configs.map(|one| (&*one.name, one.value.as_deref().unwrap(), one.config_source)).collect();
    assert_eq!(configs, [("interval.ms", "100", 7), ("match", "", 5), ("metrics", "", 5)]);
}

#[test]
fn telemetry_apis_are_advertised_only_while_a_subscription_exists() {
    let advertised = |c: &mut Cluster| {
        let ResponseKind::ApiVersions(response) = c.call(1, 0, ApiVersionsRequest::default()) else {
            panic!("unexpected response type")
        };
        [ApiKey::GetTelemetrySubscriptions, ApiKey::PushTelemetry]
            .map(|key| response.api_keys.iter().any(|api| api.api_key == key as i16))
    };
    let mut c = Cluster::start(1, &[]);
    assert_eq!(advertised(&mut c), [false; 2]);
    assert_eq!(subscribe(&mut c, "all", &[("metrics", Some("*"))]), ErrorCode::None);
    assert_eq!(advertised(&mut c), [true; 2]);
    assert_eq!(subscribe(&mut c, "all", &[("metrics", None)]), ErrorCode::None);
    assert_eq!(advertised(&mut c), [false; 2]);
}
