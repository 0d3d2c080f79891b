//! Tests of the commands of Kafka's container images. The expected output is that of Kafka 4.4.

use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use klamm_tests::ports::ReservedPorts;

use crate::process::{KlammProcess, klamm, klamm_ok};

/// Returns a command that starts the binary under a tool's name, without inherited variables.
fn command(tool: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_klamm"));
    command.arg0(tool).env_clear();
    command
}

/// Runs a command line with `input`. Returns the exit code, stdout and stderr.
fn run_with(line: &str, variables: &[(&str, &str)], input: &str) -> (i32, String, String) {
    let mut words = line.split_whitespace();
    let mut command = command(words.next().unwrap());
    command.args(words).envs(variables.iter().copied());
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

/// Asserts that a command line succeeds, and returns its stdout.
#[track_caller]
pub(crate) fn stdout(line: &str) -> String {
    let (code, stdout, stderr) = run_with(line, &[], "");
    assert_eq!(code, 0, "{line}: {stderr}");
    stdout
}

/// Asserts that a command line exits with code 1 and this message, and returns its stdout.
#[track_caller]
fn fails(line: &str, variables: &[(&str, &str)], message: &str) -> String {
    let (code, stdout, stderr) = run_with(line, variables, "");
    assert!(code == 1 && stderr.contains(message), "{line}: exit code {code}: {stderr}");
    stdout
}

/// Runs `kafka-server-start` with an empty properties file and its logs in `dir`.
fn start_broker(dir: &Path, variables: &[(&str, &str)]) -> KlammProcess {
    let mut command = command("kafka-server-start.sh");
    command.env("KAFKA_LOG_DIRS", dir).env("KLAMM_OPTS", "--json").envs(variables.iter().copied());
    KlammProcess::spawn(command, &[&empty_properties(dir)])
}

/// Writes an empty properties file, and returns its path.
fn empty_properties(dir: &Path) -> String {
    let file = dir.join("server.properties");
    std::fs::write(&file, "").unwrap();
    file.display().to_string()
}

#[test]
fn topics_are_created_described_altered_and_deleted() {
    let cluster = KlammProcess::start(&["--brokers", "2"]);
    let topics = format!("/opt/kafka/bin/kafka-topics.sh --bootstrap-server {}", cluster.bootstrap());
    let create = format!("{topics} --create --topic orders --replica-assignment 1:2,2:1");
    assert_eq!(stdout(&format!("{topics} --list")), "\n");
    assert_eq!(stdout(&format!("{create} --config min.insync.replicas=2")), "Created topic orders.\n");
    assert_eq!(stdout(&format!("{create} --if-not-exists")), "");
    assert_eq!(
        fails(&create, &[], "TOPIC_ALREADY_EXISTS"),
        "Error while executing topic command : Topic 'orders' already exists.\n"
    );
    assert!(stdout(&format!("{topics} --create --topic=a.b --partitions 1")).starts_with("WARNING: Due to"));
    assert_eq!(stdout(&format!("{topics} --list")), "a.b\norders\n");
    assert_eq!(stdout(&format!("{topics} --list --topic ord.*,order")), "orders\n");

    let describe = format!("{topics} --describe --topic orders");
    let described = stdout(&describe);
    let (header, partitions) = described.split_once('\n').unwrap();
    assert!(header.starts_with("Topic: orders\tTopicId: "), "{header}");
    assert!(
        header.ends_with("\tPartitionCount: 2\tReplicationFactor: 2\tConfigs: min.insync.replicas=2"),
        "{header}"
    );
    assert_eq!(
        partitions,
        "\tTopic: orders\tPartition: 0\tLeader: 1\tReplicas: 1,2\tIsr: 1,2\tElr: \tLastKnownElr: \n\
         \tTopic: orders\tPartition: 1\tLeader: 2\tReplicas: 2,1\tIsr: 2,1\tElr: \tLastKnownElr: \n"
    );
    assert_eq!(stdout(&format!("{describe} --at-min-isr-partitions")), partitions);
    assert_eq!(stdout(&format!("{describe} --under-replicated-partitions --unavailable-partitions")), "");
    assert_eq!(stdout(&format!("{topics} --alter --topic orders --partitions 3")), "");
    assert!(stdout(&describe).contains("PartitionCount: 3"));

    assert_eq!(stdout(&format!("{topics} --delete --topic orders")), "");
    fails(&describe, &[], "Topic 'orders' does not exist as expected");
    assert_eq!(stdout(&format!("{topics} --delete --topic orders --if-exists")), "");
}

#[test]
fn health_checks_report_the_cluster() {
    let cluster = KlammProcess::start(&["--brokers", "1", "--racks", "a"]);
    let bootstrap = cluster.bootstrap();
    let versions = stdout(&format!("kafka-broker-api-versions --bootstrap {bootstrap}"));
    let first =
        format!("{bootstrap} (id: 1 rack: a isFenced: false) -> (\n\tProduce(0): 0 to 13 [usable: 13],\n");
    assert!(versions.starts_with(&first), "{versions}");
    let id = stdout(&format!("kafka-cluster cluster-id -b {bootstrap}"));
    let status = stdout(&format!("kafka-metadata-quorum --bootstrap-server {bootstrap} describe --status"));
    let id = id.strip_prefix("Cluster ID: ").unwrap();
    assert!(
        status.starts_with(&format!("ClusterId:              {id}LeaderId:               100\n")),
        "{status}"
    );
    stdout(&format!("cub kafka-ready -b {bootstrap} 1 30"));
    fails(&format!("ub kafka-ready 2 0 -b {bootstrap}"), &[], "expected 2 brokers, but found 1");
}

#[test]
fn health_checks_fail_without_a_broker() {
    // Port 0 accepts no connections.
    let config = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&config, "default.api.timeout.ms=200").unwrap();
    let options = format!("--bootstrap-server 127.0.0.1:0 --command-config {}", config.path().display());
    fails(&format!("kafka-topics --list {options}"), &[], "retrying for up to 200ms");
    fails(&format!("kafka-broker-api-versions {options}"), &[], "127.0.0.1:0");
    fails("cub kafka-ready -b 127.0.0.1:0 1 0", &[], "the cluster is not ready");
}

#[test]
fn unsupported_arguments_are_rejected() {
    for (line, message) in [
        ("kafka-topics --list --zookeeper zk:2181", "replace --zookeeper with --bootstrap-server"),
        ("kafka-configs --zookeeper zk:2181 --describe --topic t", "replace --zookeeper"),
        ("kafka-topics --bootstrap-server b:1 --describe --topic-id x", "does not support --topic-id"),
        ("kafka-topics --bootstrap-server b:1 --create", "--topic"),
        ("kafka-topics --bootstrap-server b:1 --list --unavailable-partitions", "cannot be used with"),
        ("kafka-console-consumer --bootstrap-server b:1 --topic t --include t", "does not support --include"),
        ("kafka-console-producer --broker-list b:1 --topic t --property parse.headers=true", "parse.headers"),
        ("kafka-cluster unregister", "does not support unregister"),
        ("cub zk-ready zk:2181 1", "does not support zk-ready"),
    ] {
        fails(line, &[], message);
    }
}

#[test]
fn console_tools_exchange_records_and_topic_configs_change() {
    let cluster = KlammProcess::start(&["--brokers", "1"]);
    let options = format!("--bootstrap-server {} --topic orders", cluster.bootstrap());
    let keyed = "--property parse.key=true --property key.separator=: --property null.marker=-";
    let (code, _, error) =
        run_with(&format!("kafka-console-producer {options} {keyed}"), &[], "k:a\n-:b\nc\n");
    assert!(code == 1 && error.contains("line 3: no key separator \":\" found"), "{error}");

    let consumer = format!("kafka-console-consumer {options} --from-beginning");
    assert_eq!(stdout(&format!("{consumer} --max-messages 1")), "a\n");
    let columns = "--property print.key=true --formatter-property print.offset=true --timeout-ms 1";
    let (code, printed, logged) = run_with(&format!("{consumer} {columns}"), &[], "");
    assert_eq!((code, &*printed), (0, "Offset:0\tk\ta\nOffset:1\tnull\tb\n"));
    assert!(logged.ends_with("Processed a total of 2 messages\n"), "{logged}");

    let configs = format!("kafka-configs {options}");
    let altered =
        stdout(&format!("{configs} --alter --add-config cleanup.policy=[compact,delete],retention.ms=5"));
    assert_eq!(altered, "Completed updating config for topic orders.\n");
    stdout(&format!("{configs} --alter --delete-config retention.ms"));
    assert_eq!(
        stdout(&format!("{configs} --describe")),
        "Dynamic configs for topic orders are:\n  cleanup.policy=compact,delete sensitive=false \
         synonyms={DYNAMIC_TOPIC_CONFIG:cleanup.policy=compact,delete, DEFAULT_CONFIG:log.cleanup.policy=delete}\n"
    );
}

#[test]
fn consume_reports_the_log_append_time() {
    let cluster =
        KlammProcess::start(&["--brokers", "1", "--config", "log.message.timestamp.type=LogAppendTime"]);
    let options = ["--bootstrap-server", cluster.bootstrap(), "orders", "--json"];
    klamm_ok(&[&["produce"], &options[..]].concat(), r#"{"value": "a", "timestamp": 5}"#);
    let record: serde_json::Value =
        serde_json::from_str(&klamm_ok(&[&["consume", "-e"], &options[..]].concat(), "")).unwrap();
    assert!(record["timestamp"].as_i64().unwrap() > 1_000_000, "{record}");
}

#[test]
fn broker_advertises_a_mapped_port_and_keeps_its_data() {
    let mut reserved = ReservedPorts::default();
    let (dir, port) = (tempfile::tempdir().unwrap(), reserved.reserve().unwrap());
    let listeners = format!("PLAINTEXT://127.0.0.1:{port}");
    let variables = [
        ("KAFKA_LISTENERS", &*listeners),
        ("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:9,"),
        ("CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw"),
    ];
    let server = format!("--bootstrap-server 127.0.0.1:{port}");
    let broker = start_broker(dir.path(), &variables);
    assert_eq!(broker.line["listeners"]["PLAINTEXT"], "localhost:9");
    assert_eq!(stdout(&format!("kafka-cluster cluster-id {server}")), "Cluster ID: 4L6g3nShT-eMCtK--X86sw\n");
    stdout(&format!("kafka-topics {server} --create --topic orders"));
    let (status, log) = broker.signal("TERM");
    assert!(status.success());
    for line in
        ["Transitioning from RECOVERY to RUNNING", "[KafkaServer id=1] started", "Kafka Server started"]
    {
        assert!(log.contains(line), "{log}");
    }
    let _broker = start_broker(dir.path(), &variables);
    assert_eq!(stdout(&format!("kafka-topics {server} --list")), "orders\n");
}

#[test]
fn fault_of_the_image_guide_is_injected_through_the_control_api() {
    let fault = "fault Produce nth=1 do=drop-response";
    assert!(include_str!("../../../../docs/guides/container-image.md").contains(fault));
    let mut reserved = ReservedPorts::default();
    let (dir, port) = (tempfile::tempdir().unwrap(), reserved.reserve().unwrap());
    let listeners = format!("PLAINTEXT://127.0.0.1:{port}");
    let variables = [("KAFKA_LISTENERS", &*listeners), ("KLAMM_OPTS", "--json --http 127.0.0.1:0")];
    let broker = start_broker(dir.path(), &variables);
    broker.http("localhost", "POST /v1/faults", fault);
    let active = broker.http("localhost", "GET /v1/faults", "");
    assert!(active.contains("Produce"), "{active}");
}

#[test]
fn scram_users_come_from_storage_format_and_kafka_configs() {
    let mut reserved = ReservedPorts::default();
    let (dir, port) = (tempfile::tempdir().unwrap(), reserved.reserve().unwrap());
    let logs = [("KAFKA_LOG_DIRS", dir.path().to_str().unwrap())];
    let (id, file) = (stdout("kafka-storage random-uuid"), empty_properties(dir.path()));
    let format = format!("kafka-storage format -t {id} -c {file} -S SCRAM-SHA-512=[name=ann,password=one]");
    assert_eq!(run_with(&format, &logs, "").0, 0);
    fails(&format, &logs, "is already formatted");
    assert_eq!(run_with(&format!("{format} --ignore-formatted"), &logs, "").0, 0);

    let listeners = format!("SASL_PLAINTEXT://127.0.0.1:{port}");
    let broker = start_broker(
        dir.path(),
        &[
            ("KAFKA_LISTENERS", &listeners),
            ("KAFKA_ADVERTISED_LISTENERS", "SASL_PLAINTEXT://localhost:9"),
            ("KAFKA_LISTENER_NAME_SASL__PLAINTEXT_SASL_ENABLED_MECHANISMS", "SCRAM-SHA-512"),
        ],
    );
    let options = |user: &str, password: &str| {
        let file = dir.path().join(format!("{user}-{password}"));
        let security = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512";
        std::fs::write(&file, format!("{security}\nsasl.username={user}\nsasl.password={password}")).unwrap();
        format!("--bootstrap-server 127.0.0.1:{port} --command-config {}", file.display())
    };
    let ann = options("ann", "one");
    assert_eq!(stdout(&format!("kafka-cluster cluster-id {ann}")), format!("Cluster ID: {id}"));
    stdout(&format!(
        "kafka-configs {ann} --alter --user bob --add-config SCRAM-SHA-512=[iterations=4097,password=two]"
    ));
    stdout(&format!("kafka-topics --list {}", options("bob", "two")));
    fails(&format!("kafka-topics --list {}", options("bob", "one")), &[], "uthentication");
    assert!(!dir.path().join("klamm/bootstrap-users.json").exists());
    // The listener that klamm adds on loopback is as secure as the configured one.
    let anonymous = klamm(&["topics", "--retry-timeout", "0s", "--bootstrap-server", broker.bootstrap()]);
    assert!(String::from_utf8_lossy(&anonymous.stderr).contains("SASL"), "{anonymous:?}");
}

#[test]
fn broker_rejects_settings_that_it_cannot_honor() {
    let dir = tempfile::tempdir().unwrap();
    let start = format!("kafka-server-start {}", empty_properties(dir.path()));
    fails("kafka-server-start /nowhere", &[], "/nowhere is not a file");
    for (variable, message) in [
        (("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@a:9093,2@b:9093"), "keep one container with one voter"),
        (("KAFKA_PROCESS_ROLES", "controller"), "give it the roles broker,controller"),
        (("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "3"), "KLAMM_OPTS to \"--brokers 3\""),
        (("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://0.0.0.0:9092"), "clients cannot connect to 0.0.0.0"),
        (("KLAMM_OPTS", "--compose /nowhere"), "/nowhere: cannot read the file"),
        (("KLAMM_OPTS", "--port 1"), "set KAFKA_LISTENERS"),
        (("KLAMM_OPTS", "--nonsense"), "KLAMM_OPTS: unexpected argument '--nonsense'"),
    ] {
        // If the setting were accepted, this directory would stop the start.
        fails(&start, &[variable, ("KAFKA_LOG_DIRS", "/dev/null/logs")], message);
    }
}

#[test]
fn one_of_several_brokers_starts_only_if_that_is_accepted() {
    let dir = tempfile::tempdir().unwrap();
    let start = format!("kafka-server-start {}", empty_properties(dir.path()));
    // This directory stops a start that has passed the check.
    let common = [("KAFKA_ZOOKEEPER_CONNECT", "zookeeper:2181"), ("KAFKA_LOG_DIRS", "/dev/null/logs")];
    let passed = "cannot read /dev/null/logs";
    for (variable, value, key) in [
        ("KAFKA_BROKER_ID", "2", "broker.id"),
        ("KAFKA_BROKER_ID", "1003", "broker.id"),
        ("KAFKA_DEFAULT_REPLICATION_FACTOR", "2", "default.replication.factor"),
        ("KAFKA_PROCESS_ROLES", "broker", "process.roles"),
    ] {
        let (variables, option) = ([&common[..], &[(variable, value)]].concat(), format!("--accept {key}"));
        fails(&start, &variables, &format!("add {option} to KLAMM_OPTS"));
        fails(&start, &[&variables[..], &[("KLAMM_OPTS", &option)]].concat(), passed);
    }
    for id in ["0", "1", "42", "101", "1001", "-1"] {
        fails(&start, &[&common[..], &[("KAFKA_BROKER_ID", id)]].concat(), passed);
    }
}

#[test]
fn overlapping_port_ranges_are_explained() {
    let dir = tempfile::tempdir().unwrap();
    let variables = [
        ("KLAMM_OPTS", "--brokers 3"),
        ("KLAMM_IN_MEMORY", "true"),
        ("KAFKA_LISTENERS", "A://127.0.0.1:29091,B://127.0.0.1:29092"),
        ("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "A:PLAINTEXT,B:PLAINTEXT"),
    ];
    let start = format!("kafka-server-start {}", empty_properties(dir.path()));
    fails(&start, &variables, "listeners A (from 29091) and B (from 29092) overlap");
}

#[test]
fn options_have_the_forms_of_kafkas_parser() {
    let cluster = KlammProcess::start(&["--brokers", "1", "--schema-registry", "0"]);
    let port = |address: &str| address.rsplit(':').next().unwrap().to_owned();
    let server = format!("--bootstrap-server :{}", port(cluster.bootstrap()));
    assert_eq!(
        stdout(&format!("kafka-topics {server} --create --if-not-exists -topic t --if-not-exists")),
        "Created topic t.\n"
    );
    assert!(stdout(&format!("kafka-broker-api-versions {server} --version")).starts_with("4.4.0"));
    let controllers = cluster.line["bootstrap_controllers"].as_str().unwrap();
    let status =
        stdout(&format!("kafka-metadata-quorum --bootstrap-controller {controllers} describe --status"));
    assert!(status.contains("LeaderId:               100\n"), "{status}");
    stdout(&format!("cub sr-ready 127.0.0.1 {} 5", port(cluster.line["schema_registry"].as_str().unwrap())));
    fails("cub sr-ready 127.0.0.1 0 0", &[], "the Schema Registry is not ready");
    stdout(&format!(
        "kafka-configs {server} --alter --entity-type brokers --entity-default --add-config log.retention.ms=5"
    ));
    assert!(
        stdout(&format!("kafka-configs {server} --describe --topic t --all")).contains("  retention.ms=5 ")
    );
}

#[test]
fn console_consumer_continues_from_the_offsets_of_its_group() {
    let cluster = KlammProcess::start(&["--brokers", "1"]);
    let server = format!("--bootstrap-server {}", cluster.bootstrap());
    let producer = format!("kafka-console-producer {server} --topic t --producer-property acks=all");
    assert_eq!(run_with(&producer, &[], "a\nb\nc\n").0, 0);
    fails(&format!("{producer} --producer-property compression.type=x"), &[], "unknown compression codec");
    let consumer =
        format!("kafka-console-consumer {server} --topic t --group g --from-beginning --max-messages 1");
    assert_eq!([stdout(&consumer), stdout(&consumer)], ["a\n", "b\n"]);

    let groups = |options: &str| {
        Vec::from_iter(stdout(&format!("kafka-consumer-groups {server} {options}")).split_whitespace())
            .join(" ")
    };
    assert_eq!(groups("--list"), "g");
    assert!(groups("--describe --group g").ends_with(" CLIENT-ID g t 0 2 3 1 - - -"));
    assert_eq!(
        groups("--reset-offsets --group g --all-topics --to-earliest"),
        "GROUP TOPIC PARTITION NEW-OFFSET g t 0 0"
    );
    assert_eq!(stdout(&consumer), "c\n");
    groups("--reset-offsets --group g --topic t:0 --to-offset 1 --execute");
    assert_eq!(stdout(&consumer), "b\n");
    groups("--delete --group g");
    assert_eq!(groups("--describe --group g"), "Error: Consumer group 'g' does not exist.");
}

#[test]
fn acls_are_added_listed_and_removed() {
    let authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    let cluster = KlammProcess::start(&[
        "--brokers",
        "1",
        "--config",
        authorizer,
        "--config",
        "super.users=User:ANONYMOUS",
    ]);
    let acls = format!("kafka-acls --bootstrap-server {}", cluster.bootstrap());
    let add = format!(
        "{acls} --add --allow-principal User:a --consumer --topic t --group g --resource-pattern-type prefixed"
    );
    stdout(&add);
    assert!(stdout(&add).contains("already exists."));
    stdout(&format!(
        "{acls} --remove --force --allow-principal User:a --operation describe --topic t --resource-pattern-type any"
    ));
    let listed = |kind: &str, name: &str| {
        format!(
            "Current ACLs for resource `ResourcePattern(resourceType={kind}, name={name}, patternType=PREFIXED)`:\n\
             \t(principal=User:a, host=*, operation=READ, permissionType=ALLOW)\n\n"
        )
    };
    assert_eq!(stdout(&format!("{acls} --list")), listed("TOPIC", "t") + &listed("GROUP", "g"));
    fails(
        &format!("{acls} --add --allow-principal User:a --operation Write --group g"),
        &[],
        "GROUP does not support",
    );
}

#[test]
fn client_commands_use_the_cluster_of_klamm_run() {
    let listed = klamm_ok(
        &["run", "--brokers", "1", "--topic", "mine", "--", env!("CARGO_BIN_EXE_klamm"), "topics", "list"],
        "",
    );
    assert!(listed.contains("mine"), "{listed}");
}
