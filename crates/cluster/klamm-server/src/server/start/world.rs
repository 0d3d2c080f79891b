//! Creates the world of a starting server, with its recorders and its driver.

use std::sync::Arc;

use klamm_sorted::SortedMap;
use klamm_world::recording::mask_settings;
use klamm_world::{CombinedNodes, World, WorldSettings};

use super::config::ResolvedConfig;
use super::listeners::BoundPorts;
use super::security::Security;
use super::storage::Storage;
use crate::clock::Clock;
use crate::config::resolve_settings::broker_specs;
use crate::config::settings::{ServerSettings, StartError};
use crate::driver::Driver;
use crate::fast::Waits;
#[cfg(feature = "oauth")]
use crate::jwks;
use crate::recording::mirror::InputPublisher;
use crate::recording::recorder::{FileRecorder, MemoryRecorder, NoRecording};
use crate::runtime::Threads;

/// Returns the world's settings, except for `wall_epoch`, which [`create`] sets when it starts the
/// clock.
pub(super) fn settings(
    settings: &ServerSettings,
    config: &ResolvedConfig,
    ports: &BoundPorts,
    storage: &Storage,
    security: &Security,
    seed: u64,
) -> WorldSettings {
    WorldSettings {
        seed,
        cluster_id: Some(storage.cluster_id.clone()),
        brokers: broker_specs(settings, &ports.endpoints),
        controllers: config.controllers.clone(),
        combined: CombinedNodes::new(&settings.combined, &config.controllers),
        listeners: ports.listeners_config(&settings.listener_name),
        own_certificates: security.certificates.is_some(),
        controller_addresses: ports.controller_addresses(),
        config: config.properties.clone(),
        kafka_version: config.kafka_version,
        legacy_behaviors: config.legacy,
        link: settings.link,
        load_times: if settings.expire_by_timestamp { SortedMap::new() } else { storage.load_times.clone() },
        trace_capacity: settings.trace_capacity,
        deferred_flush: settings.data_dir.is_some(),
        ..WorldSettings::default()
    }
}

/// Creates the world, and returns its driver. The driver takes the disks of `storage`, the mirror
/// of `settings` and the JWKS sources of `config`.
pub(super) fn create(
    settings: &mut ServerSettings,
    mut world_settings: WorldSettings,
    config: &mut ResolvedConfig,
    storage: &mut Storage,
    threads: Threads,
) -> Result<Arc<Driver>, StartError> {
    let (clock, wall_epoch) = Clock::start_with_wall_epoch();
    world_settings.wall_epoch = settings.wall_epoch.unwrap_or(wall_epoch);
    let recorded_settings = mask_settings(&world_settings);
    let recorder = match &settings.record {
        Some(path) => Some(
            FileRecorder::create(path, &recorded_settings)
                .map_err(|source| StartError::Record { path: path.clone(), source })?,
        ),
        None => None,
    };
    let memory_recorder = if !settings.keep_recording {
        Err(NoRecording::Off)
    } else if storage.starts_empty {
        MemoryRecorder::new(&recorded_settings)
    } else {
        Err(NoRecording::OldData)
    };
    let publisher = match settings.mirror.take() {
        Some(mirror) => Some(
            InputPublisher::new(mirror, &recorded_settings)
                .map_err(|error| StartError::Settings(format!("the mirror disconnected: {error}")))?,
        ),
        None => None,
    };

    let mut world = World::new(world_settings, std::mem::take(&mut storage.disks));
    world.resume_from(storage.metadata_end);
    if recorder.is_some() || memory_recorder.is_ok() {
        world.digest_trace(|_| true);
    }
    let driver = Arc::new(Driver::new(world, threads));
    driver.with("settings", |state| {
        state.recorder = recorder;
        state.memory_recorder = memory_recorder;
        state.publisher = publisher;
        state.waits = Waits::new(config.mode);
        state.disk_errors = storage.disk_errors.clone();
        state.clock = if settings.paused { Clock::paused() } else { clock };
    });
    #[cfg(feature = "oauth")]
    {
        let sources = Arc::new(std::mem::take(&mut config.jwks_sources));
        driver.with("authorities", |state| state.jwks_sources = sources);
        jwks::read_files(&driver).map_err(StartError::Settings)?;
    }
    Ok(driver)
}
