//! UpdateFeatures (key 57): upgrades or downgrades feature levels (KIP-584). A request is applied
//! atomically.

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming};
use klamm_metadata::MetadataRecord;
use klamm_metadata::features::KRAFT_VERSION;
use klamm_wire::messages::update_features_response::UpdatableFeatureResult;
use klamm_wire::messages::{ResponseKind, UpdateFeaturesRequest, UpdateFeaturesResponse};
use klamm_wire::{ErrorCode, StrBytes};

use super::state_reasons;
use crate::controller::Controller;
use crate::feature_control;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,

    request: &UpdateFeaturesRequest,
) {
    let mut records: Vec<MetadataRecord> = Vec::new();
    let release = controller.settings.kafka_version;
    let node = controller.settings.node;
    let mut response = UpdateFeaturesResponse::default().with_error_message(None);
    let first_error = request.feature_updates.iter().find_map(|update| {
        feature_control::update(&controller.state, release, node, update, &mut records).err()
    });
    let kraft_version = request.feature_updates.iter().find(|update| &*update.feature == KRAFT_VERSION);
    let kraft_version = kraft_version.map(|update| update.max_version_level);
    let first_error = first_error
        .or_else(|| kraft_version.and_then(|level| controller.raft.check_kraft_version(level).err()));
    state_reasons(ctx, incoming, &first_error);
    if let Some(error) = &first_error {
        records.clear();
        let message = format!(
            "The update failed for all features since the following feature had an error: {}",
            error.message().unwrap_or_default()
        );
        response = response.with_error_code(error.code.code()).with_error_message(Some(message.into()));
    } else if incoming.api_version <= 1 {
        // From version 2 on, the response has only the top-level error code.
        let results = request.feature_updates.iter().map(|update| {
            UpdatableFeatureResult::default()
                .with_feature(update.feature.clone())
                .with_error_code(ErrorCode::None.code())
                .with_error_message(Some(StrBytes::from_static_str(ErrorCode::None.name())))
        });
        response.results = results.collect();
    }
    if request.validate_only {
        records.clear();
    } else if let Some(level) = kraft_version.filter(|_| first_error.is_none()) {
        controller.upgrade_kraft_version(ctx, level);
    }
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::Other,
        ResponseKind::UpdateFeatures(response),
    );
}
