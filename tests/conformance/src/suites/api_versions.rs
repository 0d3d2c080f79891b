//! ApiVersions: supported APIs, unknown versions and client software names.

use klamm_wire::messages::ApiVersionsRequest;
use klamm_wire::{Api, ApiKey};

use crate::Session;
use crate::session::text;

fn named(name: &str, version: &str) -> ApiVersionsRequest {
    ApiVersionsRequest::default()
        .with_client_software_name(text(name))
        .with_client_software_version(text(version))
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    for version in 0..=5 {
        let request = if version < 3 { ApiVersionsRequest::default() } else { named("a", "1") };
        let mut response = s.call_unrecorded(version, &request)?;
        // klamm supports fewer APIs, and advertises the telemetry APIs while a subscription exists.
        // Kafka advertises them only with a client metrics plugin.
        let of_metrics = [ApiKey::GetTelemetrySubscriptions as i16, ApiKey::PushTelemetry as i16];
        response.api_keys.retain(|api| {
            let served = Api::by_number(api.api_key).is_some_and(Api::is_advertised_by_broker);
            served && !of_metrics.contains(&api.api_key)
        });
        response.supported_features.clear();
        response.finalized_features.clear();
        response.finalized_features_epoch = 0;
        s.note(&format!("the APIs that klamm supports, v{version}"), &response);
    }
    for (name, version) in [("", "1"), ("a", ""), ("-a", "1"), ("a", "1-"), ("a b", "1"), ("a.b-c", "1.0-x")]
    {
        let mut last = None;
        for api_version in 3..=5 {
            let mut response = s.call_unrecorded(api_version, &named(name, version))?;
            response.api_keys.clear();
            response.supported_features.clear();
            response.finalized_features.clear();
            response.finalized_features_epoch = 0;
            last = Some(response);
        }
        s.note(&format!("a client called {name:?} {version:?}"), &last);
    }
    // An unknown version gets a version 0 response (KIP-511).
    s.raw("version 99 of another request", 3, 99, 2, &[0, 0, 0, 0])?;
    s.raw("an unknown request", 999, 0, 1, &[])?;
    s.raw("a negative version", 3, -1, 1, &[])?;
    s.raw("Produce 2", 0, 2, 1, &[0, 1, 0, 0, 0, 9, 0, 0, 0, 0])?;
    s.raw("a truncated body", 3, 9, 2, &[])?;
    s.raw("a string longer than the body", 3, 1, 1, &[0, 0, 0, 1, 0, 9, b'a'])?;
    s.raw("a null topic name", 3, 1, 1, &[0, 0, 0, 1, 0xff, 0xff])?;
    Ok(())
}
