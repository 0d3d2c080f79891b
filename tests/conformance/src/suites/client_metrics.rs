//! Client metrics (KIP-714): subscription matching, subscription validation and rejected pushes.

use anyhow::Context as _;
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::Uuid;
use klamm_wire::messages::{
    ApiVersionsRequest, GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse,
    ListConfigResourcesRequest, PushTelemetryRequest,
};

use super::configs::{APPEND, CLIENT_METRICS, Change, DELETE, SET, change, of};
use crate::Session;
use crate::session::text;

const ALL: Change<'_> = (SET, "metrics", Some("*"));
/// A push interval longer than any test, so a second push is always too early.
const HOUR: Change<'_> = (SET, "interval.ms", Some("3600000"));

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    s.on(1);
    no_subscriptions(s)?;
    configured(s)?;
    matched(s)?;
    several(s)?;
    pushed(s)?;
    deleted(s)
}

fn get(id: u128) -> GetTelemetrySubscriptionsRequest {
    GetTelemetrySubscriptionsRequest::default().with_client_instance_id(Uuid::from_u128(id))
}

/// Gets the subscription of a new client and returns a matching push request.
fn prepare_push(s: &mut Session, id: u128) -> anyhow::Result<PushTelemetryRequest> {
    let subscription = s.call_unrecorded(0, &get(id))?;
    let push = PushTelemetryRequest::default().with_client_instance_id(Uuid::from_u128(id));
    Ok(push.with_subscription_id(subscription.subscription_id))
}

/// Alters a subscription and waits until the broker has applied the change.
fn subscribe(s: &mut Session, name: &str, changes: &[Change<'_>]) -> anyhow::Result<()> {
    s.call_unrecorded(1, &change(CLIENT_METRICS, name, changes))?;
    wait_for_subscription(s, name, true)
}

fn unsubscribe(s: &mut Session, name: &str) -> anyhow::Result<()> {
    let keys = ["interval.ms", "match", "metrics"].map(|key| (DELETE, key, None));
    s.call_unrecorded(1, &change(CLIENT_METRICS, name, &keys))?;
    wait_for_subscription(s, name, false)
}

fn wait_for_subscription(s: &mut Session, name: &str, exists: bool) -> anyhow::Result<()> {
    let found = wait_until(TIMEOUT, || {
        let listed = s.call_unrecorded(0, &ListConfigResourcesRequest::default()).ok()?;
        let found = listed.config_resources.iter().any(|resource| &*resource.resource_name == name);
        (found == exists).then_some(())
    });
    found.with_context(|| format!("timed out waiting for the broker to apply subscription {name}"))
}

fn no_subscriptions(s: &mut Session) -> anyhow::Result<()> {
    // The subscription id is derived from the client instance id, which is newly generated.
    s.call_redacted("a new client, and no subscription", 0, &get(0), |response| {
        response.subscription_id = 0
    })?;
    s.at("no subscription", 0, get(100))?;
    s.at("no subscription: requested again immediately", 0, get(100))?;
    s.at("a reserved id", 0, get(1))?;
    let push = prepare_push(s, 101)?;
    s.at("push: unrequested metrics", 0, push)?;
    Ok(())
}

/// Tests validation of subscription configs.
fn configured(s: &mut Session) -> anyhow::Result<()> {
    let cases: &[(&str, &[Change<'_>])] = &[
        ("an unknown key", &[(SET, "interval", Some("1000"))]),
        ("an unknown key deleted", &[(DELETE, "interval", None)]),
        ("no value", &[(SET, "metrics", None)]),
        ("a non-numeric interval", &[(SET, "interval.ms", Some("soon"))]),
        ("an empty interval", &[(SET, "interval.ms", Some(""))]),
        ("an interval that is too short", &[(SET, "interval.ms", Some("99"))]),
        ("the shortest interval", &[(SET, "interval.ms", Some("100"))]),
        ("an interval that is too long", &[(SET, "interval.ms", Some("3600001"))]),
        ("the longest interval", &[HOUR]),
        ("no metrics", &[(SET, "metrics", Some(""))]),
        ("metrics twice", &[(SET, "metrics", Some("a,b,a"))]),
        ("metrics without a name", &[(SET, "metrics", Some("a,,b"))]),
        ("metrics with spaces", &[(SET, "metrics", Some(" a , b "))]),
        ("append", &[(APPEND, "metrics", Some("a"))]),
        ("match an empty string", &[(SET, "match", Some(""))]),
        ("match without a pattern", &[(SET, "match", Some("client_id"))]),
        ("match an empty pattern", &[(SET, "match", Some("client_id="))]),
        ("match an empty name and pattern", &[(SET, "match", Some("="))]),
        ("match without a name", &[(SET, "match", Some("=a"))]),
        ("match two equals signs", &[(SET, "match", Some("client_id=a=b"))]),
        ("match two equals signs at the end", &[(SET, "match", Some("client_id=a=="))]),
        ("match two equals signs in the middle", &[(SET, "match", Some("client_id==a"))]),
        ("match an unknown name", &[(SET, "match", Some("color=red"))]),
        ("match an uppercase name", &[(SET, "match", Some("CLIENT_ID=a"))]),
        ("match with spaces", &[(SET, "match", Some(" client_id = a , client_software_name = b "))]),
        ("match an invalid pattern", &[(SET, "match", Some("client_id=("))]),
        ("match a name twice", &[(SET, "match", Some("client_id=a,client_id=b"))]),
        ("match a pair twice", &[(SET, "match", Some("client_id=a,client_id=a"))]),
        ("two errors", &[(SET, "interval.ms", Some("1")), (SET, "match", Some("a"))]),
    ];
    for (label, changes) in cases {
        let request = change(CLIENT_METRICS, "metrics-none", changes).with_validate_only(true);
        s.newest(&format!("set: {label}"), request)?;
    }
    s.newest("set: without a name", change(CLIENT_METRICS, "", &[ALL]).with_validate_only(true))?;
    s.all("described: without a name", |_| of(CLIENT_METRICS, "", None))?;
    s.all("described: an unknown subscription", |_| {
        of(CLIENT_METRICS, "metrics-none", None).with_include_synonyms(true)
    })?;
    let set = [(SET, "metrics", Some("b, a")), (SET, "match", Some("client_id=nobody"))];
    s.newest("set", change(CLIENT_METRICS, "metrics-set", &set))?;
    wait_for_subscription(s, "metrics-set", true)?;
    s.all("described", |_| of(CLIENT_METRICS, "metrics-set", None).with_include_synonyms(true))?;
    s.all("described: some keys", |_| of(CLIENT_METRICS, "metrics-set", Some(&["match", "no.such.key"])))?;
    let listed = |version| {
        let kinds = if version == 0 { vec![] } else { vec![CLIENT_METRICS] };
        ListConfigResourcesRequest::default().with_resource_types(kinds)
    };
    s.all("listed", listed)?;
    unsubscribe(s, "metrics-set")?;
    s.all("listed when nothing is set", listed)?;
    Ok(())
}

/// Tests which clients a subscription matches.
fn matched(s: &mut Session) -> anyhow::Result<()> {
    let cases = [
        "client_id=conformance",
        "client_id=conf",
        "client_id=conf.*",
        "client_id=(?i)CONFORMANCE",
        "client_id=nobody|conformance",
        "client_id=nobody,client_id=conformance",
        "client_software_name=unknown",
        "client_software_version=unknown",
        "client_source_address=127.0.0.1",
        "client_source_port=[0-9]+",
        "client_id=conformance,client_software_name=other",
    ];
    for (id, pattern) in (200..).zip(cases) {
        matches(s, id, pattern, pattern)?;
    }
    matches(s, 220, "client_instance_id of another", "client_instance_id=AAAAAAAAAAAAAAAAAAAA3Q")?;
    matches(s, 221, "client_instance_id", "client_instance_id=AAAAAAAAAAAAAAAAAAAA3Q")?;
    let named = ApiVersionsRequest::default()
        .with_client_software_name(text("klamm-conformance"))
        .with_client_software_version(text("1.2.3"));
    s.call_unrecorded(3, &named)?;
    matches(s, 230, "a client that sent its software name", "client_software_name=klamm-.*")?;
    matches(s, 231, "a client that sent its software version", "client_software_version=1\\.2\\..*")?;
    matches(s, 232, "a client that sent another software version", "client_software_version=1\\.3\\..*")
}

/// Records whether a new client matches `pattern`.
fn matches(s: &mut Session, id: u128, label: &str, pattern: &str) -> anyhow::Result<()> {
    subscribe(s, "metrics-match", &[ALL, HOUR, (SET, "match", Some(pattern))])?;
    s.at(&format!("match: {label}"), 0, get(id))?;
    unsubscribe(s, "metrics-match")
}

/// Tests how multiple subscriptions are merged.
fn several(s: &mut Session) -> anyhow::Result<()> {
    // Kafka returns the metrics in hash set order, and the subscription id depends on that order.
    let sorted = |response: &mut GetTelemetrySubscriptionsResponse| {
        response.requested_metrics.sort();
        response.subscription_id = 0;
    };
    subscribe(s, "metrics-a", &[(SET, "metrics", Some("a.,b.")), (SET, "interval.ms", Some("200000"))])?;
    subscribe(s, "metrics-b", &[(SET, "metrics", Some("b.,c."))])?;
    s.call_redacted("two subscriptions", 0, &get(300), sorted)?;
    subscribe(s, "metrics-c", &[ALL, HOUR])?;
    s.call_redacted("a third subscription, to all metrics", 0, &get(300), sorted)?;
    s.call_redacted("requested again immediately", 0, &get(300), sorted)?;
    for name in ["metrics-a", "metrics-b", "metrics-c"] {
        unsubscribe(s, name)?;
    }
    Ok(())
}

/// Tests push validation. Kafka has no plugin to read the metrics, so each push is empty or is
/// rejected before it is read.
fn pushed(s: &mut Session) -> anyhow::Result<()> {
    subscribe(s, "metrics-push", &[ALL, HOUR])?;
    for id in [0, 1] {
        let push = PushTelemetryRequest::default().with_client_instance_id(Uuid::from_u128(id));
        s.at(&format!("push: the id {id}"), 0, push)?;
    }
    let push = PushTelemetryRequest::default().with_client_instance_id(Uuid::from_u128(400));
    s.at("push: before getting the subscription", 0, push)?;

    let push = prepare_push(s, 401)?;
    s.at("push", 0, push.clone())?;
    s.at("push: too early", 0, push.clone())?;
    s.at("push: get the subscription too early", 0, get(401))?;
    s.at("push: a terminating push may be early", 0, push.clone().with_terminating(true))?;
    s.at("push: after a terminating push", 0, push.clone())?;
    s.at("push: after a terminating push, again", 0, push.clone())?;
    s.at("push: another terminating push", 0, push.clone().with_terminating(true))?;
    s.at("push: two terminating pushes", 0, push.with_terminating(true))?;

    let push = prepare_push(s, 402)?;
    let id = push.subscription_id;
    s.at("push: an unknown subscription id", 0, push.with_subscription_id(id ^ 1))?;
    s.at("push: get the subscription after an unknown subscription id", 0, get(402))?;
    for (id, codec) in (410..).zip([1, 2, 3, 4, 5, -1, i8::MAX, i8::MIN]) {
        let push = prepare_push(s, id)?.with_compression_type(codec);
        s.at(&format!("push: compression {codec}"), 0, push)?;
        s.at(&format!("push: get the subscription after compression {codec}"), 0, get(id))?;
    }
    let push = prepare_push(s, 403)?.with_metrics(vec![0; (1 << 20) + 1].into());
    s.at("push: one byte too large", 0, push)?;
    s.at("push: get the subscription after an oversized push", 0, get(403))?;
    let push = prepare_push(s, 404)?.with_metrics(vec![0; (1 << 20) + 1].into()).with_compression_type(9);
    s.at("push: two errors", 0, push.with_subscription_id(7))?;
    unsubscribe(s, "metrics-push")
}

/// Tests deleting a subscription while a client pushes.
fn deleted(s: &mut Session) -> anyhow::Result<()> {
    subscribe(s, "metrics-end", &[ALL, HOUR])?;
    let push = prepare_push(s, 500)?;
    s.at("deleted: push before", 0, push.clone())?;
    unsubscribe(s, "metrics-end")?;
    s.at("deleted: push", 0, push)?;
    s.at("deleted: get the subscription", 0, get(500))?;
    s.at("deleted: get the subscription again immediately", 0, get(500))?;
    Ok(())
}
