//! Stores pushed client metrics for the broker's metrics endpoint: the latest value of each series,
//! for recently active clients.

use klamm_sorted::SortedMap;
use klamm_wire::{StrBytes, Uuid};

use super::instance::{Client, ClientMetricsInstance};
use super::payload::{DataPoint, Merge};

/// The maximum size of one client's stored series, in bytes.
const MAX_CLIENT_BYTES: usize = 1 << 20;
/// The maximum size of all clients' series, in bytes. Beyond it, the client that expires soonest is
/// evicted.
const MAX_TOTAL_BYTES: usize = 16 << 20;
/// The approximate overhead of a series and of a label, in bytes, excluding their strings.
const SERIES_OVERHEAD: usize = 100;
const LABEL_OVERHEAD: usize = 50;

/// The name and labels that identify a series.
pub type SeriesName = (String, Vec<(String, String)>);

/// The metrics that one client has pushed.
#[derive(Debug, Clone, Default)]
pub struct ClientMetrics {
    /// The client's `client.id`.
    pub client_id: StrBytes,
    /// The client software name, such as `apache-kafka-java`.
    pub software_name: StrBytes,
    /// The client software version.
    pub software_version: StrBytes,
    /// The latest value of each series, and whether it is a monotonic counter.
    pub series: SortedMap<SeriesName, (f64, bool)>,
    size: usize,
    expires_ms: i64,
}

/// The pushed metrics, by client instance ID.
#[derive(Debug, Clone, Default)]
pub(super) struct MetricsStore(SortedMap<Uuid, ClientMetrics>);

impl MetricsStore {
    /// Returns a client's series, creating the entry if needed. The entry expires with the client
    /// instance.
    pub(super) fn entry(
        &mut self,
        id: Uuid,
        instance: &ClientMetricsInstance,
        now_ms: i64,
    ) -> &mut ClientMetrics {
        self.0.retain(|_, metrics| metrics.expires_ms > now_ms);
        let mut total_bytes: usize = self.0.values().map(|metrics| metrics.size).sum();
        while total_bytes > MAX_TOTAL_BYTES - MAX_CLIENT_BYTES {
            let others = self.0.iter().filter(|(other, _)| **other != id);
            let oldest = others.min_by_key(|(_, metrics)| metrics.expires_ms).map(|(id, _)| *id);
            let Some(oldest) = oldest else { break };
            total_bytes -= self.0.remove(&oldest).map_or(0, |metrics| metrics.size);
        }
        let metrics = self.0.entry(id).or_insert_with(|| ClientMetrics::new(&instance.client));
        metrics.expires_ms = instance.expires_ms;
        metrics
    }

    pub(super) fn active(&self, now_ms: i64) -> impl Iterator<Item = (Uuid, &ClientMetrics)> {
        let active = self.0.iter().filter(move |(_, metrics)| metrics.expires_ms > now_ms);
        active.map(|(id, metrics)| (*id, metrics))
    }
}

impl ClientMetrics {
    fn new(client: &Client) -> Self {
        Self {
            client_id: client.client_id.clone(),
            software_name: client.software_name.clone(),
            software_version: client.software_version.clone(),
            ..Self::default()
        }
    }

    /// Records a value. Returns `false` if there is no room for a new series.
    pub(super) fn record(&mut self, pushed: &DataPoint<'_>) -> bool {
        let labels = pushed.labels.into_iter().flatten();
        let labels: Vec<_> = labels.map(|(name, value)| ((*name).to_owned(), value.to_string())).collect();
        // Each exported series is also labeled with the client's identity.
        let identity_sizes =
            [&self.client_id, &self.software_name, &self.software_version].map(|text| text.len());
        let texts = labels.iter().map(|(name, value)| LABEL_OVERHEAD + name.len() + value.len());
        let size = SERIES_OVERHEAD + pushed.name.len() + texts.chain(identity_sizes).sum::<usize>();
        let series = (pushed.name.to_owned(), labels);
        if let Some((value, monotonic)) = self.series.get_mut(&series) {
            *value = if pushed.merge == Merge::Add { *value + pushed.value } else { pushed.value };
            *monotonic = pushed.monotonic;
            return true;
        }
        if self.size + size > MAX_CLIENT_BYTES {
            return false;
        }
        self.size += size;
        self.series.insert(series, (pushed.value, pushed.monotonic));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Memory use is bounded, however many series clients push.
    #[test]
    fn stored_metrics_are_bounded() {
        let mut received = MetricsStore::default();
        for client in 1..=20 {
            let id = Uuid::from_u128(client);
            let instance = ClientMetricsInstance::anonymous(id, 1_000 + client as i64);
            let metrics = received.entry(id, &instance, 0);
            let mut taken = 0;
            for number in 0..7_000 {
                let name = format!("name-{number}");
                let label = [("label", name.clone().into())];
                let pushed = DataPoint {
                    name: &name,
                    labels: [&label, &[]],
                    value: 1.0,
                    monotonic: true,
                    merge: Merge::Add,
                };
                taken += usize::from(metrics.record(&pushed));
            }
            assert_eq!(taken, metrics.series.len());
            assert!((1_000..7_000).contains(&taken), "{taken} series stored for one client");
            assert!(metrics.size <= MAX_CLIENT_BYTES);
        }
        let total_bytes: usize = received.0.values().map(|metrics| metrics.size).sum();
        assert!(
            (MAX_TOTAL_BYTES / 2..=MAX_TOTAL_BYTES).contains(&total_bytes),
            "{total_bytes} bytes stored for {} clients",
            received.0.len()
        );
        let kept: Vec<_> = received.active(0).map(|(id, _)| id.as_u128()).collect();
        assert!(
            kept.ends_with(&[19, 20]) && !kept.contains(&1),
            "expected the most recently active clients: {kept:?}"
        );
    }
}
