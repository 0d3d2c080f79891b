//! Steps that query a partition's log or delete its records.

use klamm_wire::ApiKey;
use klamm_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use klamm_wire::messages::{BrokerId, OffsetForLeaderEpochRequest};

use super::{Area, BROKER, Kind, PARTITION, TOPIC};
use crate::session::topic;
use crate::suites::requests;

pub(crate) const LIST_OFFSETS: Kind = Kind {
    name: "list-offsets",
    area: Area::Records,
    api: ApiKey::ListOffsets,
    versions: None,
    weight: 4,
    fields: &[
        ("topic", TOPIC),
        ("partition", PARTITION),
        (
            "at",
            &[
                ("-1", 6),
                ("-2", 3),
                ("-3", 2),
                ("-4", 1),
                ("-5", 1),
                ("-6", 1),
                ("0", 1),
                ("1600000000000", 1),
                ("1600000001000", 2),
                ("1600000009000", 1),
            ],
        ),
        ("isolation", &[("0", 3), ("1", 2)]),
        ("epoch", &[("-1", 8), ("0", 2), ("7", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let target = w.use_leader(step)?;
        let epoch = if step.version < 4 { -1 } else { step.number("epoch")? };
        let request = requests::list_offsets(&target.name, target.partition, step.number("at")?, epoch);
        let isolation = if step.version < 2 { 0 } else { step.number("isolation")? };
        w.call(step, request.with_isolation_level(isolation)).map(drop)
    },
};

pub(crate) const DELETE_RECORDS: Kind = Kind {
    name: "delete-records",
    area: Area::Records,
    api: ApiKey::DeleteRecords,
    versions: None,
    weight: 1,
    fields: &[
        ("topic", TOPIC),
        ("partition", PARTITION),
        ("before", &[("2", 4), ("3", 3), ("1", 2), ("0", 1), ("-1", 2), ("100", 1), ("-2", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let target = w.use_leader(step)?;
        let request = requests::delete_records(&target.name, target.partition, step.number("before")?);
        w.call(step, request).map(drop)
    },
};

pub(crate) const EPOCH_END: Kind = Kind {
    name: "epoch-end",
    area: Area::Records,
    api: ApiKey::OffsetForLeaderEpoch,
    versions: None,
    weight: 1,
    fields: &[
        ("topic", TOPIC),
        ("partition", PARTITION),
        ("epoch", &[("0", 6), ("1", 1), ("-1", 1)]),
        ("current", &[("-1", 6), ("0", 2), ("5", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let target = w.use_leader(step)?;
        let requested = OffsetForLeaderPartition::default()
            .with_partition(target.partition)
            .with_current_leader_epoch(step.number("current")?)
            .with_leader_epoch(step.number("epoch")?);
        let requested =
            OffsetForLeaderTopic::default().with_topic(topic(&target.name)).with_partitions(vec![requested]);
        let request = OffsetForLeaderEpochRequest::default().with_topics(vec![requested]);
        let has_replica_id = step.version >= 3;
        w.call(step, if has_replica_id { request.with_replica_id(BrokerId(-1)) } else { request }).map(drop)
    },
};

pub(crate) const PRODUCERS: Kind = Kind {
    name: "describe-producers",
    area: Area::Records,
    api: ApiKey::DescribeProducers,
    versions: None,
    weight: 2,
    fields: &[("topic", TOPIC), ("partition", PARTITION), ("broker", BROKER)],
    run: |w, step| {
        let target = w.use_leader(step)?;
        w.call(step, requests::producers(&target.name, &[target.partition])).map(drop)
    },
};
