//! Clients that run operations on demand and follow the rules of Kafka's own clients.
//!
//! A scripted client is given one [`ClientOp`] after another. Operations are numbered with an
//! [`OpId`] (0, 1, 2 …) in submission order, and each completes exactly once with an [`OpResult`].
//! A [`History`] records the events of all clients in a single order.
//!
//! The clients use Kafka's reconnect backoff and send ApiVersions first on each connection. They
//! learn leaders from Metadata responses and leader hints (KIP-951), and retry with exponential
//! backoff (KIP-580). They have no other view of the cluster. Admin operations use
//! [`ClientOp::Request`].

mod backoff;
mod base;
mod consumer;
mod error;
mod group;
mod history;
mod metadata;
mod network_client;
mod op;
mod producer;
mod requests;
mod settings;

use std::collections::BTreeMap;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_wire::StrBytes;

use self::base::ClientBase;
use self::consumer::Consumer;
pub use self::error::ClientError;
pub use self::group::{Assignor, MemberState, MemberStatus};
pub use self::history::{History, HistoryEntry, HistoryEvent};
pub(crate) use self::op::Ops;
pub use self::op::{
    ClientOp, CommittedOffset, ConsumedRecord, ConsumerOp, FoundOffset, NewRecord, Offsets, OpId, OpRecord,
    OpResult, OpValue, Produced, RequestOp, SeekTo, SendOp, Target,
};
use self::producer::Producer;
use self::requests::Requests;
pub use self::settings::{
    AdminSpec, ClientSettings, GroupProtocol, GroupSettings, OffsetReset, ScriptedConsumerSpec,
    ScriptedProducerSpec,
};
use super::ctx::{ClientCtx, ClientResponse};

#[derive(Debug, Clone)]
pub(crate) struct ScriptedClient {
    base: ClientBase,
    requests: Requests,
    role: Role,
}

#[derive(Debug, Clone)]
enum Role {
    Producer(Box<Producer>),
    Consumer(Box<Consumer>),
    Admin,
}

impl ScriptedClient {
    pub(crate) fn producer(spec: ScriptedProducerSpec) -> Self {
        let base = ClientBase::new(spec.client.clone(), true);
        Self { base, requests: Requests::default(), role: Role::Producer(Box::new(Producer::new(spec))) }
    }

    pub(crate) fn consumer(spec: ScriptedConsumerSpec) -> Self {
        let base = ClientBase::new(spec.client.clone(), true);
        Self { base, requests: Requests::default(), role: Role::Consumer(Box::new(Consumer::new(spec))) }
    }

    pub(crate) fn admin(spec: AdminSpec) -> Self {
        Self { base: ClientBase::new(spec.client, false), requests: Requests::default(), role: Role::Admin }
    }

    pub(crate) const fn settings(&self) -> &ClientSettings {
        &self.base.settings
    }

    /// Returns a consumer's positions. Empty for other clients.
    pub(crate) fn positions(&self) -> BTreeMap<TopicPartition, Option<i64>> {
        match &self.role {
            Role::Consumer(consumer) => consumer.positions().map(|(name, at)| (name.clone(), at)).collect(),
            Role::Producer(_) | Role::Admin => BTreeMap::new(),
        }
    }

    /// Returns a consumer's group membership.
    pub(crate) fn member(&self) -> Option<MemberStatus> {
        if let Role::Consumer(consumer) = &self.role { consumer.member() } else { None }
    }

    /// Returns the group id of a consumer that has one.
    pub(crate) fn group(&self) -> Option<&StrBytes> {
        if let Role::Consumer(consumer) = &self.role { consumer.group() } else { None }
    }

    /// Returns the topics that a group member subscribes to. Empty after a fatal error.
    pub(crate) fn subscribed(&self) -> &[StrBytes] {
        if let Role::Consumer(consumer) = &self.role { consumer.subscribed() } else { &[] }
    }

    /// Submits an operation.
    pub(crate) fn submit(&mut self, ctx: &mut ClientCtx<'_>, id: OpId, op: ClientOp) {
        match (op, &mut self.role) {
            (ClientOp::Request(request), _) => self.requests.add(ctx, &mut self.base, id, request),
            (ClientOp::FreezeMetadata(frozen), _) => {
                self.base.metadata.freeze(frozen);
                ctx.complete(id, Ok(OpValue::Done));
            }
            (ClientOp::Send(send), Role::Producer(producer)) => producer.send(ctx, &mut self.base, id, send),
            (ClientOp::Flush, Role::Producer(producer)) => producer.flush(ctx, id),
            (ClientOp::Consumer(op), Role::Consumer(consumer)) => consumer.submit(id, op),
            (ClientOp::Send(_), _) => ctx.reject(id, "only a producer can send"),
            (ClientOp::Flush, _) => ctx.reject(id, "only a producer can flush"),
            (ClientOp::Consumer(_), _) => ctx.reject(id, "only a consumer supports this operation"),
        }
    }

    pub(crate) fn on_disconnect(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) {
        self.base.on_disconnect(ctx, broker);
        if let Role::Consumer(consumer) = &mut self.role {
            consumer.on_disconnect(broker);
        }
    }

    pub(crate) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        correlation_id: i32,
        response: ClientResponse,
    ) {
        if self.base.on_response(ctx, correlation_id, &response) {
            return;
        }
        let Some(response) = self.requests.on_response(ctx, correlation_id, response) else { return };
        match &mut self.role {
            Role::Producer(producer) => producer.on_response(ctx, &mut self.base, correlation_id, &response),
            Role::Consumer(consumer) => consumer.on_response(ctx, &mut self.base, correlation_id, response),
            Role::Admin => {}
        }
    }

    /// Makes as much progress as is possible now.
    pub(crate) fn poll(&mut self, ctx: &mut ClientCtx<'_>) {
        if let Some(error) = self.base.network.authentication_error()
            && self.fail_pending(ctx, &ClientError::Broker(error))
        {
            self.base.network.clear_authentication_error();
        }
        self.requests.poll(ctx, &mut self.base);
        match &mut self.role {
            Role::Producer(producer) => producer.poll(ctx, &mut self.base),
            Role::Consumer(consumer) => consumer.poll(ctx, &mut self.base),
            Role::Admin => {}
        }
        self.base.poll(ctx);
    }

    /// Fails all operations that wait for a connection, because authentication failed. Returns
    /// `false` if there are none; the next operation then gets the error (`Metadata.fatalError`).
    fn fail_pending(&mut self, ctx: &mut ClientCtx<'_>, error: &ClientError) -> bool {
        let any_failed = self.requests.fail_pending(ctx, error);
        any_failed
            | match &mut self.role {
                Role::Producer(producer) => producer.fail_pending(ctx, error),
                Role::Consumer(consumer) => consumer.fail_pending(ctx, error),
                Role::Admin => false,
            }
    }

    pub(crate) fn add_deadlines(&self, to: &mut Vec<Timestamp>) {
        to.extend(self.base.next_deadlines());
        to.extend(self.requests.next_deadlines());
        match &self.role {
            Role::Producer(producer) => to.extend(producer.next_deadlines()),
            Role::Consumer(consumer) => to.extend(consumer.next_deadlines()),
            Role::Admin => {}
        }
    }
}
