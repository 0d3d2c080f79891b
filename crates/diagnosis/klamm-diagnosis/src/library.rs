//! Identifies the library of a client, for advice that differs between libraries.

use klamm_wire::Request;

use crate::fix::Fix;
use klamm_history::Sent;

/// The `client.id` of klamm's own requests.
pub(crate) const KLAMM_CLIENT: &str = "klamm";

/// A Kafka client library.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Library {
    /// librdkafka, or one of its bindings.
    Librdkafka,
    Java,
    /// kafka-python or aiokafka.
    Python,
    Franz,
    Sarama,
    KafkaJs,
    #[default]
    Unknown,
}

impl Library {
    /// Returns the library that a request names (KIP-511). KafkaJS and aiokafka send no name, but
    /// have a default `client.id`, and KafkaJS has its own name for an assignor.
    /// `handshake_version` is the version of the connection's ApiVersions request.
    pub(crate) fn of(sent: &Sent, handshake_version: Option<i16>) -> Option<Self> {
        match &sent.request {
            Request::ApiVersions(request) => match &*request.client_software_name {
                "apache-kafka-java" => Some(Self::Java),
                "kafka-python" => Some(Self::Python),
                "kgo" => Some(Self::Franz),
                "sarama" => Some(Self::Sarama),
                name if name.contains("rdkafka") || name.starts_with("confluent-kafka") => {
                    Some(Self::Librdkafka)
                }
                "" if &*sent.client == "kafkajs" => Some(Self::KafkaJs),
                "" if sent.client.starts_with("aiokafka-") => Some(Self::Python),
                _ => None,
            },
            // KafkaJS 2 supports no later versions. Java 2.1 to 2.3 also start with ApiVersions v2,
            // but continue with a later Metadata version.
            Request::Metadata(_) if handshake_version == Some(2) && sent.version == 6 => Some(Self::KafkaJs),
            Request::Metadata(_) if &*sent.client == "sarama" => Some(Self::Sarama),
            Request::JoinGroup(request) => {
                let is_kafkajs =
                    request.protocols.iter().any(|protocol| &*protocol.name == "RoundRobinAssigner");
                is_kafkajs.then_some(Self::KafkaJs)
            }
            _ => None,
        }
    }

    /// Returns the fix for a consumer that commits its input before its output is acknowledged.
    pub(crate) const fn commit_after_sends(self) -> Fix {
        match self {
            Self::Librdkafka => Fix::CommitAfterSendsLibrdkafka,
            Self::Java => Fix::CommitAfterSendsJava,
            Self::Python => Fix::CommitAfterSendsPython,
            Self::Franz => Fix::CommitAfterSendsFranz,
            Self::Sarama | Self::KafkaJs | Self::Unknown => Fix::CommitAfterSends,
        }
    }

    /// Returns the fix for a consumer that resets its position to the latest offset.
    pub(crate) const fn start_at_earliest(self) -> Fix {
        if matches!(self, Self::KafkaJs) { Fix::EarliestKafkaJs } else { Fix::Earliest }
    }

    /// Returns the fix for a producer that is not idempotent.
    pub(crate) const fn enable_idempotence(self) -> Fix {
        match self {
            Self::Python => Fix::IdempotencePython,
            Self::Franz => Fix::IdempotenceFranz,
            Self::Sarama => Fix::IdempotenceSarama,
            Self::KafkaJs => Fix::IdempotenceKafkaJs,
            Self::Librdkafka | Self::Java | Self::Unknown => Fix::Idempotence,
        }
    }

    /// Returns the fix for a producer that does not wait for replication.
    pub(crate) const fn acks_all(self) -> Fix {
        match self.enable_idempotence() {
            Fix::Idempotence => Fix::AcksAll,
            // The fixes for specific libraries also set the acks.
            fix => fix,
        }
    }

    /// Returns `true` if an error for one partition makes the library treat its whole Produce
    /// request as failed.
    pub(crate) const fn fails_whole_request(self) -> bool {
        matches!(self, Self::KafkaJs)
    }

    /// Returns `true` if the library's own retries keep a record's timestamp.
    pub(crate) const fn keeps_timestamps(self) -> bool {
        matches!(self, Self::Librdkafka | Self::Java | Self::Python | Self::Franz)
    }
}

/// Returns `true` for a client of Kafka Streams, whose sends and commits the application does not
/// control.
pub(crate) fn is_managed_by_streams(client: &str) -> bool {
    client.contains("-StreamThread-")
}
