//! Validates and arms a fault of any kind. The submodules apply the common failures.

mod brokers;
mod disks;
mod freeze;
mod groups;
mod metadata;
mod offsets;
mod outages;
mod records;
mod transactions;
mod versions;

use klamm_common::{ConnectionId, Effect, IN_PROCESS_HOST, Incoming, NodeId, Origin, Principal, ReplyTo};
use klamm_wire::{Request, Response, StrBytes};

pub use self::disks::Volume;
use crate::fault::armed::{Capacity, RequestRule, VersionLimit};
use crate::fault::matching::validate_keys;
use crate::fault::{Fault, FaultError, FaultId, RequestAction};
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
    pub fn check_fault(&self, definition: &Fault) -> Result<(), FaultError> {
        if definition.trigger().is_some_and(|on| on.nth == 0) {
            return Err(cannot(definition, "requests are counted from 1"));
        }
        match definition {
            Fault::Request(fault) => {
                validate_keys(&fault.on).map_err(|reason| cannot(definition, &reason))?;
                if fault.errors_after_handling && !matches!(fault.action, RequestAction::Error(_)) {
                    return Err(cannot(
                        definition,
                        "`errors_after_handling` requires an error as the action",
                    ));
                }
                self.check_match(&fault.on)
            }
            Fault::Node { node, fault } => self.check_node_fault(*node, *fault),
            Fault::Network(fault) => self.check_network_fault(fault),
            Fault::Disk { node, fault } => self.check_disk_fault(*node, fault),
            Fault::Cluster(fault) => self.check_cluster_fault(fault),
            Fault::Breakpoint(breakpoint) => self.check_breakpoint(breakpoint),
            Fault::LoseUnreplicatedRecords { partition, .. } => self.check_fail_over(partition).map(drop),
            // The group or the producer may not exist yet.
            Fault::RebalanceMidBatch { .. } | Fault::TimeOutNextTransaction { .. } => Ok(()),
            Fault::TimeOutTransaction { transactional_id } => {
                self.open_transaction(&self.resolve_transactional_id(transactional_id)?).map(drop)
            }
            Fault::Redeliver { group, records } => {
                self.plan_redelivery(definition, &self.resolve_group(group)?, *records).map(drop)
            }
            Fault::InsertRecord { partition, key, .. } => {
                self.plan_insert(definition, partition, key.as_ref()).map(drop)
            }
            Fault::RestartAtNewAddress { node, .. } => self.check_new_address(*node),
            Fault::AddBroker { node, .. } => self.check_new_broker(definition, *node),
            Fault::ReplaceDisk { broker } => self.check_disk_replacement(definition, *broker),
            Fault::EndBrokerRole { broker, .. } => self.check_broker(*broker, "stopped as a broker"),
            Fault::DiskCapacity { node, directory, .. } => {
                self.check_capacity(definition, *node, directory.as_deref())
            }
            Fault::SkipOffsets { partition, offset } => self.check_skip(definition, partition, *offset),
            Fault::Freeze if self.nodes().iter().any(|node| node.up) => {
                Err(cannot(definition, "the cluster has already started"))
            }
            Fault::Freeze => Ok(()),
            Fault::FreezeReplica { broker, .. } => self.check_broker(*broker, "frozen as a replica"),
            Fault::BrokersDown | Fault::NotEnoughReplicas { .. } | Fault::ExpireCredentials => {
                self.check_outage(definition)
            }
            Fault::RemoveLeader { partition } => self.check_leader_removal(definition, partition).map(drop),
            Fault::StaleMetadata { broker } => self.check_broker(*broker, "given stale metadata"),
            Fault::LimitApiVersion { broker, api, version } => {
                self.check_broker(*broker, "limited to an API version")?;
                self.check_version_limit(definition, *api, *version)
            }
            Fault::SchemaRegistry(_) if !self.has_schema_registry() => Err(cannot(
                definition,
                "the cluster has no Schema Registry; start it with the schema-registry option",
            )),
            Fault::SchemaRegistry(fault) => {
                fault.validate().map_or(Ok(()), |why| Err(cannot(definition, why)))
            }
        }
    }

    fn check_broker(&self, node: NodeId, action: &'static str) -> Result<(), FaultError> {
        self.check_node(node)?;
        let is_controller = self.settings.controllers.contains(&node);
        if is_controller { Err(FaultError::NotABroker(node, action)) } else { Ok(()) }
    }

    /// Registers a fault that has passed [`World::check_fault`], and arms or applies it.
    pub(super) fn arm(
        &mut self,
        id: FaultId,
        definition: &Fault,
        out: &mut Vec<Output>,
    ) -> Result<(), FaultError> {
        if self.unknown_name(definition).is_some() {
            self.faults.with_unknown_names.insert(id);
        }
        // A disk fault can still be invalid, so it registers itself.
        if !matches!(definition, Fault::Disk { .. }) {
            self.register_armed(id, definition.clone());
        }
        match definition {
            Fault::Request(fault) => {
                if matches!(fault.action, RequestAction::Corrupt { .. }) {
                    self.expect_corruption();
                }
                let mut rule = RequestRule::new(self.settings.seed, id, fault.on.clone(), fault.action);
                rule.errors_after_handling = fault.errors_after_handling;
                self.arm_rule(rule);
            }
            Fault::Node { node, fault } => {
                self.faults.inboxes = true;
                self.arm_node(id, *node, *fault, out);
            }
            Fault::Network(fault) => self.arm_network(id, fault.clone(), out),
            Fault::Disk { node, fault } => self.arm_disk(id, *node, fault.clone())?,
            Fault::Cluster(fault) => self.arm_cluster(id, fault.clone(), out),
            Fault::Breakpoint(breakpoint) => self.arm_breakpoint(id, breakpoint.clone(), out),
            Fault::TimeOutTransaction { transactional_id } => {
                let transactional_id = self.resolve_transactional_id(transactional_id)?;
                let coordinator = self.open_transaction(&transactional_id)?;
                self.time_out_transaction(id, coordinator, &transactional_id, out);
            }
            Fault::Redeliver { group, records } => {
                self.redeliver(id, definition, &self.resolve_group(group)?, *records, out)?;
            }
            Fault::InsertRecord { partition, key, value } => {
                self.insert_record(id, definition, partition, (key.as_ref(), value.as_ref()), out)?;
            }
            Fault::RestartAtNewAddress { node, address } => {
                self.restart_at_new_address(id, *node, address.clone(), out);
            }
            Fault::AddBroker { node, rack, address } => {
                self.add_broker(id, *node, rack.clone(), address.clone(), out);
            }
            Fault::SchemaRegistry(_) => drop(self.schema_registry.faults.insert(id, 0)),
            Fault::ReplaceDisk { broker } => self.replace_disk(id, *broker, out),
            &Fault::EndBrokerRole { broker, is_graceful } => {
                self.fire_once(id, broker, || definition.to_string());
                self.end_broker_role(broker, is_graceful, out);
            }
            Fault::DiskCapacity { node, bytes, directory } => {
                self.set_capacity(*node, Capacity::new(id, *bytes, directory.as_deref()), out);
            }
            Fault::SkipOffsets { partition, offset } => {
                self.faults.registry.disarm(id);
                self.fired(id, None, || format!("the next record of {partition} gets offset {offset}"));
                self.skip_offsets(partition, *offset, out);
            }
            Fault::Freeze => self.fired(id, None, || "nothing expires".to_owned()),
            Fault::FreezeReplica { broker, partition } => self.freeze_replica(id, *broker, partition),
            Fault::BrokersDown => self.take_brokers_down(id, out),
            Fault::NotEnoughReplicas { topic } => self.reject_writes(id, topic.clone()),
            Fault::ExpireCredentials => self.expire_credentials(id, out),
            Fault::RemoveLeader { partition } => self.remove_leader(id, definition, partition, out)?,
            Fault::StaleMetadata { broker } => self.withhold_metadata(id, *broker),
            &Fault::LimitApiVersion { broker, api, version } => {
                self.limit_version(VersionLimit { id, broker, api, version }, out);
            }
            Fault::LoseUnreplicatedRecords { on, .. }
            | Fault::RebalanceMidBatch { on, .. }
            | Fault::TimeOutNextTransaction { on, .. } => drop(self.faults.waiting.insert(id, on.nth)),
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
            let Some(definition) = self.faults.registry.get(id).cloned() else { continue };
            if !self.faults.id_syntax.allows(definition.awaited_ids().client_id, incoming.client_id.as_ref())
            {
                continue;
            }
            match &definition {
                Fault::LoseUnreplicatedRecords { partition, .. }
                    if self.can_lose_records(node, partition, &incoming.request)
                        && self.count_request(id) =>
                {
                    self.lose_unreplicated_records(id, node, partition, incoming, out);
                    return None;
                }
                Fault::RebalanceMidBatch { group, .. } => {
                    if let Some((group, member)) = self.advancing_member(node, group, &incoming.request)
                        && self.count_request(id)
                    {
                        self.evict_before_commit(id, node, &group, &member, out);
                    }
                }
                Fault::TimeOutNextTransaction { transactional_id: filter, .. } => {
                    if let Some(transactional_id) = self.committing_producer(node, filter, &incoming.request)
                        && self.count_request(id)
                    {
                        self.time_out_transaction(id, node, transactional_id, out);
                    }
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
fn cannot(definition: &Fault, reason: &str) -> FaultError {
    FaultError::Invalid(format!("cannot {definition}: {reason}"))
}
