//! DescribeConfigs (key 32): any controller responds from its own image
//! (`ControllerApis.handleDescribeConfigsRequest`).

use klamm_common::{Ctx, ReplyTo};
use klamm_metadata::Authorizer;
use klamm_metadata::handlers::describe_configs::{DescribeConfigsContext, describe_configs_response};
use klamm_wire::messages::{DescribeConfigsRequest, ResponseKind};

use crate::controller::Controller;

pub(super) fn handle(
    controller: &Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    authorizer: &Authorizer,
    request: &DescribeConfigsRequest,
) {
    let state = &controller.state;
    let source = DescribeConfigsContext { node: state.node, image: &state.image, config: &state.config };
    let response = describe_configs_response(ctx, to, &source, authorizer, request);
    ctx.reply(to, ResponseKind::DescribeConfigs(response));
}
