//! The `strict` profile: production settings, and only the faults that Kafka promises to survive.
//!
//! Its plans are generated like those of the other profiles, and then restricted.

use klamm_common::config::REPAIR_KEYS;
use klamm_common::{NodeId, Rng};

use crate::cleanup_policy::CleanupPolicy;
use crate::fault_kind::FaultKind;
use crate::options::Options;
use crate::plan::Action;

/// The replication factor of every topic.
pub(crate) const REPLICAS: i16 = 3;
/// The `min.insync.replicas` of every topic.
pub(crate) const MIN_ISR: i32 = 2;

/// Applies production settings to the cluster and its clients, and repairs Kafka's known defects.
pub(crate) fn restrict_options(options: &mut Options) {
    let mut compaction = Rng::stream(options.seed, "sim compaction");
    options.cleanup_policies.clear();
    for topic in &mut options.topics {
        (topic.replicas, topic.min_isr, topic.unclean) = (REPLICAS, MIN_ISR, false);
        if compaction.chance(0.3) {
            let policy = CleanupPolicy { compact: true, ..CleanupPolicy::default() };
            options.cleanup_policies.insert(topic.name.clone(), policy);
        }
    }
    options.producers.iter_mut().for_each(|producer| producer.acks = -1);
    options.transactional.iter_mut().for_each(|producer| producer.v2 = true);
    let mut set = |key: &str, value: &str| options.config.insert(key.to_owned(), value.to_owned());
    set("min.insync.replicas", &MIN_ISR.to_string());
    set("transaction.state.log.min.isr", &MIN_ISR.to_string());
    set("log.cleaner.enable", "true");
    set("log.cleaner.backoff.ms", "2000");
    for repair in REPAIR_KEYS {
        set(repair.name, "true");
    }
}

/// Replaces a fault that Kafka does not promise to survive with one that it does.
///
/// The controller cannot tell a killed broker from one that lost data (KIP-966). If both happen to
/// different brokers, it may elect the one that lost data. In a run with power losses, one broker
/// therefore gets all unclean shutdowns. That includes graceful ones, which count as unclean if the
/// broker has not registered yet (`BrokerServer.shutdown`).
pub(crate) fn restrict_action(action: Action, options: &Options) -> Action {
    let is_broker = |node: NodeId| node.0 <= options.brokers;
    let victim = options
        .weights
        .contains_key(&FaultKind::Power)
        .then(|| NodeId(1 + Rng::stream(options.seed, "sim victim").below(options.brokers as u64) as i32));
    match (action, victim) {
        (Action::MinIsr { .. } | Action::DeleteRecords { .. }, _) => Action::Elect,
        (Action::PowerLoss(_), Some(victim)) => Action::PowerLoss(victim),
        (Action::Crash(node), Some(victim)) if is_broker(node) => Action::Crash(victim),
        (Action::Stop(_), Some(victim)) => Action::Stop(victim),
        (Action::Disk(_, is_full), Some(victim)) => Action::Disk(victim, is_full),
        (Action::Coordinator { transactions, partition, .. }, Some(_)) => {
            Action::Coordinator { transactions, partition, pause: true }
        }
        (action, _) => action,
    }
}
