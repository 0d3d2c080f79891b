//! Explains why some brokers lead more partitions than others.

use klamm_common::trace::phrases::{count, seconds};
use klamm_common::{NodeId, TopicIdPartition, TopicPartition, is_internal_topic};
use klamm_sorted::SortedMap;

use super::{Explainer, Fact, as_ms};
use crate::summary::describe_leaders;

/// The partitions of one broker, without those of internal topics.
#[derive(Debug, Default)]
struct Share {
    led: usize,
    preferred: usize,
    replicas: usize,
    /// The partitions that prefer this broker, but have another leader or none.
    displaced: Vec<Displaced>,
}

#[derive(Debug)]
struct Displaced {
    name: TopicPartition,
    key: TopicIdPartition,
    is_in_sync: bool,
}

impl Explainer<'_> {
    pub(super) fn balance(&mut self) -> Option<()> {
        let (shares, total) = self.shares()?;
        self.add(describe_leaders(total, shares.iter().map(|(id, share)| (*id, share.led))));
        let mut returning = Vec::new();
        for (id, share) in &shares {
            if share.displaced.is_empty() {
                continue;
            }
            self.add(format!(
                "Broker {id} is the preferred leader of {} that it does not lead.",
                count(share.displaced.len(), "partition")
            ));
            match share.displaced.iter().find(|partition| !partition.is_in_sync) {
                Some(lagging) => {
                    self.add(format!("It can lead a partition only after it has joined the ISR, and it is not in the ISR of {}.", lagging.name));
                    match self.serving_leader(&lagging.name) {
                        Some(leader) => self.explain_fetch_failure(&lagging.name, *id, leader),
                        None => self.explain_replica(&lagging.name, *id),
                    }
                }
                None => self.explain_broker(*id),
            }
            returning.extend(share.displaced.iter());
        }
        if returning.is_empty() {
            self.add("Every partition is led by its preferred leader, which is the first of its replicas.");
        } else {
            self.explain_rebalance(&returning);
        }
        self.explain_assignment(&shares);
        Some(())
    }

    /// Returns each broker's share, and the number of partitions.
    fn shares(&self) -> Option<(SortedMap<NodeId, Share>, usize)> {
        let image = self.world.last_known_metadata()?;
        let mut shares: SortedMap<NodeId, Share> =
            image.cluster.brokers().map(|broker| (broker.id, Share::default())).collect();
        let mut total = 0;
        for topic in image.topics.iter().filter(|topic| !is_internal_topic(&topic.name)) {
            for (index, partition) in topic.iter() {
                total += 1;
                for id in &partition.replicas {
                    let share = shares.entry(*id).or_default();
                    share.replicas += 1;
                    share.led += usize::from(partition.leader == *id);
                }
                let preferred = partition.preferred_replica();
                let share = shares.entry(preferred).or_default();
                share.preferred += 1;
                if partition.leader != preferred {
                    share.displaced.push(Displaced {
                        name: TopicPartition::new(topic.name.clone(), index),
                        key: TopicIdPartition { topic_id: topic.id, partition: index },
                        is_in_sync: partition.isr.contains(&preferred),
                    });
                }
            }
        }
        Some((shares, total))
    }

    /// Explains when the controller returns partitions to their preferred leaders.
    fn explain_rebalance(&mut self, displaced: &[&Displaced]) -> Option<()> {
        let Some(active) = self.working_controller() else {
            self.add("Only the controller can move a leadership.");
            self.explain_quorum();
            return None;
        };
        if self.explain_freeze("The controller does not balance leaders") {
            return None;
        }
        let controller = self.world.controller(active)?;
        let Some(next) = controller.next_leader_rebalance() else {
            self.add_fact(Fact::Permanent, "auto.leader.rebalance.enable is false, so leaders move back only after a preferred election is requested.");
            return None;
        };
        let after = self.world.time_until(active, next);
        let moved = controller.rebalanced_partitions();
        let movable = displaced.iter().filter(|partition| moved.contains(&partition.key));
        let partitions = Vec::from_iter(movable.map(|partition| partition.name.to_string()));
        let check = format!(
            "The controller's next check for preferred leaders is in {} (leader.imbalance.check.interval.seconds)",
            seconds(after)
        );
        if partitions.is_empty() {
            self.add(format!("{check}."));
        } else {
            let sentence = format!(
                "{check}. With the current ISRs, it can move {} back.",
                count(partitions.len(), "partition")
            );
            self.add_fact(Fact::PreferredElection { partitions, in_ms: as_ms(after) }, sentence);
        }
        Some(())
    }

    /// Explains an imbalance that no election can remove.
    fn explain_assignment(&mut self, shares: &SortedMap<NodeId, Share>) -> Option<()> {
        let (most_id, most) = shares.iter().rev().max_by_key(|(_, share)| share.preferred)?;
        let (least_id, least) = shares.iter().min_by_key(|(_, share)| share.preferred)?;
        if most.preferred > least.preferred + 1 {
            let remedy = if least.replicas == 0 {
                format!("moves replicas to broker {least_id}, which has none")
            } else {
                "reorders the replicas".to_owned()
            };
            self.add_fact(Fact::Permanent, format!(
                "The assignment itself is uneven: broker {most_id} is the first replica of {}, and broker {least_id} of {}. No election changes that; it takes a reassignment that {remedy}.",
                count(most.preferred, "partition"),
                least.preferred
            ));
        }
        Some(())
    }
}
