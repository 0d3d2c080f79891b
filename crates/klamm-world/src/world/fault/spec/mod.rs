//! Applies the faults that only `FaultSpec` can express.

mod brokers;
mod disks;
mod freeze;
mod groups;
mod metadata;
mod offsets;
mod outages;
mod records;
mod requests;
mod transactions;
mod versions;

use klamm_common::{ConnectionId, Effect, IN_PROCESS_HOST, Incoming, NodeId, Origin, Principal, ReplyTo};
use klamm_wire::{Request, Response, StrBytes};

use crate::fault::armed::{Capacity, VersionLimit};
use crate::fault::{FaultError, FaultId, FaultSpec};
use crate::input::Output;
use crate::world::World;

/// The connection of the requests that faults send. It is never open, so responses are discarded.
const NO_CONNECTION: ConnectionId = ConnectionId(u64::MAX >> 1);

impl World {
    /// Checks whether a fault could be injected now.
    ///
    /// # Errors
    ///
    /// Returns the reason why the fault is invalid.
    #[doc(hidden)]
    pub fn check_spec(&self, spec: &FaultSpec) -> Result<(), FaultError> {
        if spec.trigger().is_some_and(|on| on.nth == 0) {
            return Err(cannot(spec, "requests are counted from 1"));
        }
        match spec {
            FaultSpec::Basic(fault) => self.check_fault(fault),
            FaultSpec::LoseUnreplicatedRecords { partition, .. } => self.check_fail_over(partition).map(drop),
            // The group or the producer may not exist yet.
            FaultSpec::RebalanceMidBatch { .. } | FaultSpec::TimeOutNextTransaction { .. } => Ok(()),
            FaultSpec::TimeOutTransaction { transactional_id } => {
                self.open_transaction(transactional_id).map(drop)
            }
            FaultSpec::Redeliver { group, records } => self.plan_redelivery(spec, group, *records).map(drop),
            FaultSpec::InsertRecord { partition, key, .. } => {
                self.plan_insert(spec, partition, key.as_ref()).map(drop)
            }
            FaultSpec::RestartAtNewAddress { node, .. } => self.check_new_address(*node),
            FaultSpec::AddBroker { node, .. } => self.check_new_broker(spec, *node),
            FaultSpec::ReplaceDisk { broker } => self.check_disk_replacement(spec, *broker),
            FaultSpec::EndBrokerRole { broker, .. } => self.check_broker(*broker, "stopped as a broker"),
            FaultSpec::DiskCapacity { node, directory, .. } => {
                self.check_capacity(spec, *node, directory.as_deref())
            }
            FaultSpec::SkipOffsets { partition, offset } => self.check_skip(spec, partition, *offset),
            FaultSpec::Freeze if self.nodes().iter().any(|node| node.up) => {
                Err(cannot(spec, "the cluster has already started"))
            }
            FaultSpec::Freeze => Ok(()),
            FaultSpec::FreezeReplica { broker, .. } => self.check_broker(*broker, "frozen as a replica"),
            FaultSpec::BrokersDown | FaultSpec::NotEnoughReplicas { .. } | FaultSpec::ExpireCredentials => {
                self.check_outage(spec)
            }
            FaultSpec::RemoveLeader { partition } => self.check_leader_removal(spec, partition).map(drop),
            FaultSpec::StaleMetadata { broker } => self.check_broker(*broker, "given stale metadata"),
            FaultSpec::LimitApiVersion { broker, api, version } => {
                self.check_broker(*broker, "limited to an API version")?;
                self.check_version_limit(spec, *api, *version)
            }
            FaultSpec::GroupRequest { group, fault } => {
                self.check_request_options(spec, fault, &requests::for_group(group))
            }
            FaultSpec::Request { fault, options } => self.check_request_options(spec, fault, options),
            FaultSpec::SchemaRegistry(_) if !self.has_schema_registry() => Err(cannot(
                spec,
                "the cluster has no Schema Registry; start it with the schema-registry option",
            )),
            FaultSpec::SchemaRegistry(fault) => fault.validate().map_or(Ok(()), |why| Err(cannot(spec, why))),
        }
    }

    fn check_broker(&self, node: NodeId, action: &'static str) -> Result<(), FaultError> {
        self.check_node(node)?;
        let is_controller = self.settings.controllers.contains(&node);
        if is_controller { Err(FaultError::NotABroker(node, action)) } else { Ok(()) }
    }

    /// Arms or applies a registered fault that has passed [`World::check_spec`].
    pub(super) fn arm_spec(
        &mut self,
        id: FaultId,
        spec: &FaultSpec,
        out: &mut Vec<Output>,
    ) -> Result<(), FaultError> {
        if let Some(on) = spec.trigger() {
            self.faults.waiting.insert(id, on.nth);
            return Ok(());
        }
        match spec {
            FaultSpec::TimeOutTransaction { transactional_id } => {
                let coordinator = self.open_transaction(transactional_id)?;
                self.time_out_transaction(id, coordinator, transactional_id, out);
            }
            FaultSpec::Redeliver { group, records } => self.redeliver(id, spec, group, *records, out)?,
            FaultSpec::InsertRecord { partition, key, value } => {
                self.insert_record(id, spec, partition, (key.as_ref(), value.as_ref()), out)?;
            }
            FaultSpec::RestartAtNewAddress { node, address } => {
                self.restart_at_new_address(id, *node, address.clone(), out);
            }
            FaultSpec::AddBroker { node, rack, address } => {
                self.add_broker(id, *node, rack.clone(), address.clone(), out);
            }
            FaultSpec::SchemaRegistry(_) => drop(self.schema_registry.faults.insert(id, 0)),
            FaultSpec::ReplaceDisk { broker } => self.replace_disk(id, *broker, out),
            &FaultSpec::EndBrokerRole { broker, is_graceful } => {
                self.fire_once(id, broker, || spec.to_string());
                self.end_broker_role(broker, is_graceful, out);
            }
            FaultSpec::DiskCapacity { node, bytes, directory } => {
                self.set_capacity(*node, Capacity::new(id, *bytes, directory.as_deref()), out);
            }
            FaultSpec::SkipOffsets { partition, offset } => {
                self.faults.registry.disarm(id);
                self.fired(id, None, || format!("the next record of {partition} gets offset {offset}"));
                self.skip_offsets(partition, *offset, out);
            }
            FaultSpec::Freeze => self.fired(id, None, || "nothing expires".to_owned()),
            FaultSpec::FreezeReplica { broker, partition } => self.freeze_replica(id, *broker, partition),
            FaultSpec::BrokersDown => self.take_brokers_down(id, out),
            FaultSpec::NotEnoughReplicas { topic } => self.reject_writes(id, topic.clone()),
            FaultSpec::ExpireCredentials => self.expire_credentials(id, out),
            FaultSpec::RemoveLeader { partition } => self.remove_leader(id, spec, partition, out)?,
            FaultSpec::StaleMetadata { broker } => self.withhold_metadata(id, *broker),
            &FaultSpec::LimitApiVersion { broker, api, version } => {
                self.limit_version(VersionLimit { id, broker, api, version }, out);
            }
            FaultSpec::GroupRequest { group, fault } => {
                self.arm_with_options(id, fault, requests::for_group(group))
            }
            FaultSpec::Request { fault, options } => self.arm_with_options(id, fault, options.clone()),
            FaultSpec::Basic(_)
            | FaultSpec::LoseUnreplicatedRecords { .. }
            | FaultSpec::RebalanceMidBatch { .. }
            | FaultSpec::TimeOutNextTransaction { .. } => {}
        }
        Ok(())
    }

    /// Fires the faults that wait for a request which a broker is about to handle. Returns the
    /// request unless a fault has handled it.
    pub(crate) fn fire_waiting_faults(
        &mut self,
        node: NodeId,
        incoming: Incoming,
        out: &mut Vec<Output>,
    ) -> Option<Incoming> {
        if !matches!(incoming.origin, Origin::Client { .. }) {
            return Some(incoming);
        }
        let waiting: Vec<_> = self.faults.waiting.keys().copied().collect();
        for id in waiting {
            let Some(spec) = self.faults.registry.spec(id).cloned() else { continue };
            let client_id = spec.trigger().and_then(|on| on.client_id.as_ref());
            if client_id.is_some_and(|client_id| incoming.client_id.as_ref() != Some(client_id)) {
                continue;
            }
            match &spec {
                FaultSpec::LoseUnreplicatedRecords { partition, .. }
                    if self.can_lose_records(node, partition, &incoming.request)
                        && self.count_request(id) =>
                {
                    self.lose_unreplicated_records(id, node, partition, incoming, out);
                    return None;
                }
                FaultSpec::RebalanceMidBatch { group, .. } => {
                    if let Some(member) = self.advancing_member(node, group, &incoming.request)
                        && self.count_request(id)
                    {
                        self.evict_before_commit(id, node, group, &member, out);
                    }
                }
                FaultSpec::TimeOutNextTransaction { transactional_id, .. }
                    if self.commits_transaction(node, transactional_id, &incoming.request)
                        && self.count_request(id) =>
                {
                    self.time_out_transaction(id, node, transactional_id, out);
                }
                _ => {}
            }
        }
        Some(incoming)
    }

    /// Counts a request that a waiting fault applies to. Returns `true` if the fault fires on it.
    fn count_request(&mut self, id: FaultId) -> bool {
        let Some(remaining) = self.faults.waiting.get_mut(&id) else { return false };
        *remaining -= 1;
        let fires = *remaining == 0;
        if fires {
            self.faults.waiting.remove(&id);
        }
        fires
    }

    /// Records the only firing of a fault, as the cause of the events that follow.
    fn fire_once(&mut self, id: FaultId, node: NodeId, text: impl FnOnce() -> String) {
        self.faults.registry.disarm(id);
        self.fired(id, Some(node), text);
        self.set_cause_to_last_event();
    }

    /// Returns `true` if a broker is running and can handle a request now.
    fn is_responsive(&self, node: NodeId) -> bool {
        self.broker(node).is_some()
            && self.slot(node).is_some_and(|slot| self.slots[slot].inbox.paused.is_none())
    }

    /// Makes a broker handle a request that is authorized for everything and that no fault applies
    /// to. Returns the response if it is sent immediately, as errors are.
    fn send_own_request(
        &mut self,
        node: NodeId,
        api_version: i16,
        request: Request,
        out: &mut Vec<Output>,
    ) -> Option<Response> {
        let (connection, host) = (NO_CONNECTION, StrBytes::from_static_str(IN_PROCESS_HOST));
        let reply_to = ReplyTo::Client { connection, ordinal: 0 };
        let incoming = Incoming {
            reply_to,
            origin: Origin::Client {
                connection,
                host: host.clone(),
                port: None,
                principal: Principal::ANONYMOUS,
            },
            api_version,
            client_id: Some(host),
            request: Box::new(request),
            inspected: None,
            arrived: None,
        };
        let mut immediate = None;
        self.run_step(self.slot(node)?, out, |node, ctx| {
            node.on_request(ctx, incoming);
            immediate = ctx.effects.iter().find_map(|effect| match effect {
                Effect::Reply { to, response } if *to == reply_to => Some(response.clone()),
                _ => None,
            });
        });
        immediate
    }
}

/// Creates the error for a fault that cannot apply.
fn cannot(spec: &FaultSpec, reason: &str) -> FaultError {
    FaultError::Senseless(format!("cannot {spec}: {reason}"))
}
