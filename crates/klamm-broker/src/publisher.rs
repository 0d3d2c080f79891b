//! Applies metadata changes to the broker (`BrokerMetadataPublisher`): configuration first, then
//! replicas.

use klamm_coordinator::CoordinatorEvent;
use klamm_metadata::{ConfigResourceKind, MetadataDelta};
use klamm_node::{Ctx, TopicPartition};
use klamm_wire::StrBytes;

use crate::parts::Parts;

impl Parts {
    /// Applies the metadata changes loaded since the last call.
    pub(crate) fn publish_metadata(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(delta) = self.base.control.metadata.publish() {
            self.apply_configs(ctx, &delta);
            self.replication.apply_topics(&mut self.base, ctx, &delta);
            self.base.control.forget_created_topics(&delta);
        }
        self.base.control.on_metadata_progress(&self.base.config, &self.base.storage.dirs, ctx);
    }

    /// Applies dynamic configuration changes (`DynamicConfigPublisher`).
    fn apply_configs(&mut self, ctx: &mut Ctx<'_>, delta: &MetadataDelta) {
        let mut broker_changed = false;
        let mut topics: Vec<StrBytes> = Vec::new();
        let me = self.base.config.settings.node.to_string();
        for resource in delta.configs.keys() {
            match resource.kind {
                ConfigResourceKind::Broker if resource.name.is_empty() || *resource.name == *me => {
                    broker_changed = true;
                }
                ConfigResourceKind::Topic => topics.push(resource.name.clone()),
                _ => {}
            }
        }
        if delta.configs.keys().any(|resource| resource.kind == ConfigResourceKind::ClientMetrics) {
            self.telemetry.follow(&self.base.image().configs);
        }
        if broker_changed {
            return self.apply_broker_config(ctx);
        }
        let Self { base, replication, .. } = self;
        for topic in topics {
            replication.replicas.forget_config(Some(&topic));
            let partitions = base.metadata().partition_count(&topic).unwrap_or(0);
            for partition in 0..partitions {
                let name = TopicPartition { topic: topic.clone(), partition };
                if let Some(slot) = replication.replicas.slot_by_name(&name) {
                    replication.refresh_log_config(base, slot);
                }
            }
        }
    }

    /// Propagates a change in the broker's own configuration to every component that caches part of
    /// it.
    fn apply_broker_config(&mut self, ctx: &mut Ctx<'_>) {
        let Self { base, replication, .. } = self;
        base.config.apply(&base.control.metadata.image().configs);
        base.quotas.replication.follow(&base.config);
        replication.coordinator_events.push_back(CoordinatorEvent::Configured);
        if base.storage.dirs.cordon(&base.config.cordoned_log_dirs()) {
            base.control.tell_of_cordons(&base.config, &base.storage.dirs, ctx);
        }
        replication.replicas.set_log_limits(base.config.log_limits());
        // Topic configurations inherit their defaults from the broker's.
        replication.replicas.forget_config(None);
        for slot in replication.replicas.slots() {
            replication.refresh_log_config(base, slot);
        }
    }
}
