//! A metrics sensor over a sliding window of the cluster's clock.

/// The length of a sample window in milliseconds (`metrics.sample.window.ms`).
const WINDOW_MS: i64 = 30_000;

#[derive(Debug, Clone, Copy, Default, PartialEq)]
struct Sample {
    sum: f64,
    count: u64,
    max: f64,
}

/// The values recorded in the current and the previous 30-second window. Kafka's sensors also keep
/// two samples (`metrics.num.samples`).
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Sensor {
    window: i64,
    current: Sample,
    previous: Sample,
}

impl Sensor {
    /// Records a value. `now_ms` is the node's wall-clock time.
    pub fn record(&mut self, now_ms: i64, value: f64) {
        let (current, previous) = self.samples_at(now_ms);
        self.window = now_ms.div_euclid(WINDOW_MS);
        self.previous = previous;
        self.current = Sample {
            sum: current.sum + value,
            count: current.count + 1,
            max: if value > current.max { value } else { current.max },
        };
    }

    /// Returns the recorded amount per second (`Rate`).
    pub fn rate(&self, now_ms: i64) -> f64 {
        let (current, previous) = self.samples_at(now_ms);
        let elapsed = WINDOW_MS + now_ms.rem_euclid(WINDOW_MS);
        (current.sum + previous.sum) * 1000.0 / elapsed as f64
    }

    /// Returns the average recorded value (`Avg`), or `None` if there is none.
    pub fn average(&self, now_ms: i64) -> Option<f64> {
        let (current, previous) = self.samples_at(now_ms);
        let count = current.count + previous.count;
        (count > 0).then(|| (current.sum + previous.sum) / count as f64)
    }

    /// Returns the largest recorded value (`Max`), or `None` if there is none.
    pub fn max(&self, now_ms: i64) -> Option<f64> {
        let (current, previous) = self.samples_at(now_ms);
        (current.count + previous.count > 0).then(|| current.max.max(previous.max))
    }

    /// Returns the current and previous sample as of `now_ms`.
    fn samples_at(&self, now_ms: i64) -> (Sample, Sample) {
        match now_ms.div_euclid(WINDOW_MS) - self.window {
            0 => (self.current, self.previous),
            1 => (Sample::default(), self.current),
            _ => <(Sample, Sample)>::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_expire_after_two_sample_windows() {
        let mut sensor = Sensor::default();
        assert_eq!((sensor.rate(0), sensor.average(0), sensor.max(0)), (0.0, None, None));
        sensor.record(29_000, 3.0);
        sensor.record(31_000, 5.0);
        assert_eq!((sensor.average(59_000), sensor.max(59_000)), (Some(4.0), Some(5.0)));
        assert_eq!(sensor.rate(30_000), 8.0 / 30.0);
        assert_eq!(sensor.average(60_000), Some(5.0));
        assert_eq!(sensor.average(90_000), None);
        sensor.record(95_000, 1.0);
        assert_eq!(sensor.max(95_000), Some(1.0));
    }
}
