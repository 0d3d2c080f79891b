//! ApiVersions (key 18): the APIs and features that a node supports.

use klamm_common::Rejection;
use klamm_wire::api::APIS;
use klamm_wire::messages::api_versions_response::{FinalizedFeatureKey, SupportedFeatureKey};
use klamm_wire::messages::{ApiVersionsRequest, ApiVersionsResponse};
use klamm_wire::{Api, ErrorCode, KafkaVersion, StrBytes};

use crate::features::{KRAFT_VERSION, supported_features};
use crate::image::MetadataImage;

/// Validates a request (`ApiVersionsRequest.isValid`).
///
/// # Errors
///
/// Returns `INVALID_REQUEST` if the client's software name or version is malformed, or if the
/// request has only one of the cluster id and the node id.
pub fn validate(version: i16, request: &ApiVersionsRequest) -> Result<(), Rejection> {
    let has_node_id = request.node_id != -1;
    if version >= 5 && request.cluster_id.is_some() != has_node_id {
        let reason = "the request has only one of the cluster id and the node id";
        return Err(Rejection::new(ErrorCode::InvalidRequest, reason));
    }
    let fields = [("name", &request.client_software_name), ("version", &request.client_software_version)];
    match fields.into_iter().find(|(_, value)| version >= 3 && !is_name(value)) {
        None => Ok(()),
        Some((field, value)) => {
            let reason = format!(
                "the client's software {field} \"{value}\" must consist of letters, digits, '-' and '.', and \
                 start and end with a letter or a digit"
            );
            Err(Rejection::new(ErrorCode::InvalidRequest, reason))
        }
    }
}

/// `[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?`
fn is_name(name: &str) -> bool {
    let ends = |c: Option<char>| c.is_some_and(|c| c.is_ascii_alphanumeric());
    ends(name.chars().next())
        && ends(name.chars().next_back())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.'))
}

/// Builds the response: the APIs that a node of `release` serves, and the finalized features in
/// `image`.
pub fn api_versions_response(
    image: &MetadataImage,
    release: KafkaVersion,
    version: i16,
    is_served: impl Fn(&Api) -> bool,
) -> ApiVersionsResponse {
    let served = APIS.iter().filter(|api| is_served(api));
    let response = ApiVersionsResponse::default()
        .with_api_keys(served.filter_map(|api| api.entry_in(release)).collect());
    if version < 3 {
        return response;
    }
    let supported = supported_features(release)
        .into_iter()
        // Clients before version 4 reject a minimum level of 0.
        .filter(|feature| version >= 4 || feature.min > 0)
        .map(|feature| {
            SupportedFeatureKey::default()
                .with_name(StrBytes::from_static_str(feature.name))
                .with_min_version(feature.min)
                .with_max_version(feature.max)
        });
    let kraft_version = StrBytes::from_static_str(KRAFT_VERSION);
    let quorum_feature = Some((&kraft_version, image.quorum.kraft_version)).filter(|(_, level)| *level > 0);
    let finalized = image.features.iter().chain(quorum_feature).map(|(name, level)| {
        FinalizedFeatureKey::default()
            .with_name(name.clone())
            .with_min_version_level(level)
            .with_max_version_level(level)
    });
    response
        .with_supported_features(supported.collect())
        .with_finalized_features_epoch(image.provenance.last_contained_offset)
        .with_finalized_features(finalized.collect())
}
