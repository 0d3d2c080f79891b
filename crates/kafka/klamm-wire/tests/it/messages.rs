//! Tests the generated messages that replace `kafka-protocol`'s. In versions that both have, they
//! must read and write the same bytes. In versions that only klamm has, they must round-trip.

use std::fmt::Debug;

use bytes::{Bytes, BytesMut};
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Message, Request};
use proptest::collection::vec;
use proptest::prelude::*;

/// Generates bytes that often form a valid message, with short lengths and no multi-byte varints.
fn plausible() -> impl Strategy<Value = Bytes> {
    let byte = prop_oneof![3 => Just(0u8), 12 => Just(1), 4 => Just(2), 2 => Just(3), 1 => 0x20u8..0x80];
    vec(byte, 0..400).prop_map(Bytes::from)
}

fn read<M: Decodable>(bytes: &Bytes, version: i16) -> Option<(M, usize)> {
    let mut rest = bytes.clone();
    let message = M::decode(&mut rest, version).ok()?;
    Some((message, rest.len()))
}

fn encode(message: &impl Encodable, version: i16) -> Bytes {
    let mut out = BytesMut::new();
    message.encode(&mut out, version).expect("a decoded message can be encoded");
    assert_eq!(message.compute_size(version).expect("a decoded message has a size"), out.len());
    out.freeze()
}

/// Checks that klamm's message round-trips in a version.
fn assert_round_trips<M: Message + Decodable + Encodable + PartialEq + Debug>(bytes: &Bytes, version: i16) {
    let Some((message, _)) = read::<M>(bytes, version) else { return };
    let bytes = encode(&message, version);
    assert_eq!(read::<M>(&bytes, version), Some((message, 0)), "v{version}");
}

/// Checks that klamm's and `kafka-protocol`'s messages agree in a version that both have.
/// `kafka-protocol` also accepts null in non-nullable fields, so only input that klamm accepts is
/// compared.
fn assert_same_encoding<M, K>(bytes: &Bytes, version: i16)
where
    M: Message + Decodable + Encodable + HeaderVersion + PartialEq + Debug,
    K: Decodable + Encodable + HeaderVersion,
{
    assert_eq!(M::header_version(version), K::header_version(version), "v{version}");
    assert_round_trips::<M>(bytes, version);
    let Some((ours, left)) = read::<M>(bytes, version) else { return };
    let theirs = read::<K>(bytes, version).map(|(_, left)| left);
    assert_eq!(theirs, Some(left), "v{version}: {ours:?}");
    let bytes = encode(&ours, version);
    let theirs = read::<K>(&bytes, version).map(|(theirs, left)| (encode(&theirs, version), left));
    assert_eq!(theirs, Some((bytes, 0)), "v{version}: {ours:?}");
}

fn compare<M, K>(bytes: &Bytes)
where
    M: Message + Decodable + Encodable + HeaderVersion + PartialEq + Debug,
    K: Message + Decodable + Encodable + HeaderVersion,
{
    for version in M::VERSIONS.min..=M::VERSIONS.max {
        match (K::VERSIONS.min..=K::VERSIONS.max).contains(&version) {
            true => assert_same_encoding::<M, K>(bytes, version),
            false => assert_round_trips::<M>(bytes, version),
        }
    }
}

macro_rules! messages {
    ($($test:ident: $request:ident;)*) => {
        proptest! {
            $(#[test]
            fn $test(bytes in plausible()) {
                type Ours = klamm_wire::messages::$request;
                type Theirs = kafka_protocol::messages::$request;
                assert_eq!(Ours::KEY, Theirs::KEY);
                let (ours, theirs) = (Ours::VERSIONS, Theirs::VERSIONS);
                assert!(ours.min < theirs.min || ours.max > theirs.max, "kafka-protocol has these versions");
                compare::<Ours, Theirs>(&bytes);
                compare::<<Ours as Request>::Response, <Theirs as Request>::Response>(&bytes);
            })*
        }
    };
}

messages! {
    alter_replica_log_dirs: AlterReplicaLogDirsRequest;
    create_topics: CreateTopicsRequest;
    delete_topics: DeleteTopicsRequest;
    describe_configs: DescribeConfigsRequest;
    describe_log_dirs: DescribeLogDirsRequest;
    list_offsets: ListOffsetsRequest;
    offset_commit: OffsetCommitRequest;
    offset_fetch: OffsetFetchRequest;
    offset_for_leader_epoch: OffsetForLeaderEpochRequest;
    write_txn_markers: WriteTxnMarkersRequest;
}

/// Enough generated inputs must decode for the comparisons to be meaningful.
#[test]
fn generated_bytes_often_decode_as_messages() {
    use proptest::strategy::ValueTree;
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let (mut requests, mut responses) = (0, 0);
    for _ in 0..200 {
        let bytes = plausible().new_tree(&mut runner).unwrap().current();
        requests += i32::from(read::<klamm_wire::messages::OffsetCommitRequest>(&bytes, 9).is_some());
        responses += i32::from(read::<klamm_wire::messages::OffsetCommitResponse>(&bytes, 9).is_some());
    }
    assert!(requests > 40 && responses > 40, "{requests}, {responses}");
}
