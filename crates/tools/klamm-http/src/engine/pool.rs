//! The running engines, and the limits on their number and lifetime.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::{Duration, Instant};

use hyper::StatusCode;
use klamm_sorted::SortedMap;
use parking_lot::Mutex;

use super::process::{EngineCommand, EngineProcess};
use crate::error::ApiError;

/// The maximum number of engines.
const MAX_ENGINES: usize = 8;
/// The idle time after which an engine is stopped. A tab that crashes cannot close its engine.
const IDLE_TIMEOUT: Duration = Duration::from_mins(5);
/// The idle time after which an engine may be stopped to make room for a new one.
const EVICTION_IDLE_TIME: Duration = Duration::from_secs(10);

/// The engines of all tabs. A tab can rebuild its engine's state, so stopping an idle one costs
/// only time.
pub(crate) struct EnginePool {
    command: EngineCommand,
    engines: Mutex<SortedMap<String, Engine>>,
}

/// An engine in the pool. Dropping it kills its process.
struct Engine {
    process: Arc<EngineProcess>,
    /// `None` during a request.
    idle_since: Option<Instant>,
}

impl Engine {
    fn idle_time(&self, now: Instant) -> Duration {
        self.idle_since.map_or(Duration::ZERO, |since| now.saturating_duration_since(since))
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        if let Err(error) = self.process.kill() {
            tracing::warn!(%error, "cannot stop an engine of the web UI");
        }
    }
}

impl EnginePool {
    pub(crate) fn new(command: EngineCommand) -> Self {
        Self { command, engines: Mutex::default() }
    }

    /// Starts an engine and returns its id.
    pub(super) fn start(&self, now: Instant) -> Result<String, ApiError> {
        let mut engines = self.engines.lock();
        if engines.len() >= MAX_ENGINES {
            let longest_idle = engines.iter().max_by_key(|(_, engine)| engine.idle_time(now));
            let evictable = longest_idle.filter(|(_, engine)| engine.idle_time(now) >= EVICTION_IDLE_TIME);
            let Some(id) = evictable.map(|(id, _)| id.clone()) else {
                let message = format!(
                    "{MAX_ENGINES} other tabs are running clusters, which is the limit; close one of them, \
                     and reload this tab"
                );
                return Err(ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "TOO_MANY_ENGINES", message));
            };
            engines.remove(&id);
        }
        let process = EngineProcess::spawn(&self.command).map_err(|error| {
            let message = format!("cannot start the engine's process: {error}; restart klamm");
            ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "ENGINE_FAILED", message)
        })?;
        // With a random id, a tab of an earlier klamm process does not reach another tab's engine.
        let id = format!("{:016x}", RandomState::new().hash_one(()));
        engines.insert(id.clone(), Engine { process: Arc::new(process), idle_since: Some(now) });
        Ok(id)
    }

    /// Reserves an engine for one request.
    pub(super) fn reserve<'a>(&'a self, id: &'a str) -> Result<Reservation<'a>, ApiError> {
        let mut engines = self.engines.lock();
        let Some(engine) = engines.get_mut(id) else {
            return Err(ApiError::not_found("UNKNOWN_ENGINE", "the engine has stopped; start a new one"));
        };
        if engine.idle_since.take().is_none() {
            let message = "the engine is handling another request; wait for its response";
            return Err(ApiError::conflict("ENGINE_BUSY", message));
        }
        Ok(Reservation { pool: self, id, process: engine.process.clone(), is_released: false })
    }

    /// Stops an engine, if it is running.
    pub(super) fn stop(&self, id: &str) {
        self.engines.lock().remove(id);
    }

    /// Stops the engines that have reached the idle timeout. Never completes.
    pub(crate) async fn expire(&self) {
        loop {
            tokio::time::sleep(IDLE_TIMEOUT / 10).await;
            self.stop_idle(Instant::now());
        }
    }

    fn stop_idle(&self, now: Instant) {
        self.engines.lock().retain(|_, engine| engine.idle_time(now) < IDLE_TIMEOUT);
    }
}

/// The exclusive use of an engine. Dropping it without [`Reservation::release`] stops the engine,
/// which is how a timeout or a disconnect ends a run.
pub(super) struct Reservation<'a> {
    pool: &'a EnginePool,
    id: &'a str,
    pub(super) process: Arc<EngineProcess>,
    is_released: bool,
}

impl Reservation<'_> {
    /// Makes the engine available for the next request.
    pub(super) fn release(mut self) {
        self.is_released = true;
        if let Some(engine) = self.pool.engines.lock().get_mut(self.id) {
            engine.idle_since = Some(Instant::now());
        }
    }
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        if !self.is_released {
            self.pool.stop(self.id);
        }
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    fn pool() -> EnginePool {
        EnginePool::new(EngineCommand::new("cat", &[]))
    }

    fn is_running(pool: &EnginePool, id: &str) -> bool {
        pool.engines.lock().contains_key(id)
    }

    #[test]
    fn idle_engine_expires_but_a_busy_one_does_not() {
        let (pool, now) = (pool(), Instant::now());
        let (idle, busy) = (pool.start(now).unwrap(), pool.start(now).unwrap());
        let process = pool.engines.lock()[&idle].process.clone();
        let _reservation = pool.reserve(&busy).unwrap();
        assert_eq!(pool.reserve(&busy).err().unwrap().error, "ENGINE_BUSY");

        pool.stop_idle(now + IDLE_TIMEOUT / 2);
        assert_eq!(process.request(b"[\n]".to_vec()).unwrap(), b"[ ]\n");
        pool.stop_idle(now + IDLE_TIMEOUT);
        assert_eq!(process.request(b"[]".to_vec()), None);
        assert_eq!(pool.reserve(&idle).err().unwrap().error, "UNKNOWN_ENGINE");
        assert!(is_running(&pool, &busy));
    }

    #[test]
    fn full_pool_replaces_only_an_engine_that_has_been_idle_for_a_while() {
        let (pool, now) = (pool(), Instant::now());
        let (busy, oldest) = (pool.start(now).unwrap(), pool.start(now).unwrap());
        let _reservation = pool.reserve(&busy).unwrap();
        let later = now + Duration::from_secs(1);
        let others: Vec<_> = (2..MAX_ENGINES).map(|_| pool.start(later).unwrap()).collect();
        assert_eq!(pool.start(later).unwrap_err().error, "TOO_MANY_ENGINES");

        pool.start(later + EVICTION_IDLE_TIME).unwrap();
        assert!(!is_running(&pool, &oldest));
        assert!(is_running(&pool, &busy) && others.iter().all(|id| is_running(&pool, id)));
    }
}
