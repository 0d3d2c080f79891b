//! Handlers for the share coordinator's APIs, one file each. Brokers and group coordinators use
//! them to persist share group state.

/// Generates a handler. The five handlers differ only in their generated message types, the
/// operation on each share-partition, and the result fields other than the error.
macro_rules! state_handler {
    (
        $request:ident, $kind:ident($response:ident), $result:ident, $partition:ident,
        $input:ident => $operation:expr,
        ($base:ident, $outcome:ident) => $build:expr $(,)?
    ) => {
        /// Passes the request to the share coordinator.
        pub(crate) fn handle(
            broker: &mut crate::components::BrokerComponents,
            ctx: &mut klamm_common::Ctx<'_>,
            rc: &klamm_common::RequestContext,
            request: &$request,
        ) {
            let authorizer = broker.services.authorizer(rc);
            if let Err(rejection) = authorizer.check_cluster(klamm_metadata::AclOperation::ClusterAction) {
                ctx.reject(rc.reply_to, &rejection);
                let unauthorized = request.topics.iter().map(|topic| {
                    let partitions =
                        topic.partitions.iter().map(|p| super::unauthorized_partition(p.partition));
                    (topic.topic_id, partitions.collect())
                });
                return ctx.reply(rc.reply_to, respond(unauthorized.collect()));
            }
            let operations = request.topics.iter().map(|topic| {
                let partitions = topic.partitions.iter().map(|$input| ($input.partition, $operation));
                (topic.topic_id, partitions.collect())
            });
            let (operations, group) = (operations.collect(), &request.group_id);
            let (share_coordinator, host) = &mut broker.share_coordinator();
            share_coordinator.handle(host, ctx, rc.reply_to, group, operations, respond);
        }

        fn respond(
            topics: Vec<klamm_coordinator::share_coordinator::request::TopicResults>,
        ) -> klamm_wire::messages::ResponseKind {
            let results = topics.into_iter().map(|(topic_id, outcomes)| {
                let partitions = outcomes.iter().map(|$outcome| {
                    let $base = $partition::default()
                        .with_partition($outcome.partition)
                        .with_error_code($outcome.error.code())
                        .with_error_message($outcome.message.clone());
                    $build
                });
                $result::default().with_topic_id(topic_id).with_partitions(partitions.collect())
            });
            let response = $response::default().with_results(results.collect());
            klamm_wire::messages::ResponseKind::$kind(response)
        }
    };
}

mod delete;
mod initialize;
mod read;
mod summary;
mod write;

use klamm_common::{Ctx, RequestContext};
use klamm_coordinator::share_coordinator::request::ShareStateResult;
use klamm_wire::{ErrorCode, Request};

use crate::components::BrokerComponents;

/// Dispatches a share coordinator request to its handler.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: Request,
) {
    match request {
        Request::InitializeShareGroupState(request) => initialize::handle(broker, ctx, rc, &request),
        Request::ReadShareGroupState(request) => read::handle(broker, ctx, rc, &request),
        Request::WriteShareGroupState(request) => write::handle(broker, ctx, rc, &request),
        Request::DeleteShareGroupState(request) => delete::handle(broker, ctx, rc, &request),
        Request::ReadShareGroupStateSummary(request) => summary::handle(broker, ctx, rc, &request),
        _ => ctx.close(rc.reply_to),
    }
}

/// Builds the result for a principal without `ClusterAction` permission.
fn unauthorized_partition(partition: i32) -> ShareStateResult {
    let error = ErrorCode::ClusterAuthorizationFailed;
    ShareStateResult::error(partition, error, error.message().unwrap_or_default())
}
