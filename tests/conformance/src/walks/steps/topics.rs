//! Steps that create, expand, describe and delete topics.

use klamm_wire::ApiKey;
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::describe_topic_partitions_request::TopicRequest;
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{CreatePartitionsRequest, DescribeTopicPartitionsRequest, MetadataRequest};

use super::{Area, Kind, Step, Walk};
use crate::session::topic;
use crate::suites::requests;

/// Topics that these steps create and delete. No other steps use them.
const DYNAMIC_TOPICS: &[(&str, u64)] = &[("d", 4), ("e", 2)];

pub(crate) const METADATA: Kind = Kind {
    name: "metadata",
    area: Area::Topics,
    api: ApiKey::Metadata,
    versions: None,
    weight: 3,
    fields: &[
        ("topic", &[("d", 4), ("e", 2), ("a", 2), ("c", 1), ("none", 1)]),
        ("by", &[("name", 4), ("id", 1)]),
    ],
    run: |w, step| {
        let (name, id) = w.topic(step.value("topic"))?;
        let by_id = step.value("by") == "id" && step.version >= 12;
        let requested = MetadataRequestTopic::default();
        let requested = if by_id {
            requested.with_name(None).with_topic_id(id)
        } else {
            requested.with_name(Some(topic(&name)))
        };
        let request = MetadataRequest::default().with_topics(Some(vec![requested]));
        w.s.on(1);
        if step.version >= 4 {
            return w.call(step, request.with_allow_auto_topic_creation(false)).map(drop);
        }
        // These versions always auto-create the requested topic.
        if !w.topics.contains_key(step.value("topic")) {
            w.note(&"not sent");
            return Ok(());
        }
        w.call(step, request).map(drop)
    },
};

pub(crate) const DESCRIBE_PARTITIONS: Kind = Kind {
    name: "describe-topic",
    area: Area::Topics,
    api: ApiKey::DescribeTopicPartitions,
    versions: None,
    weight: 2,
    fields: &[
        ("topic", &[("d", 4), ("e", 2), ("a", 2), ("c", 1), ("none", 1)]),
        ("limit", &[("2000", 5), ("1", 2), ("2", 1), ("0", 1)]),
    ],
    run: |w, step| {
        let (name, _) = w.topic(step.value("topic"))?;
        let request = DescribeTopicPartitionsRequest::default()
            .with_topics(vec![TopicRequest::default().with_name(topic(&name))])
            .with_response_partition_limit(step.number("limit")?);
        w.s.on(1);
        w.call(step, request).map(drop)
    },
};

pub(crate) const CREATE: Kind = Kind {
    name: "create-topic",
    area: Area::Topics,
    api: ApiKey::CreateTopics,
    versions: None,
    weight: 5,
    fields: &[
        ("topic", DYNAMIC_TOPICS),
        ("partitions", &[("1", 4), ("3", 2), ("0", 1), ("-1", 1)]),
        ("replicas", &[("1", 4), ("2", 1), ("4", 1), ("0", 1), ("-1", 1)]),
        ("validate", &[("no", 5), ("yes", 1)]),
    ],
    run: |w, step| {
        let symbol = step.value("topic");
        let name = w.resource_name(symbol);
        let new = requests::new_topic(&name, step.number("partitions")?, step.number("replicas")?);
        let request = requests::create_topics(vec![new]).with_validate_only(step.value("validate") == "yes");
        w.s.on(1);
        // The suites cover the configs.
        let response = w.call_redacted(step, &request, |response| {
            response.topics.iter_mut().for_each(|topic| topic.configs = None);
        })?;
        let accepted =
            response.is_some_and(|response| response.topics.iter().all(|topic| topic.error_code == 0));
        if accepted && step.value("validate") == "no" {
            let id = w.s.wait_for_topic(&name)?;
            w.topics.insert(symbol, id);
        }
        Ok(())
    },
};

pub(crate) const CREATE_PARTITIONS: Kind = Kind {
    name: "create-partitions",
    area: Area::Topics,
    api: ApiKey::CreatePartitions,
    versions: None,
    weight: 2,
    fields: &[
        ("topic", DYNAMIC_TOPICS),
        ("count", &[("4", 3), ("5", 2), ("2", 2), ("0", 1), ("-1", 1)]),
        ("validate", &[("no", 5), ("yes", 1)]),
    ],
    run: |w, step| {
        let name = w.resource_name(step.value("topic"));
        let grown = CreatePartitionsTopic::default()
            .with_name(topic(&name))
            .with_count(step.number("count")?)
            .with_assignments(None);
        let request = CreatePartitionsRequest::default()
            .with_topics(vec![grown])
            .with_timeout_ms(30_000)
            .with_validate_only(step.value("validate") == "yes");
        w.s.on(1);
        let response = w.call(step, request)?;
        let accepted =
            response.is_some_and(|response| response.results.iter().all(|topic| topic.error_code == 0));
        if accepted && step.value("validate") == "no" {
            grown_to(w, &name, step)?;
        }
        Ok(())
    },
};

/// Waits until every broker reports the step's partition count.
fn grown_to(w: &mut Walk, name: &str, step: &Step) -> anyhow::Result<()> {
    let count: usize = step.number("count")?;
    for broker in [1, 2, 3] {
        let known = klamm_tests::wait_until(klamm_tests::TIMEOUT, || {
            let metadata = w.s.on(broker).metadata(name).ok()?;
            (metadata.topics.first()?.partitions.len() == count).then_some(())
        });
        anyhow::ensure!(
            known.is_some(),
            "timed out waiting for broker {broker} to report {count} partitions of {name}"
        );
    }
    w.s.wait_for_topic(name).map(drop)
}

pub(crate) const DELETE: Kind = Kind {
    name: "delete-topic",
    area: Area::Topics,
    api: ApiKey::DeleteTopics,
    versions: None,
    weight: 2,
    fields: &[("topic", DYNAMIC_TOPICS)],
    run: |w, step| {
        let symbol = step.value("topic");
        let name = w.resource_name(symbol);
        w.s.on(1);
        w.call(step, requests::delete_topics(step.version, &[&name]))?;
        if w.topics.remove(symbol).is_some() {
            w.s.wait_for_deletion(&name)?;
        }
        Ok(())
    },
};
