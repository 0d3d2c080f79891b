//! Controller unregistration and re-registration (KIP-919, KIP-1312).

use std::time::Duration;

use klamm_common::{NodeId, TraceKind};
use klamm_wire::messages::{ResponseKind, UnregisterControllerRequest};
use klamm_wire::{ApiKey, ErrorCode, KafkaVersion};
use klamm_world::fault::ClusterFault;
use klamm_world::{Command, WorldSettings};

use crate::quorum::{CONTROLLERS, Cluster, settings};
use crate::voters::{Outcome, outcome, success};

impl Cluster {
    fn unregister(&mut self, node: NodeId) -> Outcome {
        let request = UnregisterControllerRequest::default().with_controller_id(node.0);
        match self.call(ApiKey::UnregisterController, 0, request) {
            ResponseKind::UnregisterController(response) => {
                outcome(response.error_code, response.error_message.as_deref())
            }
            other => panic!("{other:?}"),
        }
    }

    /// Returns the controllers that have a registration in the metadata log.
    fn registered(&self) -> Vec<NodeId> {
        let metadata = self.world.metadata().expect("no controller is running");
        metadata.controllers.iter().map(|(id, _)| id).collect()
    }

    fn followers(&self) -> [NodeId; 2] {
        let active = self.active();
        let mut others = CONTROLLERS.into_iter().filter(|node| *node != active);
        [others.next().unwrap(), others.next().unwrap()]
    }
}

fn unknown(node: i32) -> Outcome {
    (ErrorCode::ControllerIdNotRegistered, format!("Controller ID {node} is not currently registered."))
}

#[test]
fn stopped_controller_stays_unregistered_until_restart() {
    for seed in crate::seeds(0..10) {
        let mut cluster = Cluster::ready(settings(seed, 1));
        assert!(
            cluster.registered().is_empty(),
            "the log has no registrations while all controllers are registered"
        );
        let [gone, other] = cluster.followers();
        cluster.command(Command::Crash(gone));
        assert_eq!(cluster.unregister(gone), success(), "{}", cluster.trace_text());
        cluster.run_for(Duration::from_secs(5));
        let mut left = vec![cluster.active(), other];
        left.sort_unstable();
        assert_eq!(cluster.registered(), left, "{}", cluster.trace_text());
        assert_eq!(cluster.unregister(gone), unknown(gone.0));
        cluster.command(Command::Start(gone));
        cluster.run_for(Duration::from_secs(5));
        assert_eq!(cluster.registered(), CONTROLLERS, "{}", cluster.trace_text());
        // Every process has now registered its own incarnation id, and none keeps registering
        // again.
        let registered = &cluster.world.metadata().unwrap().controllers;
        assert!(registered.iter().all(|(_, registration)| !registration.incarnation_id.is_nil()));
        let before = cluster.world.quorum()[&gone].log_end;
        cluster.run_for(Duration::from_secs(60));
        assert_eq!(cluster.world.quorum()[&gone].log_end, before);
    }
}

#[test]
fn running_controller_registers_again() {
    let mut cluster = Cluster::ready(settings(4, 1));
    let [follower, _] = cluster.followers();
    assert_eq!(cluster.unregister(follower), success());
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.registered(), CONTROLLERS, "{}", cluster.trace_text());
    let is_unregistration = |kind: &TraceKind| matches!(kind, TraceKind::ControllerUnregistered { controller } if *controller == follower);
    assert_eq!(cluster.unregister(follower), success());
    assert!(
        cluster.world.trace().events().any(|event| is_unregistration(&event.kind)),
        "{}",
        cluster.trace_text()
    );
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.registered(), CONTROLLERS, "{}", cluster.trace_text());
    // The active controller can be unregistered only once another one leads.
    let old = cluster.active();
    let (code, message) = cluster.unregister(old);
    assert_eq!(code, ErrorCode::InvalidRequest);
    assert_eq!(message, "Controller cannot unregister itself while it is active.");
    cluster.command(Command::Crash(old));
    cluster.wait_for(20, "another leader", |world| world.active_controller().is_some());
    assert_eq!(cluster.unregister(old), success(), "{}", cluster.trace_text());
    assert!(!cluster.registered().contains(&old));
}

#[test]
fn added_controller_can_be_unregistered() {
    let mut cluster = Cluster::ready(settings(5, 1));
    let new = NodeId(103);
    assert_eq!(cluster.unregister(new), unknown(103));
    assert_eq!(cluster.unregister(NodeId(-1)), unknown(-1));
    let now = cluster.world.now();
    cluster.world.inject(now, ClusterFault::AddController { node: new }, &mut Vec::new()).unwrap();
    cluster.wait_for(10, "the new controller", |world| world.is_ready());
    cluster.command(Command::Crash(new));
    assert_eq!(cluster.unregister(new), success());
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.registered(), CONTROLLERS);
}

#[test]
fn unregistration_is_rejected_on_older_metadata_version() {
    let older = WorldSettings { kafka_version: KafkaVersion::V4_3, ..settings(6, 1) };
    let mut cluster = Cluster::ready(older);
    let [follower, _] = cluster.followers();
    let (code, message) = cluster.unregister(follower);
    assert_eq!(code, ErrorCode::UnsupportedVersion);
    assert_eq!(message, "The current MetadataVersion is too old to support controller unregistration.");
}
