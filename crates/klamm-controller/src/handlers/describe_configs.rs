//! DescribeConfigs (key 32): any controller responds from its own image
//! (`ControllerApis.handleDescribeConfigsRequest`).

use klamm_metadata::Authorizer;
use klamm_metadata::answers::describe_configs::{Source, answer, take_refused};
use klamm_node::{Ctx, ReplyTo};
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
    let source = Source { node: state.node, image: &state.image, config: &state.config };
    let response = if authorizer.is_on() {
        let mut request = request.clone();
        let unauthorized = take_refused(authorizer, &mut request);
        let mut response = answer(&source, &request);
        response.results.extend(unauthorized);
        response
    } else {
        answer(&source, request)
    };
    ctx.reply(to, ResponseKind::DescribeConfigs(response));
}
