//! Steps that create, expand, describe and delete topics.

use klamm_wire::ApiKey;
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::describe_topic_partitions_request::TopicRequest;
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{CreatePartitionsRequest, DescribeTopicPartitionsRequest, MetadataRequest};

use super::{Area, Kind, Step, Walk};
use crate::session::topic;
use crate::subjects::requests;

/// Topics that these steps create and delete. No other steps use them.
const MADE: &[(&str, u64)] = &[("d", 4), ("e", 2)];

pub(crate) const METADATA: Kind = Kind {
    name: "metadata",
    area: Area::Topics,
    api: ApiKey::Metadata,
    versions: None,
    often: 3,
    fields: &[
        ("topic", &[("d", 4), ("e", 2), ("a", 2), ("c", 1), ("none", 1)]),
        ("by", &[("name", 4), ("id", 1)]),
    ],
    run: |w, step| {
        let (name, id) = w.topic(step.word("topic"))?;
        let by_id = step.word("by") == "id" && step.version >= 12;
        let asked = MetadataRequestTopic::default();
        let asked =
            if by_id { asked.with_name(None).with_topic_id(id) } else { asked.with_name(Some(topic(&name))) };
        let request = MetadataRequest::default().with_topics(Some(vec![asked]));
        w.s.on(1);
        if step.version >= 4 {
            return w.ask(step, request.with_allow_auto_topic_creation(false)).map(drop);
        }
        // These versions always auto-create the requested topic.
        if !w.topics.contains_key(step.word("topic")) {
            w.note(&"not asked");
            return Ok(());
        }
        w.ask(step, request).map(drop)
    },
};

pub(crate) const DESCRIBE_PARTITIONS: Kind = Kind {
    name: "describe-topic",
    area: Area::Topics,
    api: ApiKey::DescribeTopicPartitions,
    versions: None,
    often: 2,
    fields: &[
        ("topic", &[("d", 4), ("e", 2), ("a", 2), ("c", 1), ("none", 1)]),
        ("limit", &[("2000", 5), ("1", 2), ("2", 1), ("0", 1)]),
    ],
    run: |w, step| {
        let (name, _) = w.topic(step.word("topic"))?;
        let request = DescribeTopicPartitionsRequest::default()
            .with_topics(vec![TopicRequest::default().with_name(topic(&name))])
            .with_response_partition_limit(step.number("limit")?);
        w.s.on(1);
        w.ask(step, request).map(drop)
    },
};

pub(crate) const CREATE: Kind = Kind {
    name: "create-topic",
    area: Area::Topics,
    api: ApiKey::CreateTopics,
    versions: None,
    often: 5,
    fields: &[
        ("topic", MADE),
        ("partitions", &[("1", 4), ("3", 2), ("0", 1), ("-1", 1)]),
        ("replicas", &[("1", 4), ("2", 1), ("4", 1), ("0", 1), ("-1", 1)]),
        ("validate", &[("no", 5), ("yes", 1)]),
    ],
    run: |w, step| {
        let word = step.word("topic");
        let name = w.called(word);
        let new = requests::new_topic(&name, step.number("partitions")?, step.number("replicas")?);
        let request = requests::create_topics(vec![new]).with_validate_only(step.word("validate") == "yes");
        w.s.on(1);
        // The suites cover the configs.
        let answer = w.ask_part(step, &request, |answer| {
            answer.topics.iter_mut().for_each(|topic| topic.configs = None);
        })?;
        let taken = answer.is_some_and(|answer| answer.topics.iter().all(|topic| topic.error_code == 0));
        if taken && step.word("validate") == "no" {
            let id = w.s.settle(&name)?;
            w.topics.insert(word, id);
        }
        Ok(())
    },
};

pub(crate) const CREATE_PARTITIONS: Kind = Kind {
    name: "create-partitions",
    area: Area::Topics,
    api: ApiKey::CreatePartitions,
    versions: None,
    often: 2,
    fields: &[
        ("topic", MADE),
        ("count", &[("4", 3), ("5", 2), ("2", 2), ("0", 1), ("-1", 1)]),
        ("validate", &[("no", 5), ("yes", 1)]),
    ],
    run: |w, step| {
        let name = w.called(step.word("topic"));
        let grown = CreatePartitionsTopic::default()
            .with_name(topic(&name))
            .with_count(step.number("count")?)
            .with_assignments(None);
        let request = CreatePartitionsRequest::default()
            .with_topics(vec![grown])
            .with_timeout_ms(30_000)
            .with_validate_only(step.word("validate") == "yes");
        w.s.on(1);
        let answer = w.ask(step, request)?;
        let taken = answer.is_some_and(|answer| answer.results.iter().all(|topic| topic.error_code == 0));
        if taken && step.word("validate") == "no" {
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
    w.s.settle(name).map(drop)
}

pub(crate) const DELETE: Kind = Kind {
    name: "delete-topic",
    area: Area::Topics,
    api: ApiKey::DeleteTopics,
    versions: None,
    often: 2,
    fields: &[("topic", MADE)],
    run: |w, step| {
        let word = step.word("topic");
        let name = w.called(word);
        w.s.on(1);
        w.ask(step, requests::delete_topics(step.version, &[&name]))?;
        if w.topics.remove(word).is_some() {
            w.s.forget(&name)?;
        }
        Ok(())
    },
};
