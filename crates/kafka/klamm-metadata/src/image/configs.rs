//! Dynamic configuration (`ConfigurationsImage`).

use klamm_sorted::SortedMap;
use klamm_wire::{KafkaVersion, StrBytes};

use crate::delta::MetadataDelta;
use crate::record::{ConfigRecord, MetadataError};

/// The type of a config resource (`ConfigResource.Type`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(i8)]
pub enum ConfigResourceKind {
    Topic = 2,
    /// A broker. The empty name is the cluster-wide default for all brokers.
    Broker = 4,
    /// A broker's logger. Never stored.
    BrokerLogger = 8,
    /// A client metrics subscription.
    ClientMetrics = 16,
    Group = 32,
}

impl ConfigResourceKind {
    /// Returns the kind for a protocol code.
    pub const fn from_code(code: i8) -> Option<Self> {
        match code {
            2 => Some(Self::Topic),
            4 => Some(Self::Broker),
            8 => Some(Self::BrokerLogger),
            16 => Some(Self::ClientMetrics),
            32 => Some(Self::Group),
            _ => None,
        }
    }

    /// Returns the kind for a protocol code, if `release` supports it.
    pub fn from_code_in(code: i8, release: KafkaVersion) -> Option<Self> {
        let since = |kind: &Self| match kind {
            Self::Topic | Self::Broker | Self::BrokerLogger => KafkaVersion::V3_3,
            Self::ClientMetrics => KafkaVersion::V3_7,
            Self::Group => KafkaVersion::V4_0,
        };
        Self::from_code(code).filter(|kind| since(kind) <= release)
    }

    /// Returns the protocol code.
    pub const fn code(self) -> i8 {
        self as i8
    }
}

/// A resource that has a configuration (`ConfigResource`).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConfigResource {
    pub kind: ConfigResourceKind,
    /// A topic name, a broker id in decimal, or a group id. Empty for the cluster-wide broker
    /// default.
    pub name: StrBytes,
}

impl ConfigResource {
    pub fn topic(name: impl Into<StrBytes>) -> Self {
        Self { kind: ConfigResourceKind::Topic, name: name.into() }
    }

    pub fn broker(id: klamm_common::NodeId) -> Self {
        Self { kind: ConfigResourceKind::Broker, name: StrBytes::from_string(id.to_string()) }
    }

    /// Returns the resource for the cluster-wide broker default.
    pub fn broker_default() -> Self {
        Self { kind: ConfigResourceKind::Broker, name: StrBytes::from_static_str("") }
    }

    pub fn group(name: impl Into<StrBytes>) -> Self {
        Self { kind: ConfigResourceKind::Group, name: name.into() }
    }
}

/// The dynamic configs of all resources. Defaults are not included.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ConfigsImage {
    resources: SortedMap<ConfigResource, SortedMap<StrBytes, StrBytes>>,
}

impl ConfigsImage {
    /// Returns the configs that are set on a resource, or `None` if there are none.
    pub fn get(&self, resource: &ConfigResource) -> Option<&SortedMap<StrBytes, StrBytes>> {
        self.resources.get(resource)
    }

    /// Returns the value of a config that is set directly on a resource.
    pub fn value(&self, resource: &ConfigResource, key: &str) -> Option<&StrBytes> {
        self.resources.get(resource)?.get(key.as_bytes())
    }

    /// Returns every resource with its configs.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&ConfigResource, &SortedMap<StrBytes, StrBytes>)> {
        self.resources.iter()
    }

    pub(crate) fn apply(
        &mut self,
        record: &ConfigRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        let kind = ConfigResourceKind::from_code(record.resource_type)
            .ok_or_else(|| MetadataError::replay("ConfigRecord", "an unknown resource type"))?;
        let resource = ConfigResource { kind, name: record.resource_name.clone() };
        delta.configs.entry(resource.clone()).or_default().insert(record.name.clone());
        match &record.value {
            Some(value) => {
                self.resources.entry(resource).or_default().insert(record.name.clone(), value.clone());
            }
            None => {
                if let Some(keys) = self.resources.get_mut(&resource) {
                    keys.remove(&record.name);
                    if keys.is_empty() {
                        self.resources.remove(&resource);
                    }
                }
            }
        }
        Ok(())
    }

    pub(crate) fn remove_topic(&mut self, name: StrBytes, delta: &mut MetadataDelta) {
        let resource = ConfigResource::topic(name);
        if let Some(keys) = self.resources.remove(&resource) {
            delta.configs.entry(resource).or_default().extend(keys.into_keys());
        }
    }
}
