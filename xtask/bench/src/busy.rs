//! Somebody who asks a small question again and again while others write.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail};
use klamm_wire::messages::{ApiKey, ApiVersionsRequest, RequestKind, ResponseKind};

use crate::spent::Spent;
use crate::wire::Connection;

/// Between an answer and the next question.
const PAUSE: Duration = Duration::from_millis(2);

/// One answer.
pub(crate) struct Answer {
    pub took: Duration,
    /// What was spent meanwhile.
    pub spent: Spent,
}

/// Does `work`, and has a connection of its own ask ApiVersions meanwhile. The slowest answer comes
/// last. Whoever asks calls `spent` before each question and after its answer.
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
        let answers = asking.join().map_err(|_| anyhow!("who asks panicked"))?;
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
            other => bail!("asked for versions, got {other:?}"),
        }
        answers.push(Answer { took: asked.elapsed(), spent: spent()?.since(before) });
        std::thread::sleep(PAUSE);
    }
    answers.sort_by_key(|answer| answer.took);
    Ok(answers)
}
