//! Loads the JWKS of OAuth issuers (`sasl.oauthbearer.jwks.endpoint.url`) and passes them to the
//! world.
//!
//! A file is checked whenever a client starts to authenticate, as in Kafka. An HTTP endpoint is
//! refreshed periodically, and when a JWT has an unknown key id (`RefreshingHttpsJwks`).

mod location;

use std::fs::{self, Metadata};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use klamm_common::Timestamp;
use klamm_common::config::SignedJwtConfig;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_world::{Command, signing_keys};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::timeout;

use self::location::JwksLocation;
use crate::driver::Driver;

/// Maximum size of a JWKS, in bytes.
const MAX_JWKS_BYTES: usize = 1 << 20;
/// Timeout for fetching a JWKS.
const FETCH_TIMEOUT: Duration = Duration::from_secs(10);
/// Time that startup waits for the first fetch. After that, the cluster starts without the keys.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(2);
/// Time during which an unknown key id does not trigger another refresh.
const MISSING_KEY_TTL: Duration = Duration::from_secs(60);
/// The maximum number of unknown key ids that are remembered, and their maximum length.
const MISSING_KEY_LIMITS: (usize, usize) = (16, 1000);

/// The JWKS sources of all listeners.
#[derive(Debug, Default)]
pub(crate) struct JwksSources(Vec<JwksSource>);

#[derive(Debug)]
struct JwksSource {
    /// The URL as configured.
    url: StrBytes,
    address: JwksLocation,
    refresh: Duration,
    /// The initial and maximum retry backoff.
    backoff: (Duration, Duration),
    /// The file's metadata when it was last read.
    last_read: Mutex<Option<Metadata>>,
    /// Requests an immediate refresh.
    refresh_now: Notify,
    /// Unknown key ids, and when each may trigger a refresh again.
    missing: Mutex<SortedMap<StrBytes, Timestamp>>,
}

impl JwksSources {
    /// Adds the JWKS source of these validation rules.
    ///
    /// # Errors
    ///
    /// Returns an error if the URL is invalid or unsupported.
    pub(crate) fn add(&mut self, rules: &SignedJwtConfig) -> Result<(), String> {
        if self.0.iter().any(|known| *known.url == *rules.jwks_url) {
            return Ok(());
        }
        let millis = |millis: i64| Duration::from_millis(u64::try_from(millis).unwrap_or(0));
        let (first, max) = rules.retry_backoff_ms;
        self.0.push(JwksSource {
            url: StrBytes::from(rules.jwks_url.clone()),
            address: JwksLocation::parse(&rules.jwks_url)?,
            refresh: millis(rules.refresh_ms),
            // Use at least 10 ms, to avoid a busy loop.
            backoff: (millis(first.max(10)), millis(max.max(10))),
            last_read: Mutex::default(),
            refresh_now: Notify::new(),
            missing: Mutex::default(),
        });
        Ok(())
    }

    /// Requests a refresh because a JWT has an unknown key id.
    pub(crate) fn on_unknown_key(&self, (url, key): (StrBytes, StrBytes), now: Timestamp) {
        let Some(source) = self.0.iter().find(|source| source.url == url) else { return };
        let (max, max_len) = MISSING_KEY_LIMITS;
        if key.len() > max_len {
            return;
        }
        let mut missing = source.missing.lock();
        missing.retain(|_, until| *until > now);
        if missing.len() < max && missing.insert(key, now + MISSING_KEY_TTL).is_none() {
            source.refresh_now.notify_one();
        }
    }
}

/// Reloads the JWKS files that have changed.
///
/// # Errors
///
/// Returns an error if a file is unreadable or contains no keys. The previous keys remain in use.
pub(crate) fn read_files(driver: &Driver) -> Result<(), String> {
    let jwks_sources = driver.inspect("authorities", |state| state.jwks_sources.clone());
    let mut result = Ok(());
    for source in &jwks_sources.0 {
        let JwksLocation::File(path) = &source.address else { continue };
        match source.read_file(path) {
            Ok(Some(keys)) => source.publish(driver, keys),
            Ok(None) => {}
            Err(reason) => result = Err(reason),
        }
    }
    result
}

/// Starts a refresher for each HTTP source, which runs until the driver is dropped. Returns once
/// each first fetch has completed or timed out.
pub(crate) async fn start_refreshers(driver: &Arc<Driver>, spawn: impl Fn(JwksRefresher)) {
    let jwks_sources = driver.inspect("authorities", |state| state.jwks_sources.clone());
    for (index, source) in jwks_sources.0.iter().enumerate() {
        if matches!(source.address, JwksLocation::File(_)) {
            continue;
        }
        let attempted = Arc::new(Notify::new());
        spawn(JwksRefresher {
            driver: driver.clone(),
            jwks_sources: jwks_sources.clone(),
            index,
            attempted: attempted.clone(),
        });
        // A slow fetch continues in the background.
        let _ = timeout(STARTUP_TIMEOUT, attempted.notified()).await;
    }
}

/// The task that keeps one JWKS up to date.
pub(crate) struct JwksRefresher {
    driver: Arc<Driver>,
    jwks_sources: Arc<JwksSources>,
    /// The index of the source.
    index: usize,
    /// Notified after each attempt, successful or not.
    attempted: Arc<Notify>,
}

impl JwksRefresher {
    pub(crate) async fn run(self) {
        let Self { driver, jwks_sources, index, attempted } = self;
        let source = &jwks_sources.0[index];
        let (first, max) = source.backoff;
        let mut delay = first;
        let mut is_failing = false;
        loop {
            let response = match timeout(FETCH_TIMEOUT, source.address.fetch(MAX_JWKS_BYTES)).await {
                Ok(response) => response.and_then(validate_jwks),
                Err(_) => Err(format!("timed out after {} seconds", FETCH_TIMEOUT.as_secs())),
            };
            match response {
                Ok(keys) => {
                    source.publish(&driver, keys);
                    (delay, is_failing) = (first, false);
                    attempted.notify_one();
                    let due = driver.inspect("clock", |state| state.clock.now()) + source.refresh;
                    tokio::select! {
                        () = driver.sleep_until(due) => {}
                        () = source.refresh_now.notified() => {}
                    }
                }
                Err(reason) => {
                    if !std::mem::replace(&mut is_failing, true) {
                        tracing::warn!(
                            url = &*source.url,
                            reason,
                            "cannot fetch the JWKS, retrying; tokens signed with keys that have not \
                             been fetched yet are rejected"
                        );
                    }
                    attempted.notify_one();
                    // Sleep in real time, because the issuer does not follow the cluster's clock.
                    tokio::time::sleep(delay).await;
                    delay = (delay * 2).min(max.max(first));
                }
            }
        }
    }
}

impl JwksSource {
    /// Returns the JWKS if the file has changed since it was last read.
    fn read_file(&self, path: &PathBuf) -> Result<Option<String>, String> {
        let mut last_read = self.last_read.lock();
        let fail = |reason: String| format!("{}: {reason}", self.url);
        let now = fs::metadata(path).map_err(|error| fail(error.to_string()))?;
        let is_same = |last_read: &Metadata| {
            last_read.modified().ok() == now.modified().ok() && last_read.len() == now.len()
        };
        if last_read.as_ref().is_some_and(is_same) {
            return Ok(None);
        }
        if !now.is_file() {
            return Err(fail("not a regular file".to_owned()));
        }
        if now.len() > MAX_JWKS_BYTES as u64 {
            return Err(fail(format!("larger than {MAX_JWKS_BYTES} bytes")));
        }
        // Record the metadata first, so that an invalid file is reported only once.
        *last_read = Some(now);
        let text = fs::read_to_string(path).map_err(|error| fail(error.to_string()))?;
        validate_jwks(text).map(Some).map_err(fail)
    }

    /// Passes the keys to the world.
    fn publish(&self, driver: &Driver, keys: String) {
        let (url, keys) = (self.url.clone(), StrBytes::from(keys));
        driver.with("keys", |state| {
            // Do both under the lock. Otherwise a client that authenticates in between would
            // trigger a refresh for a key that has just arrived.
            self.missing.lock().clear();
            state.command(Command::SetKeys { url, keys });
        });
    }
}

/// Checks that `text` is a JWKS with at least one signing key.
fn validate_jwks(text: String) -> Result<String, String> {
    match signing_keys(&text) {
        Some(1..) => Ok(text),
        Some(0) => Err("the JWKS contains no signing key".to_owned()),
        None => Err("not a valid JSON Web Key Set".to_owned()),
    }
}
