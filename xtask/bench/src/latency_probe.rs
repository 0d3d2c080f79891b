//! A latency probe that repeats a small request while the cluster is under write load.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail};
use klamm_wire::messages::{ApiKey, ApiVersionsRequest, RequestKind, ResponseKind};

use crate::cpu_time::CpuTime;
use crate::wire::Connection;

/// The delay between a response and the next request.
const PAUSE: Duration = Duration::from_millis(2);

/// One measured request.
pub(crate) struct Sample {
    pub took: Duration,
    /// The CPU time used during the request.
    pub cpu_time: CpuTime,
}

/// Runs `work` while a separate connection sends ApiVersions requests. Returns the samples, slowest
/// last. The probe calls `cpu_time` before and after each request.
pub(crate) fn samples(
    address: &str,
    cpu_time: impl Fn() -> Result<CpuTime> + Send,
    work: impl FnOnce() -> Result<()>,
) -> Result<Vec<Sample>> {
    let is_done = &AtomicBool::new(false);
    std::thread::scope(|scope| {
        let probe = scope.spawn(move || probe_until(address, cpu_time, is_done));
        let worked = work();
        is_done.store(true, Ordering::Relaxed);
        let samples = probe.join().map_err(|_| anyhow!("the probe thread panicked"))?;
        worked.and(samples)
    })
}

fn probe_until(
    address: &str,
    cpu_time: impl Fn() -> Result<CpuTime>,
    is_done: &AtomicBool,
) -> Result<Vec<Sample>> {
    let mut connection = Connection::open(address)?;
    let request = RequestKind::ApiVersions(ApiVersionsRequest::default());
    let mut samples = Vec::new();
    while !is_done.load(Ordering::Relaxed) {
        let before = cpu_time()?;
        let sent_at = Instant::now();
        match connection.call(ApiKey::ApiVersions, 0, &request)? {
            ResponseKind::ApiVersions(response) if response.error_code == 0 => {}
            other => bail!("expected an ApiVersions response, got {other:?}"),
        }
        samples.push(Sample { took: sent_at.elapsed(), cpu_time: cpu_time()?.since(before) });
        std::thread::sleep(PAUSE);
    }
    samples.sort_by_key(|sample| sample.took);
    Ok(samples)
}
