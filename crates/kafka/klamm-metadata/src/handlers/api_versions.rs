//! ApiVersions (key 18): the APIs and features that a node supports.

use klamm_wire::api::APIS;
use klamm_wire::messages::api_versions_response::{FinalizedFeatureKey, SupportedFeatureKey};
use klamm_wire::messages::{ApiVersionsRequest, ApiVersionsResponse};
use klamm_wire::{Api, KafkaVersion, StrBytes};

use crate::features::{KRAFT_VERSION, supported_features};
use crate::image::MetadataImage;

/// Whether a request is valid (`ApiVersionsRequest.isValid`).
pub fn is_valid(version: i16, request: &ApiVersionsRequest) -> bool {
    let has_node_id = request.node_id != -1;
    let names = [&request.client_software_name, &request.client_software_version];
    (version < 5 || request.cluster_id.is_some() == has_node_id)
        && (version < 3 || names.iter().all(|name| is_name(name)))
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
