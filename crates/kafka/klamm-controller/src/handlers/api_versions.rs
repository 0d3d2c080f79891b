//! ApiVersions (key 18): the APIs and features that a controller supports. The quorum leader also
//! sends it to a controller that is being added as a voter. Corresponds to
//! `ControllerApis.handleApiVersionsRequest`.

use klamm_common::{Ctx, ReplyTo};
use klamm_metadata::handlers::api_versions::{api_versions_response, validate};
use klamm_wire::Api;
use klamm_wire::messages::{ApiVersionsRequest, ApiVersionsResponse, ResponseKind};

use crate::controller::Controller;

pub(super) fn handle(
    controller: &Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    version: i16,
    request: &ApiVersionsRequest,
) {
    let (image, release) = (&controller.state.image, controller.settings.kafka_version);
    let response = match validate(version, request) {
        Ok(()) => api_versions_response(image, release, version, Api::is_advertised_by_controller),
        Err(rejection) => ApiVersionsResponse::default().with_error_code(ctx.reject(to, &rejection).code()),
    };
    ctx.reply(to, ResponseKind::ApiVersions(response));
}
