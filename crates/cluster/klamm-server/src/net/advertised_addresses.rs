//! Rewrites the broker addresses in responses for clients of an additional listener.
//!
//! The world knows only one address per broker. The addresses of the client's listener are
//! substituted when the response is sent, so recordings do not depend on them.

use klamm_sorted::SortedMap;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{Response, StrBytes};

use crate::net::endpoint::BrokerEndpoint;

/// The advertised addresses of one listener, by broker id.
#[derive(Debug)]
pub(crate) struct AdvertisedAddresses(SortedMap<i32, (StrBytes, i32)>);

impl AdvertisedAddresses {
    pub(crate) fn new(endpoints: &[BrokerEndpoint]) -> Self {
        let address = |endpoint: &BrokerEndpoint| {
            (endpoint.id, (StrBytes::from(endpoint.host.clone()), i32::from(endpoint.port)))
        };
        Self(endpoints.iter().map(address).collect())
    }

    /// Replaces every broker address in a response.
    pub(crate) fn apply_to(&self, response: &mut Response) {
        macro_rules! put {
            ($entries:expr, $id:ident) => {
                for entry in $entries {
                    self.put(entry.$id.0, &mut entry.host, &mut entry.port);
                }
            };
        }
        match response {
            Response::Fetch(fetch) => put!(&mut fetch.node_endpoints, node_id),
            Response::Other(kind) => match &mut **kind {
                ResponseKind::Metadata(metadata) => put!(&mut metadata.brokers, node_id),
                ResponseKind::DescribeCluster(cluster) => put!(&mut cluster.brokers, broker_id),
                ResponseKind::FindCoordinator(found) => {
                    self.put(found.node_id.0, &mut found.host, &mut found.port);
                    put!(&mut found.coordinators, node_id);
                }
                ResponseKind::Produce(produce) => put!(&mut produce.node_endpoints, node_id),
                ResponseKind::ShareFetch(fetch) => put!(&mut fetch.node_endpoints, node_id),
                ResponseKind::ShareAcknowledge(done) => put!(&mut done.node_endpoints, node_id),
                _ => {}
            },
        }
    }

    /// Leaves the address unchanged if `id` is not a broker, such as -1 for none.
    fn put(&self, id: i32, host: &mut StrBytes, port: &mut i32) {
        if let Some((advertised_host, advertised_port)) = self.0.get(&id) {
            host.clone_from(advertised_host);
            *port = *advertised_port;
        }
    }
}

#[cfg(test)]
mod tests {
    use klamm_wire::messages::find_coordinator_response::Coordinator;
    use klamm_wire::messages::{BrokerId, FindCoordinatorResponse};

    use super::*;

    #[test]
    fn only_known_broker_addresses_are_rewritten() {
        let endpoint = BrokerEndpoint { id: 2, host: "outside".to_owned(), port: 19093 };
        let coordinator = |id: i32| {
            Coordinator::default().with_node_id(BrokerId(id)).with_host("inside".into()).with_port(9092)
        };
        let found = FindCoordinatorResponse::default()
            .with_node_id(BrokerId(-1))
            .with_port(-1)
            .with_coordinators(vec![coordinator(2), coordinator(3)]);
        let mut response = Response::from(ResponseKind::from(found));
        AdvertisedAddresses::new(&[endpoint]).apply_to(&mut response);
        let Response::Other(kind) = response else { panic!("unexpected Fetch response") };
        let ResponseKind::FindCoordinator(found) = *kind else { panic!("{kind:?}") };
        let advertised: Vec<_> = found.coordinators.iter().map(|one| (&*one.host, one.port)).collect();
        assert_eq!((found.port, advertised), (-1, vec![("outside", 19093), ("inside", 9092)]));
    }
}
