//! Encoding and decoding of faults. A tag and the order of its fields never change once released.

use super::codec::{Decoded, Decoder, Encoder, invalid};
use super::value::{Tagged, Value, tags};
use crate::fault::{Fault, RequestFault, RequestMatch};

/// The tag of the kinds of faults that the first release had. A second tag follows it.
const ORIGINAL: u64 = 0;
/// The number that the table adds to that second tag.
const SECOND_TAGS: u64 = 1000;
/// The tag of a request fault that names a group, and has none of the later settings.
const GROUP_REQUEST: u64 = 16;
/// The tag of a request fault with any settings.
const REQUEST: u64 = 17;

tags! {
    Fault {
        1000 Request { 0: fault }
        1001 Node { node: node, fault: fault }
        1002 Network { 0: fault }
        1003 Disk { node: node, fault: fault }
        1004 Cluster { 0: fault }
        1005 Breakpoint { 0: breakpoint }
        1 LoseUnreplicatedRecords { partition: partition, on: on }
        2 RebalanceMidBatch { group: group, on: on }
        3 TimeOutNextTransaction { transactional_id: transactional_id, on: on }
        4 TimeOutTransaction { transactional_id: transactional_id }
        5 Redeliver { group: group, records: records }
        6 InsertRecord { partition: partition, key: key, value: value }
        7 RestartAtNewAddress { node: node, address: address }
        8 AddBroker { node: node, rack: rack, address: address }
        9 SchemaRegistry { 0: fault }
        10 BrokersDown {}
        11 NotEnoughReplicas { topic: topic }
        12 ExpireCredentials {}
        13 RemoveLeader { partition: partition }
        14 StaleMetadata { broker: broker }
        15 LimitApiVersion { broker: broker, api: api, version: version }
        18 ReplaceDisk { broker: broker }
        19 EndBrokerRole { broker: broker, is_graceful: is_graceful }
        20 DiskCapacity { node: node, bytes: bytes, directory: directory }
        21 SkipOffsets { partition: partition, offset: offset }
        22 Freeze {}
        23 FreezeReplica { broker: broker, partition: partition }
    }
}

/// Returns `true` if the first release could express the fault.
pub(crate) fn is_original_kind(fault: &Fault) -> bool {
    match fault {
        Fault::Request(fault) => !fault.on.names_coordinator_key() && !fault.errors_after_handling,
        _ => fault.tag() >= SECOND_TAGS,
    }
}

pub(super) fn put_original_kind(fault: &Fault, to: &mut Encoder) {
    to.varint(fault.tag() - SECOND_TAGS);
    fault.put_fields(to);
}

pub(super) fn take_original_kind(from: &mut Decoder) -> Decoded<Fault> {
    Fault::take_fields(from.varint()?.saturating_add(SECOND_TAGS), from)
}

impl Value for Fault {
    fn put(&self, to: &mut Encoder) {
        match self {
            _ if is_original_kind(self) => {
                to.varint(ORIGINAL);
                put_original_kind(self, to);
            }
            Self::Request(fault) => {
                match (&fault.on.group, &fault.on.transactional_id, fault.errors_after_handling) {
                    (Some(group), None, false) => {
                        to.varint(GROUP_REQUEST);
                        group.put(to);
                        fault.put(to);
                    }
                    (group, transactional_id, errors_after_handling) => {
                        to.varint(REQUEST);
                        fault.put(to);
                        group.put(to);
                        transactional_id.put(to);
                        errors_after_handling.put(to);
                    }
                }
            }
            _ => {
                to.varint(self.tag());
                self.put_fields(to);
            }
        }
    }

    fn take(from: &mut Decoder) -> Decoded<Self> {
        match from.varint()? {
            ORIGINAL => take_original_kind(from),
            GROUP_REQUEST => {
                let group = Value::take(from)?;
                let mut fault = RequestFault::take(from)?;
                fault.on.group = Some(group);
                Ok(fault.into())
            }
            REQUEST => {
                let mut fault = RequestFault::take(from)?;
                fault.on.group = Value::take(from)?;
                fault.on.transactional_id = Value::take(from)?;
                fault.errors_after_handling = Value::take(from)?;
                Ok(fault.into())
            }
            tag if tag >= SECOND_TAGS => invalid(format!("unknown Fault tag {tag}")),
            tag => Self::take_fields(tag, from),
        }
    }
}

/// Encodes the settings that the first release had.
impl Value for RequestFault {
    fn put(&self, to: &mut Encoder) {
        self.on.api.put(to);
        self.on.client_id.put(to);
        self.on.connection.put(to);
        self.on.from.put(to);
        self.on.to.put(to);
        self.on.topic.put(to);
        self.on.partition.put(to);
        self.on.skip.put(to);
        self.on.count.put(to);
        self.on.chance.put(to);
        self.action.put(to);
    }

    fn take(from: &mut Decoder) -> Decoded<Self> {
        let on = RequestMatch {
            api: Value::take(from)?,
            client_id: Value::take(from)?,
            connection: Value::take(from)?,
            from: Value::take(from)?,
            to: Value::take(from)?,
            topic: Value::take(from)?,
            partition: Value::take(from)?,
            skip: Value::take(from)?,
            count: Value::take(from)?,
            chance: Value::take(from)?,
            ..RequestMatch::default()
        };
        Ok(on.then(Value::take(from)?))
    }
}
