//! A latency probe that repeats a small request while the cluster is under write load.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail};
use klamm_wire::messages::{ApiKey, ApiVersionsRequest, RequestKind, ResponseKind};

use crate::spent::Spent;
use crate::wire::Connection;

/// The delay between a response and the next request.
const PAUSE: Duration = Duration::from_millis(2);

/// One measured request.
pub(crate) struct Answer {
    pub took: Duration,
    /// The CPU time used during the request.
    pub spent: Spent,
}

/// Runs `work` while a separate connection sends ApiVersions requests. Returns the samples, slowest
/// last. The probe calls `spent` before and after each request.
pub(crate) fn answers(
    address: &str,
    spent: impl Fn() -> Result<Spent> + Send,
    work: impl FnOnce() -> Result<()>,
) -> Result<Vec<Answer>> {
    let is_done = &AtomicBool::new(false);
    std::thread::scope(|scope| {
        let asking = scope.spawn(move || ask_until(address, spent, is_done));
        let worked = work();
        is_done.store(true, Ordering::Relaxed);
        let answers = asking.join().map_err(|_| anyhow!("the probe thread panicked"))?;
        worked.and(answers)
    })
}

fn ask_until(address: &str, spent: impl Fn() -> Result<Spent>, is_done: &AtomicBool) -> Result<Vec<Answer>> {
    let mut connection = Connection::open(address)?;
    let request = RequestKind::ApiVersions(ApiVersionsRequest::default());
    let mut answers = Vec::new();
    while !is_done.load(Ordering::Relaxed) {
        let before = spent()?;
        let asked = Instant::now();
        match connection.call(ApiKey::ApiVersions, 0, &request)? {
            ResponseKind::ApiVersions(response) if response.error_code == 0 => {}
            other => bail!("expected an ApiVersions response, got {other:?}"),
        }
        answers.push(Answer { took: asked.elapsed(), spent: spent()?.since(before) });
        std::thread::sleep(PAUSE);
    }
    answers.sort_by_key(|answer| answer.took);
    Ok(answers)
}
