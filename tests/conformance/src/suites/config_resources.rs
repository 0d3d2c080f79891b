//! ListConfigResources.

use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::messages::{ListConfigResourcesRequest, ListConfigResourcesResponse};

use super::configs::{BROKER, CLIENT_METRICS, DELETE, GROUP, SET, TOPIC, change};
use crate::Session;

const BROKER_LOGGER: i8 = 8;

fn list(kinds: &[i8]) -> ListConfigResourcesRequest {
    ListConfigResourcesRequest::default().with_resource_types(kinds.to_vec())
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    s.create("resources-a", &[&[1]], &[("retention.ms", "1000")])?;
    s.create("resources-b", &[&[1]], &[])?;
    s.on(1);
    // Version 0 has no resource types and lists only client metrics.
    s.all("client metrics", |version| list(if version == 0 { &[] } else { &[CLIENT_METRICS] }))?;
    for (label, kinds) in [
        ("brokers", &[BROKER][..]),
        ("broker loggers", &[BROKER_LOGGER]),
        ("brokers, twice", &[BROKER, BROKER]),
        ("resource type 0", &[0]),
        ("resource type 1", &[1]),
        ("resource type -1", &[-1]),
        ("a known and an unknown resource type", &[BROKER, 64]),
    ] {
        s.at(label, 1, list(kinds))?;
    }
    let key = "consumer.session.timeout.ms";
    s.newest("set: a key of a group", change(GROUP, "resources-g", &[(SET, key, Some("50000"))]))?;
    wait_for_groups(s, |names| names.iter().any(|name| name == "resources-g"));
    for (label, kinds) in
        [("groups", &[GROUP][..]), ("topics", &[TOPIC]), ("groups and topics", &[TOPIC, GROUP]), ("all", &[])]
    {
        let response = list_own(s, kinds)?;
        s.note(label, &response);
    }
    s.newest("deleted: the only key of a group", change(GROUP, "resources-g", &[(DELETE, key, None)]))?;
    wait_for_groups(s, |names| names.iter().all(|name| name != "resources-g"));
    let response = list_own(s, &[GROUP])?;
    s.note("no group", &response);
    Ok(())
}

/// Lists config resources, without the topics and groups of other suites.
fn list_own(s: &mut Session, kinds: &[i8]) -> anyhow::Result<ListConfigResourcesResponse> {
    let mut response = s.call_unrecorded(1, &list(kinds))?;
    response.config_resources.retain(|resource| {
        ![TOPIC, GROUP].contains(&resource.resource_type) || resource.resource_name.starts_with("resources-")
    });
    Ok(response)
}

/// Waits until the broker has applied a change.
fn wait_for_groups(s: &mut Session, done: impl Fn(&[String]) -> bool) {
    wait_until(TIMEOUT, || {
        let response = list_own(s, &[GROUP]).ok()?;
        let names: Vec<String> =
            response.config_resources.iter().map(|r| r.resource_name.to_string()).collect();
        done(&names).then_some(())
    });
}
