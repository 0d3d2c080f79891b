//! Runs `klamm serve` with real-world configuration: a `server.properties` written for Kafka,
//! broker ids from 0, and racks.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;

use klamm::blocking::Cluster;
use klamm_tests::process::Running;
use klamm_tests::serve::{Serve, binary};
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{TIMEOUT, java, toolchain, wait_until, workspace};
use klamm_wire::api::{RequestHeader, decode_response, encode_request};
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::{DescribeConfigsRequest, ResponseKind};
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::Input;
use klamm_world::recording::RecordingReader;

/// A typical properties file, saved on Windows. `PORT` is replaced with a free port.
const SERVER_PROPERTIES: &str = "\u{FEFF}# The broker of the staging environment, Zürich
process.roles = broker,controller
node.id = 0
controller.quorum.voters = 0@localhost:9093
listeners = EXTERNAL://:PORT, INTERNAL://:0, CONTROLLER://:9093
advertised.listeners = EXTERNAL://localhost:PORT,\\
    INTERNAL://203.0.113.1:19092
listener.security.protocol.map = EXTERNAL:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name = INTERNAL
controller.listener.names = CONTROLLER
broker.rack : z\\u00fcrich
log.dirs   C:\\\\kafka\\\\logs
num.partitions = 4
num.io.threads = 16
ssl.keystore.password = ${file:/etc/kafka/secrets:keystore}
ssl.truststore.password = secret
listener.name.internal.ssl.client.auth = required
confluent.license.topic.replication.factor = 1
zookeeper.connect = localhost:2181
";

/// Starts `klamm serve --json` and waits for its ready line.
fn serve(arguments: &[&str]) -> (Running, serde_json::Value) {
    let mut command = Command::new(binary().unwrap());
    command.args(["serve", "--json"]).args(arguments);
    let name = format!("configuration-{}-{:?}", std::process::id(), std::thread::current().id());
    let process = Running::start(&name, command, &workspace::cache().join("logs")).unwrap();
    let line = wait_until(TIMEOUT, || Some(process.stdout()).filter(|output| output.contains('\n')));
    let line =
        line.unwrap_or_else(|| panic!("klamm serve printed nothing on stdout; stderr: {}", process.stderr()));
    (process, serde_json::from_str(&line).unwrap())
}

/// Returns a broker's configuration: each key's value, and whether it is sensitive.
fn describe(address: &str, broker: &str) -> BTreeMap<String, (Option<String>, bool)> {
    let (api_key, api_version) = (ApiKey::DescribeConfigs, 4);
    let resource = DescribeConfigsResource::default()
        .with_resource_type(4)
        .with_resource_name(StrBytes::from_string(broker.to_owned()))
        .with_configuration_keys(None);
    let request = Request::DescribeConfigs(DescribeConfigsRequest::default().with_resources(vec![resource]));
    let header = RequestHeader { api_key, api_version, correlation_id: 1, client_id: None };
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream.write_all(&encode_request(&header, &request).unwrap()).unwrap();
    let mut size = [0; 4];
    stream.read_exact(&mut size).unwrap();
    let mut frame = vec![0; u32::from_be_bytes(size) as usize];
    stream.read_exact(&mut frame).unwrap();
    let (_, response) = decode_response(api_key, api_version, frame.into()).unwrap();
    let ResponseKind::DescribeConfigs(response) = response else { panic!("{response:?}") };
    assert_eq!(response.results[0].error_code, 0, "{response:?}");
    let entries = response.results[0].configs.iter();
    entries
        .map(|c| (c.name.to_string(), (c.value.as_ref().map(ToString::to_string), c.is_sensitive)))
        .collect()
}

#[test]
fn kafka_server_properties_file_starts_a_cluster() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("server.properties");
    // Find two consecutive free ports, one per broker.
    let port = (33_000..35_000_u16)
        .step_by(7)
        .find(|port| (0..2).all(|i| TcpListener::bind(("127.0.0.1", port + i)).is_ok()))
        .unwrap();
    let text = SERVER_PROPERTIES.replace("PORT", &port.to_string()).replace('\n', "\r\n");
    std::fs::write(&file, text).unwrap();
    let (process, line) =
        serve(&["--properties", file.to_str().unwrap(), "--brokers", "2", "--config", "num.partitions=6"]);

    assert_eq!(
        line["brokers"],
        serde_json::json!([
            { "id": 0, "host": "localhost", "port": port },
            { "id": 1, "host": "localhost", "port": port + 1 },
        ])
    );
    let configs = describe(&format!("127.0.0.1:{}", port + 1), "1");
    let value = |name: &str| configs[name].0.as_deref();
    assert_eq!(value("num.partitions"), Some("6"), "an argument overrides the file");
    assert_eq!(value("num.io.threads"), Some("16"));
    assert_eq!(value("num.network.threads"), Some("3"));
    assert_eq!(value("broker.rack"), Some("zürich"));
    assert_eq!(value("log.dirs"), Some("C:\\kafka\\logs"));
    assert_eq!(configs["ssl.truststore.password"], (None, true));
    assert_eq!(
        process.stderr(),
        "klamm: server properties: ignored by klamm: controller.quorum.voters, num.io.threads; \
         ignored, because unknown to Kafka 4: confluent.license.topic.replication.factor, zookeeper.connect; node.id and \
         listeners are applied to the first broker, and further brokers get consecutive values; \
         broker.rack: all 2 brokers are in rack zürich; log.dirs: ignored, because logs are kept in \
         memory\n"
    );
    process.terminate(TIMEOUT).unwrap();
}

#[test]
fn invalid_configuration_is_reported_in_one_line() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("server.properties");
    let file = file.to_str().unwrap();
    let rejected = |arguments: &[&str]| {
        let output = Command::new(binary().unwrap()).arg("serve").args(arguments).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    assert_eq!(
        rejected(&["--properties", file]),
        format!("klamm: {file}: cannot read the properties file: No such file or directory\n")
    );
    std::fs::write(file, "node.id=0\n\nnum.partitions=0\n").unwrap();
    assert_eq!(
        rejected(&["--properties", file]),
        format!(
            "klamm: {file}: line 3: Invalid value 0 for configuration num.partitions: Value must be at least 1\n"
        )
    );
    std::fs::write(file, "listeners=SSL://:9093\n").unwrap();
    let output = rejected(&["--properties", file, "--port", "0"]);
    let why = "listener SSL uses TLS: ssl.keystore.location: TLS requires a private key and a certificate, \
         but none is configured";
    assert!(output.contains(why), "{output}");
    assert_eq!(
        rejected(&["--racks", "a,b,c", "--brokers", "2"]),
        "klamm: --racks lists 3 racks, but --brokers is 2\n"
    );
}

#[test]
fn builder_accepts_properties_file_and_any_broker_ids() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("server.properties");
    std::fs::write(&file, "node.id=99\nlisteners=PLAINTEXT://:9092\nnum.partitions=4\nnum.io.threads=2\n")
        .unwrap();
    let build =
        || Cluster::builder().properties(&file).port(0).config("num.partitions", "5").topic("t", -1, 2);
    let cluster = build().start_blocking().unwrap();
    assert_eq!(
        cluster.broker(98).unwrap_err().to_string(),
        "broker 98 does not exist; the brokers are 99, 100, 101"
    );
    assert!(cluster.broker(99).is_ok() && cluster.broker(101).is_ok());
    assert!(cluster.controller(102).is_ok(), "the controller id follows the broker ids");
    assert!(cluster.partition("t", 4).is_ok(), "the builder overrides the file");
    drop(cluster);
    let cluster = build().first_broker_id(0).start_blocking().unwrap();
    assert!(cluster.broker(0).is_ok() && cluster.controller(100).is_ok());
}

#[test]
fn command_line_configuration_reaches_tools_and_rack_aware_consumer() {
    if toolchain::skip("configuration", &java::PROGRAMS) {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let recording = directory.path().join("run");
    let serve = Serve::start(&[
        "--first-broker-id",
        "0",
        "--racks",
        "a,b,c",
        "--config",
        "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector",
        "--config",
        "queued.max.requests=77",
        "--config",
        "ssl.key.password=open-sesame",
        "--record",
        recording.to_str().unwrap(),
    ])
    .unwrap();
    let mut tools = Tools::start(serve.bootstrap()).unwrap();
    let mut run = |tool, arguments: &[&str]| tools.ok(tool, arguments).unwrap();

    let described =
        run(Tool::Configs, &["--describe", "--all", "--entity-type", "brokers", "--entity-name", "0"]);
    // DescribeConfigs shows that the password is set, but not its value.
    let set = "ssl.key.password=null sensitive=true synonyms={STATIC_BROKER_CONFIG:ssl.key.password=null}";
    for line in ["queued.max.requests=77 sensitive=false", set] {
        assert!(described.contains(line), "no {line:?} in {described}");
    }

    run(Tool::Topics, &["--create", "--topic", "t", "--replica-assignment", "0:1:2"]);
    let produced = ["--topic", "t", "--num-records", "5", "--record-size", "10", "--throughput", "-1"];
    run(Tool::ProducerPerfTest, &[&produced[..], &["--producer-props", "acks=all"]].concat());
    let consumed = ["--topic", "t", "--from-beginning", "--max-messages", "5", "--timeout-ms", "50000"];
    let text =
        run(Tool::ConsoleConsumer, &[&consumed[..], &["--consumer-property", "client.rack=b"]].concat());
    assert!(text.contains("Processed a total of 5 messages"), "{text}");
    assert!(serve.stop().unwrap().success());

    let recorded = std::fs::read(&recording).unwrap();
    assert!(!recorded.windows(11).any(|bytes| bytes == b"open-sesame"), "a password is in the recording");

    // Broker 0 leads the partition, and broker 1 is in rack b.
    let mut inputs = RecordingReader::start(BufReader::new(File::open(&recording).unwrap())).unwrap();
    let mut brokers = BTreeMap::new();
    let mut fetched = Vec::new();
    while let Some((_, input)) = inputs.next_input().unwrap() {
        match &input {
            Input::Connect { connection, broker, .. } => drop(brokers.insert(*connection, broker.0)),
            Input::Request(request) if request.api_key == ApiKey::Fetch => {
                fetched.push(brokers[&request.connection]);
            }
            _ => {}
        }
    }
    assert_eq!(fetched.first(), Some(&0), "the first fetch goes to the leader: {fetched:?}");
    assert!(
        fetched.contains(&1) && !fetched.contains(&2),
        "later fetches go to the broker in the consumer's rack: {fetched:?}"
    );
}
