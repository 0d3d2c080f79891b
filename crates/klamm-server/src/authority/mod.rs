//! Loads the JWKS of OAuth issuers (`sasl.oauthbearer.jwks.endpoint.url`) and passes them to the
//! world.
//!
//! A file is checked whenever a client starts to authenticate, as in Kafka. An HTTP endpoint is
//! refreshed periodically, and when a JWT has an unknown key id (`RefreshingHttpsJwks`).

mod address;
mod http;

use std::fs::{self, Metadata};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use klamm_node::Timestamp;
use klamm_node::config::SignedJwtConfig;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_world::{Command, signing_keys};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::timeout;

use self::address::Address;
use crate::driver::Driver;

/// Maximum size of a JWKS, in bytes.
const LARGEST: usize = 1 << 20;
/// Timeout for fetching a JWKS.
const PATIENCE: Duration = Duration::from_secs(10);
/// Time that startup waits for the first fetch. After that, the cluster starts without the keys.
const PATIENCE_AT_START: Duration = Duration::from_secs(2);
/// Time during which an unknown key id does not trigger another refresh.
const MISSING: Duration = Duration::from_secs(60);
/// The maximum number of unknown key ids that are remembered, and their maximum length.
const MOST_MISSING: (usize, usize) = (16, 1000);

/// The JWKS sources of all listeners.
#[derive(Debug, Default)]
pub(crate) struct Authorities(Vec<Authority>);

#[derive(Debug)]
struct Authority {
    /// The URL as configured.
    url: StrBytes,
    at: Address,
    refresh: Duration,
    /// The initial and maximum retry backoff.
    backoff: (Duration, Duration),
    /// The file's metadata when it was last read.
    seen: Mutex<Option<Metadata>>,
    /// Requests an immediate refresh.
    wanted: Notify,
    /// Unknown key ids, and when each may trigger a refresh again.
    missing: Mutex<SortedMap<StrBytes, Timestamp>>,
}

impl Authorities {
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
        let (first, most) = rules.retry_backoff_ms;
        self.0.push(Authority {
            url: StrBytes::from(rules.jwks_url.clone()),
            at: Address::parse(&rules.jwks_url)?,
            refresh: millis(rules.refresh_ms),
            // Use at least 10 ms, to avoid a busy loop.
            backoff: (millis(first.max(10)), millis(most.max(10))),
            seen: Mutex::default(),
            wanted: Notify::new(),
            missing: Mutex::default(),
        });
        Ok(())
    }

    /// Requests a refresh because a JWT has an unknown key id.
    pub(crate) fn miss(&self, (url, key): (StrBytes, StrBytes), now: Timestamp) {
        let Some(authority) = self.0.iter().find(|authority| authority.url == url) else { return };
        let (most, longest) = MOST_MISSING;
        if key.len() > longest {
            return;
        }
        let mut missing = authority.missing.lock();
        missing.retain(|_, until| *until > now);
        if missing.len() < most && missing.insert(key, now + MISSING).is_none() {
            authority.wanted.notify_one();
        }
    }
}

/// Reloads the JWKS files that have changed.
///
/// # Errors
///
/// Returns an error if a file is unreadable or contains no keys. The previous keys remain in use.
pub(crate) fn read_files(driver: &Driver) -> Result<(), String> {
    let authorities = driver.look("authorities", |state| state.authorities.clone());
    let mut result = Ok(());
    for authority in &authorities.0 {
        let Address::File(path) = &authority.at else { continue };
        match authority.read_file(path) {
            Ok(Some(keys)) => authority.tell(driver, keys),
            Ok(None) => {}
            Err(why) => result = Err(why),
        }
    }
    result
}

/// Starts a refresher for each HTTP source, which runs until the driver is dropped. Returns once
/// each first fetch has completed or timed out.
pub(crate) async fn ask(driver: &Arc<Driver>, spawn: impl Fn(KeepAsking)) {
    let authorities = driver.look("authorities", |state| state.authorities.clone());
    for (at, authority) in authorities.0.iter().enumerate() {
        if matches!(authority.at, Address::File(_)) {
            continue;
        }
        let asked = Arc::new(Notify::new());
        spawn(KeepAsking {
            driver: driver.clone(),
            authorities: authorities.clone(),
            at,
            asked: asked.clone(),
        });
        // A slow fetch continues in the background.
        let _ = timeout(PATIENCE_AT_START, asked.notified()).await;
    }
}

/// The task that keeps one JWKS up to date.
pub(crate) struct KeepAsking {
    driver: Arc<Driver>,
    authorities: Arc<Authorities>,
    /// The index of the source.
    at: usize,
    /// Notified after each attempt, successful or not.
    asked: Arc<Notify>,
}

impl KeepAsking {
    pub(crate) async fn run(self) {
        let Self { driver, authorities, at, asked } = self;
        let authority = &authorities.0[at];
        let (first, most) = authority.backoff;
        let mut rest = first;
        let mut is_known_to_fail = false;
        loop {
            let answer = match timeout(PATIENCE, authority.at.ask(LARGEST)).await {
                Ok(answer) => answer.and_then(key_set),
                Err(_) => Err(format!("timed out after {} seconds", PATIENCE.as_secs())),
            };
            match answer {
                Ok(keys) => {
                    authority.tell(&driver, keys);
                    (rest, is_known_to_fail) = (first, false);
                    asked.notify_one();
                    let due = driver.look("clock", |state| state.clock.now()) + authority.refresh;
                    tokio::select! {
                        () = driver.reach(due) => {}
                        () = authority.wanted.notified() => {}
                    }
                }
                Err(why) => {
                    if !std::mem::replace(&mut is_known_to_fail, true) {
                        tracing::warn!(
                            url = &*authority.url,
                            why,
                            "cannot fetch the JWKS, retrying; tokens signed with keys that have not \
                             been fetched yet are rejected"
                        );
                    }
                    asked.notify_one();
                    // Sleep in real time, because the issuer does not follow the cluster's clock.
                    tokio::time::sleep(rest).await;
                    rest = (rest * 2).min(most.max(first));
                }
            }
        }
    }
}

impl Authority {
    /// Returns the JWKS if the file has changed since it was last read.
    fn read_file(&self, path: &PathBuf) -> Result<Option<String>, String> {
        let mut seen = self.seen.lock();
        let fail = |why: String| format!("{}: {why}", self.url);
        let now = fs::metadata(path).map_err(|error| fail(error.to_string()))?;
        let is_same =
            |seen: &Metadata| seen.modified().ok() == now.modified().ok() && seen.len() == now.len();
        if seen.as_ref().is_some_and(is_same) {
            return Ok(None);
        }
        if !now.is_file() {
            return Err(fail("not a regular file".to_owned()));
        }
        if now.len() > LARGEST as u64 {
            return Err(fail(format!("larger than {LARGEST} bytes")));
        }
        // Record the metadata first, so that an invalid file is reported only once.
        *seen = Some(now);
        let text = fs::read_to_string(path).map_err(|error| fail(error.to_string()))?;
        key_set(text).map(Some).map_err(fail)
    }

    /// Passes the keys to the world.
    fn tell(&self, driver: &Driver, keys: String) {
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
fn key_set(text: String) -> Result<String, String> {
    match signing_keys(&text) {
        Some(1..) => Ok(text),
        Some(0) => Err("the JWKS contains no signing key".to_owned()),
        None => Err("not a valid JSON Web Key Set".to_owned()),
    }
}
