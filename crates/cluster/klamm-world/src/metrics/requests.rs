//! A node's request metrics.

use klamm_common::Timestamp;
use klamm_wire::api::Api;

use super::table::*;
use super::{Collector, MetricValue, Series};
use crate::requests::histogram::Histogram;
use crate::requests::{RequestMetrics, RequestStats};

/// The quantiles of Kafka's histograms.
const QUANTILES: [(&str, f64); 6] =
    [("0.50", 0.5), ("0.75", 0.75), ("0.95", 0.95), ("0.98", 0.98), ("0.99", 0.99), ("0.999", 0.999)];

pub(super) fn gather(requests: &RequestMetrics, now: Timestamp, to: &mut Collector) {
    let (up, busy) = (now.since(requests.since).as_secs_f64(), requests.busy.as_secs_f64());
    to.add(&HANDLER_IDLE, &[], if up > 0.0 { (1.0 - busy / up).max(0.0) } else { 1.0 });
    to.add(&NETWORK_IDLE, &[], 1.0);
    let raft = requests.raft;
    to.add(&RAFT_REQUEST_TOTAL, &[], raft.requests);
    to.add(&RAFT_RESPONSE_TOTAL, &[], raft.responses);
    to.add(&RAFT_OUTGOING_BYTE_TOTAL, &[], raft.bytes_out);
    to.add(&RAFT_INCOMING_BYTE_TOTAL, &[], raft.bytes_in);
    for (number, [of_clients, of_nodes]) in requests.iter() {
        let Some(api) = Api::by_number(number) else { continue };
        let mut sum = RequestStats::default();
        for (requester, part) in [("Consumer", of_clients), ("Follower", of_nodes)] {
            let Some(part) = part else { continue };
            if api.name == "Fetch" {
                times(to, &format!("Fetch{requester}"), part);
                versions(to, &format!("Fetch{requester}"), part);
            }
            sum.add(part);
        }
        if !sum.versions.is_empty() {
            times(to, api.name, &sum);
            versions(to, api.name, &sum);
        }
    }
}

fn versions(to: &mut Collector, request: &str, stats: &RequestStats) {
    for (version, count) in &stats.versions {
        to.add(&REQUESTS, &[("request", &request), ("version", version)], *count);
    }
}

fn times(to: &mut Collector, request: &str, stats: &RequestStats) {
    let parts: [(&'static Metric, &Histogram); 5] = [
        (&REQUEST_QUEUE_TIME, &stats.queue),
        (&LOCAL_TIME, &stats.local),
        (&REMOTE_TIME, &stats.remote),
        (&THROTTLE_TIME, &stats.throttle),
        (&TOTAL_TIME, &stats.total),
    ];
    for (metric, times) in parts {
        let quantiles = QUANTILES.map(|(name, share)| (name, times.quantile(share)));
        let value = MetricValue::Times { count: times.count(), mean: times.mean(), quantiles };
        to.0.push(Series { metric, tags: vec![("request", request.to_owned())], value });
    }
}
