//! A latency histogram with quantiles over the last few minutes.

use klamm_common::Timestamp;
use klamm_sorted::DynSort as _;

/// The minimum time for which a sample counts, in nanoseconds. Kafka's histograms weight the last
/// five minutes most.
const WINDOW: u64 = 300_000_000_000;

/// Sample counts per bucket. Buckets have two significant digits.
type Counts = Vec<(u16, u64)>;

/// A histogram of durations.
#[derive(Debug, Clone, Default)]
pub(crate) struct Histogram {
    count: u64,
    /// The sum of all samples, in nanoseconds.
    sum: u128,
    /// The end of the current window.
    window_end: u64,
    current: Counts,
    /// The previous window that had samples.
    previous: Counts,
    /// The last sample and its index in `current`. The next sample is usually the same.
    last: (u64, usize),
}

impl Histogram {
    /// Records `times` samples of `nanos` nanoseconds.
    #[inline]
    pub(crate) fn record(&mut self, now: Timestamp, nanos: u64, times: u64) {
        // Fast path: most requests complete at the instant at which they arrive.
        if nanos == 0
            && now.0 < self.window_end
            && let Some((0, count)) = self.current.first_mut()
        {
            *count += times;
            self.count += times;
        } else if times > 0 {
            self.record_any(now, nanos, times);
        }
    }

    fn record_any(&mut self, now: Timestamp, nanos: u64, times: u64) {
        self.count += times;
        self.sum += u128::from(nanos) * u128::from(times);
        if now.0 >= self.window_end {
            self.previous = std::mem::take(&mut self.current);
            self.window_end = (now.0 / WINDOW + 1).saturating_mul(WINDOW);
        }
        if nanos == self.last.0
            && let Some((_, count)) = self.current.get_mut(self.last.1)
        {
            *count += times;
            return;
        }
        let key = key(nanos);
        let at = match self.current.binary_search_by_key(&key, |(key, _)| *key) {
            Ok(at) => at,
            Err(at) => {
                self.current.insert(at, (key, 0));
                at
            }
        };
        self.current[at].1 += times;
        self.last = (nanos, at);
    }

    /// Returns the number of samples.
    pub(crate) const fn count(&self) -> u64 {
        self.count
    }

    /// Merges another histogram into this one.
    pub(crate) fn add(&mut self, other: &Self) {
        self.count += other.count;
        self.sum += other.sum;
        for (counts, others) in [(&mut self.current, &other.current), (&mut self.previous, &other.previous)] {
            counts.extend(others);
            counts.dyn_sort();
        }
        // The cached index is no longer valid.
        self.last = (0, usize::MAX);
    }

    /// Returns the mean in milliseconds.
    pub(crate) fn mean(&self) -> f64 {
        if self.count == 0 { 0.0 } else { self.sum as f64 / 1e6 / self.count as f64 }
    }

    /// Returns the quantile `share` of the recent samples, in milliseconds.
    pub(crate) fn quantile(&self, share: f64) -> f64 {
        let mut counts: Counts = self.previous.iter().chain(&self.current).copied().collect();
        counts.dyn_sort();
        let all: u64 = counts.iter().map(|(_, count)| count).sum();
        let mut left = share * all as f64;
        let found = counts.iter().find(|(_, count)| {
            left -= *count as f64;
            left <= 0.0
        });
        found.or_else(|| counts.last()).map_or(0.0, |(key, _)| millis(*key))
    }
}

/// Returns a duration's bucket: `100 * exponent + mantissa`, for `mantissa * 10^exponent`
/// microseconds with a mantissa below 100.
fn key(nanos: u64) -> u16 {
    let (mut micros, mut tens) = (nanos / 1000, 0);
    while micros >= 100 {
        micros /= 10;
        tens += 1;
    }
    tens * 100 + micros as u16
}

fn millis(key: u16) -> f64 {
    f64::from(key % 100) * 10_f64.powi(i32::from(key / 100)) / 1000.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_cover_recent_samples() {
        let mut times = Histogram::default();
        let minute = |n: u64| Timestamp::from_millis(n * 60_000);
        times.record(minute(0), 0, 98);
        times.record(minute(1), 500_000_000, 2);
        assert_eq!([0.5, 0.98, 0.99, 0.999].map(|share| times.quantile(share)), [0.0, 0.0, 500.0, 500.0]);
        assert_eq!((times.count(), times.mean()), (100, 10.0));
        times.record(minute(6), 1_234_000, 1);
        assert_eq!(times.quantile(0.5), 0.0, "the previous window still counts");
        times.record(minute(11), 1_234_000, 1);
        assert_eq!([0.5, 0.999].map(|share| times.quantile(share)), [1.2, 1.2]);
        assert_eq!(times.count(), 102);
        // Insert a smaller bucket, then repeat the last sample.
        for micros in [1_234, 10, 10, 1_234, 1_234] {
            times.record(minute(12), micros * 1000, 1);
        }
        assert_eq!([0.2, 0.5].map(|share| times.quantile(share)), [0.01, 1.2]);
    }
}
