//! Kafka releases, and the API versions that each release's brokers support.

use std::fmt;
use std::str::FromStr;

use crate::api::table::Api;
use crate::messages::ApiKey;
use crate::messages::api_versions_response::ApiVersion;

macro_rules! releases {
    ($($release:ident $name:literal $metadata:literal,)*) => {
        /// A Kafka release that klamm can emulate, ordered from oldest to newest. The default is
        /// the newest.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[expect(missing_docs, reason = "the variants are version numbers")]
        pub enum KafkaVersion {
            $($release,)*
        }

        impl KafkaVersion {
            /// All releases, from oldest to newest.
            pub const ALL: &[Self] = &[$(Self::$release,)*];

            /// Returns the version number, such as `3.6`.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$release => $name,)* }
            }

            /// Returns the `metadata.version` level of a new cluster in this release
            /// (`MetadataVersion.LATEST_PRODUCTION`).
            pub const fn metadata_version(self) -> i16 {
                match self { $(Self::$release => $metadata,)* }
            }
        }
    };
}

// The list starts with the first release whose KRaft mode was production-ready.
releases! {
    V3_3 "3.3" 7,
    V3_4 "3.4" 8,
    V3_5 "3.5" 11,
    V3_6 "3.6" 14,
    V3_7 "3.7" 19,
    V3_8 "3.8" 20,
    V3_9 "3.9" 21,
    V4_0 "4.0" 25,
    V4_1 "4.1" 27,
    V4_2 "4.2" 29,
    V4_3 "4.3" 30,
    V4_4 "4.4" 33,
}

impl KafkaVersion {
    /// The newest release.
    pub const NEWEST: Self = Self::V4_4;
}

impl Default for KafkaVersion {
    fn default() -> Self {
        Self::NEWEST
    }
}

impl fmt::Display for KafkaVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl From<KafkaVersion> for String {
    fn from(version: KafkaVersion) -> Self {
        version.name().to_owned()
    }
}

/// The error for a release that klamm cannot emulate. The message suggests the nearest supported
/// one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "unsupported Kafka version {requested:?}: klamm supports {} to {}{}",
    KafkaVersion::ALL[0],
    KafkaVersion::NEWEST,
    nearest.map_or_else(String::new, |nearest| format!("; the nearest is {nearest}"))
)]
pub struct UnknownRelease {
    /// The requested version.
    pub requested: String,
    /// The nearest supported release, or `None` if the requested version is not numeric.
    pub nearest: Option<KafkaVersion>,
}

/// Parses a version such as `3.6`. A patch level, as in `3.6.2`, is accepted and ignored.
impl FromStr for KafkaVersion {
    type Err = UnknownRelease;

    fn from_str(text: &str) -> Result<Self, UnknownRelease> {
        let unknown = |nearest| UnknownRelease { requested: text.to_owned(), nearest };
        let mut parts = text.trim().split('.').map(str::parse::<u32>);
        let Some(Ok(major)) = parts.next() else { return Err(unknown(None)) };
        let minor = parts.next();
        let patch_is_number = parts.all(|part| part.is_ok());
        let Some(Ok(minor)) = minor.clone().or(Some(Ok(0))) else { return Err(unknown(None)) };
        let number = |version: &Self| {
            let mut parts = version.name().split('.').map(|part| part.parse::<u32>().unwrap_or(0));
            (parts.next().unwrap_or(0), parts.next().unwrap_or(0))
        };
        let requested = (major, minor);
        if let Some(exact) = Self::ALL.iter().find(|version| number(version) == requested)
            && text.contains('.')
            && patch_is_number
        {
            return Ok(*exact);
        }
        // Suggest the newest release that is not newer than the requested one, or else the oldest.
        let nearest =
            Self::ALL.iter().rev().find(|version| number(version) <= requested).or(Self::ALL.first());
        Err(unknown(nearest.copied()))
    }
}

/// A release, and the lowest and highest version of an API from that release on.
type Since = (KafkaVersion, i16, i16);

macro_rules! ranges {
    ($($key:ident $($release:ident $min:literal - $max:literal),+;)*) => {
        /// Returns the versions of an API that each release's brokers support in KRaft mode, from
        /// `validVersions`, `listeners` and `latestVersionUnstable` in the message schemas.
        const fn ranges(key: ApiKey) -> &'static [Since] {
            match key {
                $(ApiKey::$key => &[$((KafkaVersion::$release, $min, $max)),+],)*
                _ => &[],
            }
        }
    };
}

ranges! {
    Produce V3_3 0-9, V3_7 0-10, V3_8 0-11, V4_0 3-12, V4_1 3-13;
    Fetch V3_3 0-13, V3_5 0-15, V3_7 0-16, V3_9 0-17, V4_0 4-17, V4_1 4-18;
    ListOffsets V3_3 0-7, V3_5 0-8, V3_9 0-9, V4_0 1-10, V4_2 1-11;
    Metadata V3_3 0-12, V4_0 0-13;
    OffsetCommit V3_3 0-8, V3_7 0-9, V4_0 2-9, V4_2 2-10;
    OffsetFetch V3_3 0-8, V3_7 0-9, V4_0 1-9, V4_2 1-10;
    FindCoordinator V3_3 0-4, V3_8 0-5, V3_9 0-6;
    JoinGroup V3_3 0-9;
    Heartbeat V3_3 0-4;
    LeaveGroup V3_3 0-5;
    SyncGroup V3_3 0-5;
    DescribeGroups V3_3 0-5, V4_0 0-6;
    ListGroups V3_3 0-4, V3_8 0-5;
    SaslHandshake V3_3 0-1;
    ApiVersions V3_3 0-3, V3_9 0-4, V4_4 0-5;
    CreateTopics V3_3 0-7, V4_0 2-7;
    DeleteTopics V3_3 0-6, V4_0 1-6;
    DeleteRecords V3_3 0-2;
    InitProducerId V3_3 0-4, V3_8 0-5;
    OffsetForLeaderEpoch V3_3 0-4, V4_0 2-4;
    AddPartitionsToTxn V3_3 0-3, V3_6 0-4, V3_8 0-5;
    AddOffsetsToTxn V3_3 0-3, V3_8 0-4;
    EndTxn V3_3 0-3, V3_8 0-4, V4_0 0-5;
    WriteTxnMarkers V3_3 0-1, V4_0 1-1, V4_2 1-2;
    TxnOffsetCommit V3_3 0-3, V3_8 0-4, V4_0 0-5, V4_4 0-6;
    DescribeAcls V3_3 0-3, V4_0 1-3;
    CreateAcls V3_3 0-3, V4_0 1-3;
    DeleteAcls V3_3 0-3, V4_0 1-3;
    DescribeConfigs V3_3 0-4, V4_0 1-4;
    AlterConfigs V3_3 0-2;
    AlterReplicaLogDirs V3_3 0-2, V4_0 1-2;
    DescribeLogDirs V3_3 0-4, V4_0 1-4, V4_3 1-5;
    SaslAuthenticate V3_3 0-2;
    CreatePartitions V3_3 0-3;
    CreateDelegationToken V3_6 0-3, V4_0 1-3;
    RenewDelegationToken V3_6 0-2, V4_0 1-2;
    ExpireDelegationToken V3_6 0-2, V4_0 1-2;
    DescribeDelegationToken V3_6 0-3, V4_0 1-3;
    DeleteGroups V3_3 0-2, V4_4 0-3;
    ElectLeaders V3_3 0-2;
    IncrementalAlterConfigs V3_3 0-1;
    AlterPartitionReassignments V3_3 0-0, V4_1 0-1;
    ListPartitionReassignments V3_3 0-0;
    OffsetDelete V3_3 0-0;
    DescribeClientQuotas V3_3 0-1;
    AlterClientQuotas V3_3 0-1;
    DescribeUserScramCredentials V3_5 0-0;
    AlterUserScramCredentials V3_5 0-0;
    DescribeQuorum V3_3 0-1, V3_9 0-2;
    UpdateFeatures V3_3 0-1, V4_0 0-2;
    DescribeCluster V3_3 0-0, V3_7 0-1, V4_0 0-2;
    DescribeProducers V3_3 0-0;
    UnregisterBroker V3_3 0-0;
    DescribeTransactions V3_3 0-0;
    ListTransactions V3_3 0-0, V3_8 0-1, V4_1 0-2;
    ConsumerGroupHeartbeat V3_7 0-0, V4_0 0-1;
    ConsumerGroupDescribe V3_8 0-0, V4_0 0-1;
    GetTelemetrySubscriptions V3_7 0-0;
    PushTelemetry V3_7 0-0;
    ListConfigResources V3_7 0-0, V4_1 0-1;
    DescribeTopicPartitions V3_8 0-0;
    ShareGroupHeartbeat V4_1 1-1;
    ShareGroupDescribe V4_1 1-1;
    ShareFetch V4_1 1-1, V4_2 1-2;
    ShareAcknowledge V4_1 1-1, V4_2 1-2;
    AddRaftVoter V3_9 0-0, V4_2 0-1;
    RemoveRaftVoter V3_9 0-0;
    UpdateRaftVoter V3_9 0-0;
    InitializeShareGroupState V4_1 0-0;
    ReadShareGroupState V4_1 0-0;
    WriteShareGroupState V4_1 0-0, V4_2 0-1;
    DeleteShareGroupState V4_1 0-0;
    ReadShareGroupStateSummary V4_1 0-0, V4_2 0-1;
    StreamsGroupHeartbeat V4_2 0-0, V4_4 0-1;
    StreamsGroupDescribe V4_2 0-0, V4_4 0-1;
    DescribeShareGroupOffsets V4_1 0-0, V4_2 0-1;
    AlterShareGroupOffsets V4_1 0-0;
    DeleteShareGroupOffsets V4_1 0-0;
    StreamsGroupTopologyDescriptionUpdate V4_4 0-0;
    UnregisterController V4_4 0-0;
}

impl Api {
    /// Returns the range of this API's versions that both klamm and a broker of this release
    /// support.
    pub fn versions_in(&self, release: KafkaVersion) -> Option<(i16, i16)> {
        let ranges = ranges(self.key);
        if ranges.is_empty() && release == KafkaVersion::NEWEST {
            // Only controllers handle this API.
            return Some((self.min, self.max));
        }
        let (_, min, max) = *ranges.iter().rev().find(|(since, ..)| *since <= release)?;
        let (min, max) = (self.min.max(min), self.max.min(max));
        (min <= max).then_some((min, max))
    }

    /// Like [`Api::entry`], for a broker of the given release. Returns `None` if that release does
    /// not have the API.
    pub fn entry_in(&self, release: KafkaVersion) -> Option<ApiVersion> {
        let (min, max) = self.versions_in(release)?;
        let min = if matches!(self.key, ApiKey::Produce) { 0 } else { min };
        Some(self.entry().with_min_version(min).with_max_version(max))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::table::APIS;

    #[test]
    fn version_is_parsed_or_nearest_is_suggested() {
        assert_eq!("3.6".parse(), Ok(KafkaVersion::V3_6));
        assert_eq!("4.1.0".parse(), Ok(KafkaVersion::V4_1));
        let error = |text: &str| text.parse::<KafkaVersion>().unwrap_err().to_string();
        assert_eq!(
            error("2.8"),
            "unsupported Kafka version \"2.8\": klamm supports 3.3 to 4.4; the nearest is 3.3"
        );
        assert_eq!(error("3.10").rsplit(' ').next(), Some("3.9"));
        assert_eq!(error("5.0").rsplit(' ').next(), Some("4.4"));
        assert_eq!(error("4").rsplit(' ').next(), Some("4.0"));
        assert_eq!(error("new"), "unsupported Kafka version \"new\": klamm supports 3.3 to 4.4");
        for version in KafkaVersion::ALL {
            assert_eq!(version.name().parse(), Ok(*version));
        }
    }

    #[test]
    fn klamm_serves_every_version_of_the_newest_release() {
        for api in APIS.iter().filter(|api| api.is_advertised_by_broker()) {
            let (_, min, max) = *ranges(api.key).last().unwrap_or_else(|| panic!("{} is missing", api.name));
            assert_eq!(api.versions_in(KafkaVersion::NEWEST), Some((min, max)), "{}", api.name);
        }
    }

    /// The ApiVersions response of a Kafka 3.6.2 broker in KRaft mode.
    const KAFKA_3_6_2: &str = "
        Produce 0-9; Fetch 0-15; ListOffsets 0-8; Metadata 0-12; OffsetCommit 0-8; OffsetFetch 0-8;
        FindCoordinator 0-4; JoinGroup 0-9; Heartbeat 0-4; LeaveGroup 0-5; SyncGroup 0-5;
        DescribeGroups 0-5; ListGroups 0-4; SaslHandshake 0-1; ApiVersions 0-3; CreateTopics 0-7;
        DeleteTopics 0-6; DeleteRecords 0-2; InitProducerId 0-4; OffsetForLeaderEpoch 0-4;
        AddPartitionsToTxn 0-4; AddOffsetsToTxn 0-3; EndTxn 0-3; WriteTxnMarkers 0-1;
        TxnOffsetCommit 0-3; DescribeAcls 0-3; CreateAcls 0-3; DeleteAcls 0-3; DescribeConfigs 0-4;
        AlterConfigs 0-2; AlterReplicaLogDirs 0-2; DescribeLogDirs 0-4; SaslAuthenticate 0-2;
        CreatePartitions 0-3; CreateDelegationToken 0-3; RenewDelegationToken 0-2;
        ExpireDelegationToken 0-2; DescribeDelegationToken 0-3; DeleteGroups 0-2; ElectLeaders 0-2;
        IncrementalAlterConfigs 0-1; AlterPartitionReassignments 0-0; ListPartitionReassignments
        0-0; OffsetDelete 0-0; DescribeClientQuotas 0-1; AlterClientQuotas 0-1;
        DescribeUserScramCredentials 0-0; AlterUserScramCredentials 0-0; DescribeQuorum 0-1;
        UpdateFeatures 0-1; DescribeCluster 0-0; DescribeProducers 0-0; UnregisterBroker 0-0;
        DescribeTransactions 0-0; ListTransactions 0-0;
    ";

    /// Returns `true` if klamm lacks the API's oldest versions: it does not read record formats 0
    /// and 1, and has no schemas for the oldest security requests.
    fn lacks_oldest_versions(key: ApiKey) -> bool {
        use ApiKey::{
            CreateAcls, CreateDelegationToken, DeleteAcls, DescribeAcls, DescribeDelegationToken,
            ExpireDelegationToken, Fetch, RenewDelegationToken,
        };
        matches!(
            key,
            Fetch
                | CreateAcls
                | DeleteAcls
                | DescribeAcls
                | CreateDelegationToken
                | DescribeDelegationToken
                | ExpireDelegationToken
                | RenewDelegationToken
        )
    }

    #[test]
    fn profile_3_6_matches_api_versions_of_kafka_3_6() {
        // Normalize whitespace, because a line may break between an API's name and its versions.
        let normalize = |api: &str| api.split_whitespace().collect::<Vec<_>>().join(" ");
        let kafka: Vec<String> =
            KAFKA_3_6_2.split(';').map(normalize).filter(|api| !api.is_empty()).collect();
        for api in APIS.iter().filter(|api| api.is_advertised_by_broker()) {
            let served = api.entry_in(KafkaVersion::V3_6).map(|it| {
                let min = if lacks_oldest_versions(api.key) { 0 } else { it.min_version };
                format!("{} {min}-{}", api.name, it.max_version)
            });
            let has = kafka.iter().find(|line| line.split(' ').next() == Some(api.name));
            assert_eq!(served.as_ref(), has);
        }
    }

    #[test]
    fn older_releases_support_fewer_versions() {
        let of = |key, release| Api::of(key).versions_in(release);
        assert_eq!(of(ApiKey::Fetch, KafkaVersion::V3_6), Some((4, 15)));
        assert_eq!(of(ApiKey::Fetch, KafkaVersion::V4_0), Some((4, 17)));
        assert_eq!(of(ApiKey::ListOffsets, KafkaVersion::V3_9), Some((0, 9)));
        assert_eq!(of(ApiKey::ListOffsets, KafkaVersion::V4_0), Some((1, 10)));
        assert_eq!(of(ApiKey::DescribeTopicPartitions, KafkaVersion::V3_7), None);
        assert_eq!(of(ApiKey::DescribeTopicPartitions, KafkaVersion::V3_8), Some((0, 0)));
        for api in APIS {
            for pair in ranges(api.key).windows(2) {
                assert!(
                    pair[0].0 < pair[1].0 && pair[0].1 <= pair[1].1 && pair[0].2 <= pair[1].2,
                    "{}",
                    api.name
                );
            }
        }
    }
}
