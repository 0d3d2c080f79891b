//! Log directory failure handling: the directory's replicas go offline, the others stay online, and
//! the controller is notified (`ReplicaManager.handleLogDirFailure`, KIP-112, KIP-858).

use klamm_common::Ctx;
use klamm_log::LogError;

use super::ReplicaManager;
use super::rejections::MissingReplica;
use crate::services::BrokerServices;
use crate::storage::log_dirs::{Dir, trace_offline};

impl ReplicaManager {
    /// Takes a directory offline after a failed read or write. It is not accessed again until the
    /// broker restarts.
    pub(crate) fn on_directory_failure(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        dir: Dir,
        error: &str,
    ) {
        let Some(path) = services.storage.dirs.fail(dir) else { return };
        trace_offline(ctx, &path, error);
        for slot in self.replicas.slots() {
            let moving = self.replicas.get(slot).and_then(|p| Some((p.dir, p.future.as_ref()?.dir)));
            if moving.is_some_and(|(from, to)| from == dir || to == dir) {
                self.drop_future(services, ctx, slot, false);
            }
            if self.replicas.get(slot).is_some_and(|partition| partition.dir == dir)
                && let Some(partition) = self.evict_partition(services, ctx, slot, MissingReplica::Offline)
            {
                self.replicas.offline.insert(partition.name, Some(partition.topic_id));
            }
        }
        services.storage.unclaimed_futures.retain(|_, (at, _)| *at != dir);
        let lost = services.storage.unclaimed.take_if(|_, (at, _)| *at == dir);
        self.replicas.offline.extend(lost.map(|(name, (_, log))| (name, log.topic_id)));
        if services.storage.dirs.online().is_empty() || dir == Dir::METADATA {
            services.controller_link.lifecycle.halt(ctx);
        } else {
            services.controller_link.propagate_directory_failure(
                &services.config,
                &services.storage.dirs,
                ctx,
                dir,
            );
        }
    }

    /// Takes the directory of a log offline after the log failed to read or write.
    pub(crate) fn on_log_failure(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        dir: Dir,
        error: &LogError,
    ) {
        self.on_directory_failure(services, ctx, dir, &error.to_string());
    }
}
