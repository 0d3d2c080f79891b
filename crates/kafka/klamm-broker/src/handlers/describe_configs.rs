//! DescribeConfigs (key 32), versions 0–4. Corresponds to `ConfigHelper.describeConfigs`.
//!
//! * v1 synonyms (KIP-226) · v3 documentation and types (KIP-524) · v4 flexible
//!
//! Differences from Kafka: a broker has a single logger, `root`, whose level has no effect on
//! logging.

use klamm_common::{Ctx, RequestContext};
use klamm_metadata::handlers::describe_configs::{DescribeConfigsContext, describe_configs_response};
use klamm_wire::messages::{DescribeConfigsRequest, ResponseKind};

use crate::components::BrokerComponents;

/// Responds with the configurations of the requested resources.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: DescribeConfigsRequest,
) {
    let services = &broker.services;
    let authorizer = services.authorizer(&rc);
    let source = DescribeConfigsContext {
        node: services.config.settings.node,
        image: services.image(),
        config: services.config.layers(),
    };
    let response = describe_configs_response(ctx, rc.reply_to, &source, &authorizer, &request);
    ctx.reply(rc.reply_to, ResponseKind::DescribeConfigs(response));
}
