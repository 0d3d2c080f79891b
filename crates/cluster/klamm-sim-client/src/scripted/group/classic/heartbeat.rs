//! Heartbeats and the poll timer (`Heartbeat`, `HeartbeatThread`).

use klamm_common::Timestamp;
use klamm_wire::messages::{HeartbeatRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use super::{ClassicMember, MemberState};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::{POLL_TIMEOUT_REASON, errors};
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;
use crate::scripted::group::group_id;

const VERSION: i16 = 4;

/// The heartbeat, session and poll timers.
#[derive(Debug, Clone, Default)]
pub(super) struct Heartbeat {
    next_at: Timestamp,
    in_flight: Option<(i32, i32)>,
    failures: u32,
    session_deadline: Timestamp,
    pub(super) poll_deadline: Timestamp,
}

impl ClassicMember {
    /// Resets all timers after joining a generation.
    pub(super) fn reset_heartbeat(&mut self, now: Timestamp) {
        self.heartbeat = Heartbeat {
            next_at: now + self.settings.heartbeat_interval,
            in_flight: None,
            failures: 0,
            session_deadline: now + self.settings.session_timeout,
            poll_deadline: now + self.settings.max_poll_interval,
        };
    }

    /// Resets the poll timer.
    pub(in super::super) fn reset_poll_timer(&mut self, now: Timestamp) {
        self.heartbeat.poll_deadline = now + self.settings.max_poll_interval;
    }

    /// Sends a heartbeat when one is due.
    pub(super) fn maybe_send_heartbeat(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        if !matches!(self.state, MemberState::CompletingRebalance | MemberState::Stable) {
            return;
        }
        if self.heartbeat.session_deadline <= ctx.now {
            // The coordinator may have moved.
            self.coordinator.mark_unknown();
            self.heartbeat.session_deadline = ctx.now + self.settings.session_timeout;
        }
        if self.heartbeat.poll_deadline <= ctx.now {
            self.leave(ctx, base, POLL_TIMEOUT_REASON);
            self.rejoin();
            return;
        }
        if self.heartbeat.in_flight.is_some() || self.heartbeat.next_at > ctx.now {
            return;
        }
        let Some(to) = self.coordinator.ready(ctx, base) else { return };
        let request = HeartbeatRequest::default()
            .with_group_id(group_id(&self.settings))
            .with_generation_id(self.generation.id)
            .with_member_id(self.generation.member_id.clone());
        let instance = self.settings.instance_id.clone();
        let call = base.send_request(ctx, to, ApiKey::Heartbeat, VERSION, |version| {
            Request::Heartbeat(if version >= 3 { request.with_group_instance_id(instance) } else { request })
        });
        self.heartbeat.in_flight = Some((call, self.generation.id));
        self.heartbeat.next_at = ctx.now + self.settings.heartbeat_interval;
    }

    /// Handles a Heartbeat response. Returns `false` for any other response.
    pub(super) fn on_heartbeat(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        correlation_id: i32,
        client_response: &ClientResponse,
    ) -> bool {
        let Some((call, generation)) = self.heartbeat.in_flight.filter(|(call, _)| *call == correlation_id)
        else {
            return false;
        };
        debug_assert_eq!(call, correlation_id);
        self.heartbeat.in_flight = None;
        let unchanged = generation == self.generation.id;
        let error = error(client_response);
        let succeeded = match error {
            Some(ErrorCode::None) => true,
            Some(ErrorCode::RebalanceInProgress) => {
                if self.state == MemberState::Stable {
                    self.request_rejoin();
                }
                true
            }
            Some(error @ (ErrorCode::IllegalGeneration | ErrorCode::UnknownMemberId)) => {
                if unchanged {
                    self.reset_generation(error != ErrorCode::IllegalGeneration);
                    self.rejoin();
                }
                !unchanged
            }
            Some(ErrorCode::FencedInstanceId) if unchanged => {
                self.fail(ClientError::Broker(ErrorCode::FencedInstanceId));
                false
            }
            Some(ErrorCode::FencedInstanceId) => true,
            Some(error) if !errors::is_invalid_coordinator(error) => {
                self.fail(ClientError::Broker(error));
                false
            }
            _ => {
                self.coordinator.mark_unknown();
                false
            }
        };
        if succeeded {
            self.heartbeat.failures = 0;
            self.heartbeat.session_deadline = ctx.now + self.settings.session_timeout;
        } else {
            self.heartbeat.next_at = ctx.now + base.backoff.delay(ctx.rng, self.heartbeat.failures);
            self.heartbeat.failures += 1;
        }
        true
    }

    pub(super) fn heartbeat_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let sends_heartbeats = matches!(self.state, MemberState::CompletingRebalance | MemberState::Stable);
        let Heartbeat { next_at, session_deadline, poll_deadline, .. } = self.heartbeat;
        [next_at, session_deadline, poll_deadline].into_iter().filter(move |_| sends_heartbeats)
    }
}

fn error(client_response: &ClientResponse) -> Option<ErrorCode> {
    let ClientResponse::Response(Response::Other(response)) = client_response else { return None };
    let ResponseKind::Heartbeat(response) = &**response else { return None };
    ErrorCode::from_code(response.error_code)
}
