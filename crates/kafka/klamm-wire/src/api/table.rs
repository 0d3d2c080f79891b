//! The table of API keys, with the versions that klamm supports and the node types that handle
//! them.
//!
//! [`release`](crate::release) lists the versions that each Kafka release supports.

use crate::messages::api_versions_response::ApiVersion;
use crate::messages::{ApiKey, RequestKind as Request};

/// The node types that handle an API, according to `listeners` in Kafka's schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListenerType {
    Broker,
    Controller,
    Both,
}

/// An entry of the API table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Api {
    pub key: ApiKey,
    /// Kafka's name for the API, such as `Produce`.
    pub name: &'static str,
    /// The oldest supported version. A given release may support fewer ([`Api::versions_in`]).
    pub min: i16,
    /// The newest supported version.
    pub max: i16,
    /// The first flexible version, or `i16::MAX` if there is none.
    pub flexible: i16,
    /// The node types that handle the API.
    pub listeners: ListenerType,
    /// Whether klamm implements the API. Other APIs are not advertised, and a request for one
    /// closes the connection.
    pub served: bool,
}

impl Api {
    /// Returns the entry for an API key.
    pub fn of(key: ApiKey) -> &'static Self {
        Self::by_number(key as i16).expect("the table has an entry for every key, which a test checks")
    }

    /// Returns the entry for a numeric API key, or `None` if Kafka has not assigned that number.
    pub fn by_number(number: i16) -> Option<&'static Self> {
        let index = *INDEX_BY_KEY.get(usize::try_from(number).ok()?)?;
        APIS.get(usize::from(index))
    }

    /// Returns `true` if a broker lists the API in its ApiVersions response.
    pub const fn is_advertised_by_broker(&self) -> bool {
        self.served && !matches!(self.listeners, ListenerType::Controller)
    }

    /// Returns `true` if a controller lists the API in its ApiVersions response. It lists the APIs
    /// that clients can use, and UpdateRaftVoter, which reports a voter's listeners. Other
    /// inter-node APIs are internal to klamm.
    pub const fn is_advertised_by_controller(&self) -> bool {
        self.served
            && (matches!(self.listeners, ListenerType::Both) || matches!(self.key, ApiKey::UpdateRaftVoter))
    }

    /// Returns the oldest version to advertise. Produce is advertised from version 0, as in Kafka
    /// 4, although versions below 3 are not supported: with a minimum of 3, librdkafka before 2.0.3
    /// silently sends records uncompressed.
    pub const fn advertised_min(&self) -> i16 {
        if matches!(self.key, ApiKey::Produce) { 0 } else { self.min }
    }

    /// Converts the entry to an element of an ApiVersions response.
    pub fn entry(&self) -> ApiVersion {
        ApiVersion::default()
            .with_api_key(self.key as i16)
            .with_min_version(self.advertised_min())
            .with_max_version(self.max)
    }
}

macro_rules! apis {
    ($($key:ident $min:literal - $max:literal, flexible $flexible:tt, $answers:ident, $served:tt;)*) => {
        /// All APIs, sorted by key.
        pub const APIS: &[Api] = &[$(Api {
            key: ApiKey::$key,
            name: stringify!($key),
            min: $min,
            max: $max,
            flexible: apis!(@flexible $flexible),
            listeners: ListenerType::$answers,
            served: apis!(@served $served),
        },)*];

        /// Returns the API of a request.
        pub fn api_of(request: &Request) -> &'static Api {
            match request { $(Request::$key(_) => Api::of(ApiKey::$key),)* }
        }
    };
    (@flexible never) => { i16::MAX };
    (@flexible $version:literal) => { $version };
    (@served served) => { true };
    (@served no) => { false };
}

// The versions are those of Kafka 3.3 to 4.4 for which there are schemas (`known_versions`). When
// adding a handler, mark its API as `served` here.
apis! {
    Produce 3-13, flexible 9, Broker, served;
    Fetch 4-18, flexible 12, Both, served;
    ListOffsets 0-11, flexible 6, Broker, served;
    Metadata 0-13, flexible 9, Broker, served;
    OffsetCommit 0-10, flexible 8, Broker, served;
    OffsetFetch 0-10, flexible 6, Broker, served;
    FindCoordinator 0-6, flexible 3, Broker, served;
    JoinGroup 0-9, flexible 6, Broker, served;
    Heartbeat 0-4, flexible 4, Broker, served;
    LeaveGroup 0-5, flexible 4, Broker, served;
    SyncGroup 0-5, flexible 4, Broker, served;
    DescribeGroups 0-6, flexible 5, Broker, served;
    ListGroups 0-5, flexible 3, Broker, served;
    SaslHandshake 0-1, flexible never, Both, served;
    ApiVersions 0-5, flexible 3, Both, served;
    CreateTopics 0-7, flexible 5, Both, served;
    DeleteTopics 0-6, flexible 4, Both, served;
    DeleteRecords 0-2, flexible 2, Broker, served;
    // Version 6 is unstable in Kafka 4.4.
    InitProducerId 0-5, flexible 2, Broker, served;
    OffsetForLeaderEpoch 0-4, flexible 4, Broker, served;
    AddPartitionsToTxn 0-5, flexible 3, Broker, served;
    AddOffsetsToTxn 0-4, flexible 3, Broker, served;
    EndTxn 0-5, flexible 3, Broker, served;
    WriteTxnMarkers 0-2, flexible 1, Broker, served;
    TxnOffsetCommit 0-6, flexible 3, Broker, served;
    DescribeAcls 1-3, flexible 2, Both, served;
    CreateAcls 1-3, flexible 2, Both, served;
    DeleteAcls 1-3, flexible 2, Both, served;
    DescribeConfigs 0-4, flexible 4, Both, served;
    AlterConfigs 0-2, flexible 2, Both, served;
    AlterReplicaLogDirs 0-2, flexible 2, Broker, served;
    DescribeLogDirs 0-5, flexible 2, Broker, served;
    SaslAuthenticate 0-2, flexible 2, Both, served;
    CreatePartitions 0-3, flexible 2, Both, served;
    CreateDelegationToken 1-3, flexible 2, Both, served;
    RenewDelegationToken 1-2, flexible 2, Both, served;
    ExpireDelegationToken 1-2, flexible 2, Both, served;
    DescribeDelegationToken 1-3, flexible 2, Both, served;
    DeleteGroups 0-3, flexible 2, Broker, served;
    ElectLeaders 0-2, flexible 2, Both, served;
    IncrementalAlterConfigs 0-1, flexible 1, Both, served;
    AlterPartitionReassignments 0-1, flexible 0, Both, served;
    ListPartitionReassignments 0-0, flexible 0, Both, served;
    OffsetDelete 0-0, flexible never, Broker, served;
    DescribeClientQuotas 0-1, flexible 1, Broker, served;
    AlterClientQuotas 0-1, flexible 1, Both, served;
    DescribeUserScramCredentials 0-0, flexible 0, Both, served;
    AlterUserScramCredentials 0-0, flexible 0, Both, served;
    Vote 0-2, flexible 0, Controller, served;
    BeginQuorumEpoch 0-1, flexible 1, Controller, served;
    EndQuorumEpoch 0-1, flexible 1, Controller, served;
    DescribeQuorum 0-2, flexible 0, Both, served;
    AlterPartition 2-3, flexible 0, Controller, served;
    UpdateFeatures 0-2, flexible 0, Both, served;
    Envelope 0-0, flexible 0, Controller, no;
    FetchSnapshot 0-1, flexible 0, Controller, served;
    DescribeCluster 0-2, flexible 0, Both, served;
    DescribeProducers 0-0, flexible 0, Broker, served;
    BrokerRegistration 0-4, flexible 0, Controller, served;
    BrokerHeartbeat 0-2, flexible 0, Controller, served;
    UnregisterBroker 0-0, flexible 0, Both, served;
    DescribeTransactions 0-0, flexible 0, Broker, served;
    ListTransactions 0-2, flexible 0, Broker, served;
    AllocateProducerIds 0-0, flexible 0, Controller, served;
    ConsumerGroupHeartbeat 0-1, flexible 0, Broker, served;
    ConsumerGroupDescribe 0-1, flexible 0, Broker, served;
    ControllerRegistration 0-0, flexible 0, Controller, served;
    GetTelemetrySubscriptions 0-0, flexible 0, Broker, served;
    PushTelemetry 0-0, flexible 0, Broker, served;
    AssignReplicasToDirs 0-0, flexible 0, Controller, served;
    ListConfigResources 0-1, flexible 0, Broker, served;
    DescribeTopicPartitions 0-0, flexible 0, Broker, served;
    ShareGroupHeartbeat 1-1, flexible 0, Broker, served;
    ShareGroupDescribe 1-1, flexible 0, Broker, served;
    ShareFetch 1-2, flexible 0, Broker, served;
    ShareAcknowledge 1-2, flexible 0, Broker, served;
    AddRaftVoter 0-1, flexible 0, Both, served;
    RemoveRaftVoter 0-0, flexible 0, Both, served;
    UpdateRaftVoter 0-0, flexible 0, Controller, served;
    InitializeShareGroupState 0-0, flexible 0, Broker, served;
    ReadShareGroupState 0-0, flexible 0, Broker, served;
    WriteShareGroupState 0-1, flexible 0, Broker, served;
    DeleteShareGroupState 0-0, flexible 0, Broker, served;
    ReadShareGroupStateSummary 0-1, flexible 0, Broker, served;
    StreamsGroupHeartbeat 0-1, flexible 0, Broker, served;
    StreamsGroupDescribe 0-1, flexible 0, Broker, served;
    DescribeShareGroupOffsets 0-1, flexible 0, Broker, served;
    AlterShareGroupOffsets 0-0, flexible 0, Broker, served;
    DeleteShareGroupOffsets 0-0, flexible 0, Broker, served;
    StreamsGroupTopologyDescriptionUpdate 0-0, flexible 0, Broker, served;
    UnregisterController 0-0, flexible 0, Both, served;
}

/// The index in `APIS` of each API key, or 255 if there is none.
const INDEX_BY_KEY: [u8; 128] = {
    let mut indexes = [255; 128];
    let mut index = 0;
    while index < APIS.len() {
        indexes[APIS[index].key as usize] = index as u8;
        index += 1;
    }
    indexes
};

#[cfg(test)]
mod tests {
    use super::*;
    use crate::messages::known_versions;

    #[test]
    fn table_is_sorted_complete_and_lists_only_decodable_versions() {
        let numbers: Vec<i16> = APIS.iter().map(|api| api.key as i16).collect();
        assert!(numbers.windows(2).all(|pair| pair[0] < pair[1]), "{numbers:?}");
        for number in 0..200 {
            let Ok(key) = ApiKey::try_from(number) else {
                assert_eq!(Api::by_number(number), None);
                continue;
            };
            let (api, known) = (Api::of(key), known_versions(key));
            assert_eq!(api.key, key);
            assert_eq!(api.name, format!("{key:?}"));
            assert!(known.min <= api.min && api.max <= known.max, "{}: {known}", api.name);
            for version in api.min..=api.max {
                let flexible = version >= api.flexible;
                assert_eq!(
                    crate::messages::request_header_version(key, version) == 2,
                    flexible,
                    "{} v{version}",
                    api.name
                );
                let header = if flexible && key != ApiKey::ApiVersions { 1 } else { 0 };
                assert_eq!(
                    crate::messages::response_header_version(key, version),
                    header,
                    "{} v{version}",
                    api.name
                );
            }
        }
        assert_eq!(Api::by_number(-1), None);
        assert_eq!(Api::by_number(i16::MAX), None);
    }

    #[test]
    fn produce_is_advertised_from_version_0() {
        assert_eq!(Api::of(ApiKey::Produce).entry().min_version, 0);
        assert_eq!(Api::of(ApiKey::Fetch).entry().min_version, 4);
    }
}
