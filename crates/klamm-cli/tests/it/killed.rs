//! Tests killing `klamm serve --data-dir` while producers are writing.

use std::collections::VecDeque;
use std::io::{self, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use klamm_wire::api::{RequestHeader, decode_response, encode_request};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{ProduceRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, BatchBuilder, Request};

use crate::process::{KlammProcess, klamm_ok};

const PARTITIONS: i32 = 3;
/// Number of records in flight per partition.
const WINDOW: usize = 16;
/// Large enough that a few hundred records exceed what the machine writes in one operation.
const PADDING: usize = 20_000;

/// The offset and value of each acknowledged record.
type Acknowledged = Mutex<Vec<(usize, String)>>;

fn send(stream: &mut TcpStream, partition: i32, value: &str) -> io::Result<()> {
    let mut batch = BatchBuilder::new();
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis();
    batch.push(i64::try_from(now).unwrap(), None, Some(value.as_bytes()), &[]);
    let data = PartitionProduceData::default()
        .with_index(partition)
        .with_records(Some(batch.build().unwrap().to_bytes()));
    let topic = TopicProduceData::default().with_name(TopicName("t".into())).with_partition_data(vec![data]);
    let request =
        ProduceRequest::default().with_acks(-1).with_timeout_ms(30_000).with_topic_data(vec![topic]);
    let header = RequestHeader {
        api_key: ApiKey::Produce,
        api_version: 9,
        correlation_id: 0,
        client_id: Some("killed".into()),
    };
    stream.write_all(&encode_request(&header, &Request::Produce(request)).unwrap())
}

/// Reads the next Produce response and returns its base offset or error code.
fn read_response(stream: &mut TcpStream) -> io::Result<Result<i64, i16>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let mut frame = vec![0; u32::from_be_bytes(length) as usize];
    stream.read_exact(&mut frame)?;
    let (_, response) = decode_response(ApiKey::Produce, 9, frame.into()).unwrap();
    let ResponseKind::Produce(response) = response else { panic!("{response:?}") };
    let partition = &response.responses[0].partition_responses[0];
    Ok(if partition.error_code == 0 { Ok(partition.base_offset) } else { Err(partition.error_code) })
}

/// Produces numbered records until the connection fails.
fn write(bootstrap: &str, partition: i32, round: usize, acknowledged: &Acknowledged) {
    let mut numbers = 0..;
    let mut value = || format!("{round}/{}/{}", numbers.next().unwrap(), "x".repeat(PADDING));
    let record_ack =
        |offset: i64, value| acknowledged.lock().unwrap().push((usize::try_from(offset).unwrap(), value));
    let first = value();
    // Find the leader by trying each broker in turn. Leadership may still be changing.
    let leader = bootstrap.split(',').cycle().find_map(|address| {
        let mut stream = TcpStream::connect(address).ok()?;
        send(&mut stream, partition, &first).ok()?;
        record_ack(read_response(&mut stream).ok()?.ok()?, first.clone());
        Some(stream)
    });
    let (mut stream, mut sent) = (leader.unwrap(), VecDeque::new());
    loop {
        while sent.len() < WINDOW {
            let value = value();
            if send(&mut stream, partition, &value).is_err() {
                return;
            }
            sent.push_back(value);
        }
        let Ok(offset) = read_response(&mut stream) else { return };
        record_ack(offset.expect("the leader does not change"), sent.pop_front().unwrap());
    }
}

#[test]
fn acknowledged_records_survive_sigkill() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    let arguments = ["--topic", "t:3:3", "--data-dir", data.to_str().unwrap()];
    let acknowledged: Vec<_> = (0..PARTITIONS).map(|_| Acknowledged::default()).collect();
    let count = |list: &Acknowledged| list.lock().unwrap().len();
    for (round, enough) in [20, 90, 50].into_iter().enumerate() {
        let before: Vec<_> = acknowledged.iter().map(count).collect();
        let served = KlammProcess::start(&arguments);
        let bootstrap = served.bootstrap().to_owned();
        std::thread::scope(|scope| {
            for (partition, acknowledged) in (0..).zip(&acknowledged) {
                let bootstrap = &bootstrap;
                scope.spawn(move || write(bootstrap, partition, round, acknowledged));
            }
            let started_at = Instant::now();
            while acknowledged.iter().zip(&before).any(|(list, before)| count(list) < before + enough) {
                assert!(
                    started_at.elapsed() < Duration::from_secs(60),
                    "timed out waiting for acknowledgements"
                );
                std::thread::sleep(Duration::from_millis(1));
            }
            served.signal("KILL");
        });

        let served = KlammProcess::start(&arguments);
        for (partition, acknowledged) in acknowledged.iter().enumerate() {
            let partition = partition.to_string();
            let consume = [
                "consume",
                "--bootstrap-server",
                served.bootstrap(),
                "t",
                "--exit",
                "--partition",
                &partition,
            ];
            let text = klamm_ok(&consume, "");
            // The value is the third column, after the position and the key.
            let values: Vec<_> = text.lines().filter_map(|line| line.split('\t').nth(2)).collect();
            for (offset, value) in &*acknowledged.lock().unwrap() {
                assert_eq!(values.get(*offset), Some(&value.as_str()), "offset {offset} of t-{partition}");
            }
            // Any unacknowledged records in the log are in the order in which they were sent.
            let sent = |value: &str| {
                let mut words = value.split('/').map(|word| word.parse::<usize>().ok());
                (words.next().flatten().unwrap(), words.next().flatten().unwrap())
            };
            for pair in values.windows(2) {
                let ((round, number), next) = (sent(pair[0]), sent(pair[1]));
                assert!(next == (round, number + 1) || next == (round + 1, 0), "{round}/{number}, {next:?}");
            }
        }
        served.signal("KILL");
    }
}
