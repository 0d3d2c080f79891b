//! IncrementalAlterConfigs (key 44): sets, deletes, appends to and subtracts from individual keys
//! (KIP-339).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, Rejection};
use klamm_metadata::{Authorizer, ConfigResource, MetadataRecord};
use klamm_wire::ErrorCode;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use klamm_wire::messages::{IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, ResponseKind};

use super::configs::{RequestedResource, ResourceResult, alter_resources};
use super::state_reasons;
use crate::config_control::{self, ConfigOp, ConfigOps};
use crate::controller::Controller;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    authorizer: &Authorizer,
    incoming: &Incoming,
    request: &IncrementalAlterConfigsRequest,
) {
    let release = controller.settings.kafka_version;
    let (mut records, results) = alter_resources(
        release,
        authorizer,
        &incoming.origin,
        &request.resources,
        requested_resource,
        |resource, target| alter(controller, resource, &target),
    );
    state_reasons(ctx, incoming, results.iter().filter_map(|result| result.error.as_ref()));
    if request.validate_only {
        records.clear();
    }
    let responses = results.into_iter().map(response).collect();
    let response = IncrementalAlterConfigsResponse::default().with_responses(responses);
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::Other,
        ResponseKind::IncrementalAlterConfigs(response),
    );
}

fn requested_resource(resource: &AlterConfigsResource) -> RequestedResource {
    let has_value = |config: &AlterableConfig| {
        config.value.is_some() || ConfigOp::from_code(config.config_operation) == Some(ConfigOp::Delete)
    };
    RequestedResource {
        kind: resource.resource_type,
        name: resource.resource_name.clone(),
        keys: resource.configs.iter().map(|config| (config.name.clone(), has_value(config))).collect(),
    }
}

fn alter(
    controller: &Controller,
    resource: &AlterConfigsResource,
    target: &ConfigResource,
) -> Result<Vec<MetadataRecord>, Rejection> {
    let mut ops = ConfigOps::new();
    for config in &resource.configs {
        let op = ConfigOp::from_code(config.config_operation).ok_or_else(|| {
            Rejection::from_message(
                ErrorCode::InvalidRequest,
                format!("Unknown operations type {}", config.config_operation),
            )
        })?;
        ops.insert(config.name.clone(), (op, config.value.clone()));
    }
    config_control::incremental_alter(&controller.state, target, &ops, false)
}

fn response(result: ResourceResult) -> AlterConfigsResourceResponse {
    AlterConfigsResourceResponse::default()
        .with_error_code(result.error.as_ref().map_or(0, |error| error.code.code()))
        .with_error_message(result.error.as_ref().and_then(Rejection::message))
        .with_resource_type(result.kind)
        .with_resource_name(result.name)
}
