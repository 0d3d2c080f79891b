//! Applies metadata changes to the broker (`BrokerMetadataPublisher`): configuration first, then
//! replicas.

use klamm_common::{Ctx, TopicPartition};
use klamm_coordinator::CoordinatorEvent;
use klamm_metadata::{ConfigResourceKind, MetadataDelta};
use klamm_wire::StrBytes;

use crate::components::BrokerComponents;

impl BrokerComponents {
    /// Applies the metadata changes loaded since the last call.
    pub(crate) fn publish_metadata(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(delta) = self.services.controller_link.metadata.publish() {
            self.apply_configs(ctx, &delta);
            self.replica_manager.apply_delta(&mut self.services, ctx, &delta);
            self.services.controller_link.forget_created_topics(&delta);
        }
        self.services.controller_link.on_metadata_progress(
            &self.services.config,
            &self.services.storage.dirs,
            ctx,
        );
    }

    /// Applies dynamic configuration changes (`DynamicConfigPublisher`).
    fn apply_configs(&mut self, ctx: &mut Ctx<'_>, delta: &MetadataDelta) {
        let mut broker_changed = false;
        let mut topics: Vec<StrBytes> = Vec::new();
        let me = self.services.config.settings.node.to_string();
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
            self.telemetry.update_subscriptions(&self.services.image().configs);
        }
        if broker_changed {
            return self.apply_broker_config(ctx);
        }
        let Self { services, replica_manager, .. } = self;
        for topic in topics {
            replica_manager.replicas.invalidate_config(Some(&topic));
            let partitions = services.metadata().partition_count(&topic).unwrap_or(0);
            for partition in 0..partitions {
                let name = TopicPartition { topic: topic.clone(), partition };
                if let Some(slot) = replica_manager.replicas.slot_by_name(&name) {
                    replica_manager.refresh_log_config(services, slot);
                }
            }
        }
    }

    /// Propagates a change in the broker's own configuration to every component that caches part of
    /// it.
    fn apply_broker_config(&mut self, ctx: &mut Ctx<'_>) {
        let Self { services, replica_manager, .. } = self;
        services.config.apply(&services.controller_link.metadata.image().configs);
        services.quotas.replication.update_limits(&services.config);
        replica_manager.coordinator_events.push_back(CoordinatorEvent::ConfigChanged);
        if services.storage.dirs.cordon(&services.config.cordoned_log_dirs()) {
            services.controller_link.propagate_cordoned_dirs(&services.config, &services.storage.dirs, ctx);
        }
        replica_manager.replicas.set_log_limits(services.config.log_limits());
        // Topic configurations inherit their defaults from the broker's.
        replica_manager.replicas.invalidate_config(None);
        for slot in replica_manager.replicas.slots() {
            replica_manager.refresh_log_config(services, slot);
        }
    }
}
