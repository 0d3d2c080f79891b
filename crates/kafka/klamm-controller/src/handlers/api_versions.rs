//! ApiVersions (key 18): the APIs and features that a controller supports. The quorum leader also
//! sends it to a controller that is being added as a voter. Corresponds to
//! `ControllerApis.handleApiVersionsRequest`.

use klamm_common::{Ctx, ReplyTo};
use klamm_metadata::handlers::api_versions::{api_versions_response, is_valid};
use klamm_wire::messages::{ApiVersionsRequest, ApiVersionsResponse, ResponseKind};
use klamm_wire::{Api, ErrorCode};

use crate::controller::Controller;

pub(super) fn handle(
    controller: &Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    version: i16,
    request: &ApiVersionsRequest,
) {
    let (image, release) = (&controller.state.image, controller.settings.kafka_version);
    let response = if is_valid(version, request) {
        api_versions_response(image, release, version, Api::is_advertised_by_controller)
    } else {
        ApiVersionsResponse::default().with_error_code(ErrorCode::InvalidRequest.code())
    };
    ctx.reply(to, ResponseKind::ApiVersions(response));
}
