//! Looks up the compression codec that each topic requires for the batches of a Produce request.
//! This runs before the request is handled, so that the caller can recompress without blocking
//! other requests.

use klamm_common::TopicPartition;
use klamm_wire::messages::ProduceRequest;
use klamm_wire::record::inspect::InspectedProduce;
use klamm_wire::record::recompress::{Codec, Codecs};

use crate::components::BrokerComponents;

/// Returns the codecs to recompress the batches with, or `None` if no batch needs it.
pub(crate) fn codecs(
    broker: &BrokerComponents,
    request: &ProduceRequest,
    version: i16,
    inspected: &InspectedProduce,
) -> Option<Codecs> {
    let codec = |topic: usize, at: usize| -> Option<Codec> {
        let batch = inspected.get(topic)?.get(at)?.as_ref().ok()?.first()?;
        let topic = &request.topic_data[topic];
        let name = if version < 13 {
            topic.name.0.clone()
        } else {
            broker.services.metadata().topic_name(topic.topic_id)?
        };
        let name = TopicPartition::new(name, topic.partition_data[at].index);
        let codec =
            broker.replica_manager.replicas.by_name(&name)?.log.config().codec_for(&batch.batch.header)?;
        batch.recoded.is_none().then_some(codec)
    };
    let indexes = || request.topic_data.iter().map(|topic| 0..topic.partition_data.len()).enumerate();
    if !indexes().any(|(topic, mut partitions)| partitions.any(|at| codec(topic, at).is_some())) {
        return None;
    }
    Some(indexes().map(|(topic, partitions)| partitions.map(|at| codec(topic, at)).collect()).collect())
}
