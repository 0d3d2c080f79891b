//! Tests of `klamm serve --compose` and `--from-env`.

use std::net::TcpListener;
use std::process::Command;

use klamm_net::tls::ca::{CertificateAuthority, Validity, key_store};
use tempfile::TempDir;

use crate::process::{KlammProcess, klamm, klamm_ok};

/// A directory with a compose file.
struct Project(TempDir);

impl Project {
    fn new(compose: &str) -> Self {
        let project = Self(tempfile::tempdir().unwrap());
        project.write("compose.yml", compose);
        project
    }

    /// Writes a file, and returns its path.
    fn write(&self, name: &str, contents: impl AsRef<[u8]>) -> String {
        std::fs::write(self.path(name), contents).unwrap();
        self.path(name)
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// Returns a command whose state directory is in the project.
    fn klamm(&self) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_klamm"));
        command.env("XDG_STATE_HOME", self.path("state")).env_remove("KLAMM_IN_MEMORY");
        command
    }

    fn serve(&self, arguments: &[&str]) -> KlammProcess {
        let file = self.path("compose.yml");
        KlammProcess::spawn(self.klamm(), &[&["serve", "--json", "--compose", &file], arguments].concat())
    }

    /// Returns the stderr of a `klamm run` that must fail to start.
    fn rejection(&self, arguments: &[&str]) -> String {
        let mut command = self.klamm();
        command.args(["run", "--port", "0", "--compose", &self.path("compose.yml")]).args(arguments);
        let output = command.args(["--", env!("CARGO_BIN_EXE_klamm"), "--version"]).output().unwrap();
        let printed = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{printed}");
        printed
    }

    /// Returns the error of a start that must fail, without the name of the compose file.
    fn error(&self) -> String {
        let file = self.path("compose.yml");
        let output = self.klamm().args(["serve", "--compose", &file]).output().unwrap();
        let printed = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{printed}");
        let message = printed.lines().last().and_then(|line| line.strip_prefix(&format!("klamm: {file}: ")));
        message.unwrap_or_else(|| panic!("the file is not named: {printed}")).to_owned()
    }
}

/// Returns free ports below the range from which the operating system assigns them.
fn free_ports<const N: usize>(from: u16) -> [u16; N] {
    let first = from + u16::try_from(std::process::id() % 400).unwrap();
    let mut ports = (first..).step_by(7).filter(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok());
    std::array::from_fn(|_| ports.next().unwrap())
}

fn assert_round_trip(client: &[&str], topic: &str) {
    klamm_ok(&[&["produce", topic], client].concat(), "record\n");
    assert_eq!(
        klamm_ok(&[&["consume", topic, "--from-beginning", "-e", "--raw"], client].concat(), ""),
        "record\n"
    );
}

#[test]
fn brokers_serve_clients_on_their_published_ports() {
    let [low, high] = free_ports(13_000);
    let broker = |id: u16, port: u16| {
        format!(
            "
  kafka{id}:
    image: confluentinc/cp-kafka:7.6.0
    ports: ['{port}:9092']
    environment:
      KAFKA_BROKER_ID: {id}
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_LISTENERS: IN://0.0.0.0:19092,OUT://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: IN://kafka{id}:19092,OUT://localhost:{port}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: IN:PLAINTEXT,OUT:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: IN
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: 'false'
      KAFKA_NUM_PARTITION: 2"
        )
    };
    let init = "\n  init: {image: confluentinc/cp-kafka, command: kafka-topics --create --topic orders}";
    let project = Project::new(&format!("services:{}{}{init}", broker(5, high), broker(6, low)));
    let served = project.serve(&[]);
    assert_eq!(served.bootstrap(), format!("localhost:{high},localhost:{low}"));
    assert_eq!(served.line["brokers"][1]["id"], 6);
    assert_round_trip(&["--bootstrap-server", &format!("localhost:{low}")], "orders");
    let internal = served.line["listeners"]["IN"].as_str().unwrap();
    assert!(klamm_ok(&["topics", "list", "--bootstrap-server", internal], "").contains("orders"));
    let warnings = [
        "listener IN is not published, so it uses free ports of localhost; for containers, add --host 0.0.0.0 \
         --advertise kafka5",
        "ignored, because unknown to Kafka 4: num.partition (did you mean num.partitions?), zookeeper.connect",
    ];
    let file = project.path("compose.yml");
    assert_eq!(
        served.line["warnings"],
        serde_json::json!(warnings.map(|warning| format!("{file}: {warning}")))
    );

    assert_eq!(
        project.error(),
        format!(
            "port {high} of service kafka5 is already in use; stop what uses it, such as the container \
             (`docker compose stop kafka5`), or use --port 0 to pick free ports"
        )
    );
    assert_round_trip(&["--bootstrap-server", project.serve(&["--port", "0"]).bootstrap()], "orders");
}

#[test]
fn mounted_keystore_and_jaas_file_secure_the_listener() {
    let project = Project::new(
        "
services:
  kafka:
    image: apache/kafka
    ports: [9092]
    volumes: [.:/etc/kafka/secrets]
    environment:
      KAFKA_ADVERTISED_LISTENERS: SASL_SSL://localhost:9092,PLAINTEXT://kafka:19092
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SSL_KEYSTORE_FILENAME: broker.p12
      KAFKA_SSL_KEYSTORE_CREDENTIALS: password
      KAFKA_OPTS: -Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf
",
    );
    let now = std::time::SystemTime::now();
    let ca = CertificateAuthority::new(now).unwrap();
    let issued = ca.issue_server(&["localhost".to_owned()], Validity::days(now, 1)).unwrap();
    project
        .write("broker.p12", key_store(&issued.certificate, &issued.key, ca.certificate(), "right").unwrap());
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule";
    project
        .write("jaas.conf", format!("KafkaServer {{\n  {module} required\n  user_alice=\"secret\";\n}};\n"));
    project.write("password", "other\n");
    let message = project.error();
    assert!(message.contains("broker.p12") && message.contains("incorrect password"), "{message}");

    project.write("password", "right\n");
    let served = project.serve(&["--topic", "orders"]);
    let client_file = |password: &str| {
        let (bootstrap, ca) = (served.bootstrap(), project.write("ca.pem", ca.certificate()));
        let properties = format!(
            "bootstrap.servers={bootstrap}\nsecurity.protocol=SASL_SSL\nssl.ca.location={ca}\n\
             sasl.mechanism=PLAIN\nsasl.username=alice\nsasl.password={password}\n"
        );
        project.write("client.properties", properties)
    };
    assert_round_trip(&["--command-config", &client_file("secret")], "orders");
    assert!(!klamm(&["topics", "list", "--command-config", &client_file("guess")]).status.success());
}

#[test]
fn security_setting_that_cannot_be_enforced_stops_the_start() {
    for (variables, expected) in [
        ("KAFKA_AUTHORIZER_CLASS_NAME: my.Authorizer", "klamm cannot load this Java plugin"),
        ("KAFKA_LISTENERS: 'SECURE://:9092'", "no security protocol is defined for listener SECURE"),
        ("KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092'", "GSSAPI contains no supported mechanism"),
    ] {
        let compose = format!(
            "services: {{kafka: {{image: apache/kafka, ports: [9092], environment: {{{variables}}}}}}}"
        );
        let message = Project::new(&compose).error();
        assert!(message.contains(expected), "{message}");
    }
}

#[cfg(unix)]
#[test]
fn cluster_id_applies_unless_a_data_directory_has_its_own() {
    use crate::kafka_tools::stdout;

    let project = Project::new("services: {kafka: {image: apache/kafka, environment: [CLUSTER_ID=mine]}}");
    let id = |served: &KlammProcess| stdout(&format!("kafka-cluster cluster-id -b {}", served.bootstrap()));
    assert_eq!(id(&project.serve(&["--port", "0"])), "Cluster ID: mine\n");
    assert_eq!(id(&project.serve(&["--port", "0", "--cluster-id", "other"])), "Cluster ID: other\n");
    let stored = ["--port", "0", "--data-dir", &project.path("data")];
    assert_eq!(id(&project.serve(&stored)), "Cluster ID: mine\n");
    project.write("compose.yml", "services: {kafka: {image: apache/kafka, environment: [CLUSTER_ID=new]}}");
    let reopened = project.serve(&stored);
    assert_eq!(id(&reopened), "Cluster ID: mine\n");
    assert!(
        reopened.line["warnings"].to_string().contains("cluster id new is not used"),
        "{}",
        reopened.line
    );
}

#[test]
fn variables_apply_only_with_from_env() {
    let [port] = free_ports(14_000);
    let serve = |arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_klamm"));
        command.env("KAFKA_ADVERTISED_LISTENERS", format!("PLAINTEXT://localhost:{port}"));
        command.env("KAFKA_CFG_NODE_ID", "7").env("KAFKA_BOOTSTRAP_SERVERS", "of-an-application:9092");
        KlammProcess::spawn(command, &[&["serve", "--json"], arguments].concat())
    };
    let served = serve(&["--from-env", "--topic", "orders"]);
    assert_eq!(served.line["brokers"], serde_json::json!([{ "id": 7, "host": "localhost", "port": port }]));
    assert_round_trip(&["--bootstrap-server", served.bootstrap()], "orders");
    assert_eq!(serve(&["--port", "0"]).line["brokers"][2]["id"], 3);
}

#[cfg(unix)]
#[test]
fn init_container_sets_up_the_cluster_at_the_start_and_after_a_reset() {
    use crate::kafka_tools::stdout;

    let project = Project::new(
        "
services:
  kafka:
    image: apache/kafka
    environment:
      KAFKA_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
      KAFKA_SUPER_USERS: User:ANONYMOUS
  init: {image: apache/kafka, volumes: [./init.sh:/init.sh], command: [bash, -e, /init.sh]}",
    );
    project.write(
        "init.sh",
        "for name in given orders filled a.b; do kafka-topics --create --topic $name --partitions 2; done
         kafka-topics --create --topic a_b || true
         kafka-topics --alter --topic orders --partitions 4
         kafka-configs --alter --topic orders --add-config cleanup.policy=compact
         kafka-configs --alter --user app --add-config 'SCRAM-SHA-512=[password=secret]'
         kafka-acls --add --allow-principal User:app --operation Read --topic orders
         echo k:v | kafka-console-producer --topic orders --property parse.key=true --property key.separator=:
         touch /tmp/done",
    );
    let records = project.write("records.txt", "r\n");
    let (filled, other) = (format!("filled={records}"), format!("other={records}"));
    let served = project.serve(&[
        "--port",
        "0",
        "--http",
        "0",
        "--topic",
        "given:3",
        "--records",
        &filled,
        "--records",
        &other,
    ]);
    assert!(
        served.line["warnings"].to_string().contains("--topic a_b` failed: Topic 'a_b' collides"),
        "{}",
        served.line
    );
    for _ in 0..2 {
        let server = format!("--bootstrap-server {}", served.bootstrap());
        assert_eq!(stdout(&format!("kafka-topics {server} --list")), "a.b\nfilled\ngiven\norders\nother\n");
        for (topic, expected) in [
            ("given", "Count: 3"),
            ("filled", "Count: 2"),
            ("orders", "Count: 4"),
            ("orders", "policy=compact"),
        ] {
            assert!(
                stdout(&format!("kafka-topics {server} --describe --topic {topic}")).contains(expected),
                "{topic}"
            );
        }
        let users = stdout(&format!("kafka-configs {server} --describe --entity-type users"));
        assert_eq!(
            users,
            "SCRAM credential configs for user-principal 'app' are SCRAM-SHA-512=iterations=4096\n"
        );
        assert!(
            stdout(&format!("kafka-acls {server} --list"))
                .contains("principal=User:app, host=*, operation=READ")
        );
        assert_eq!(
            klamm_ok(&["consume", "orders", "-e", "--raw", "--bootstrap-server", served.bootstrap()], ""),
            "v\n"
        );
        assert!(served.http("localhost", "POST /v1/reset", "").starts_with("HTTP/1.1 200"));
    }
}

#[test]
fn tool_in_a_script_reads_no_file_of_this_machine() {
    let project = Project::new("");
    let file = project.write("outside.properties", "compression.type=outside\n");
    // Kafka's tools accept an unambiguous prefix of an option, also with one dash.
    for option in ["--command-conf", "-command-config", "--producer.c"] {
        let script = format!("echo a | kafka-console-producer --topic t {option} '{file}'");
        let compose = serde_json::json!({
            "kafka": {"image": "apache/kafka"},
            "init": {"image": "apache/kafka", "command": ["bash", "-c", script]},
        });
        let served = Project::new(&compose.to_string()).serve(&["--port", "0"]);
        assert!(!served.line["warnings"].to_string().contains("service init"), "{}", served.line);
        assert_eq!(
            klamm_ok(&["consume", "t", "-e", "--raw", "--bootstrap-server", served.bootstrap()], ""),
            "a\n"
        );
    }
}

#[test]
fn containers_get_their_own_address_and_the_host_keeps_its_one() {
    let [inside, outside] = free_ports(15_000);
    let project = Project::new(&format!(
        "kafka: {{image: apache/kafka, ports: ['{outside}:{outside}'], environment: \
         ['KAFKA_ADVERTISED_LISTENERS=IN://kafka:{inside},OUT://localhost:{outside}', \
         'KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=IN:PLAINTEXT,OUT:PLAINTEXT']}}"
    ));
    let served = project.serve(&["--advertise", "kafka"]);
    assert_eq!(served.bootstrap(), format!("localhost:{outside}"));
    assert_eq!(served.line["listeners"]["IN"], format!("kafka:{inside}"));
    klamm_ok(&["topics", "list", "--bootstrap-server", &format!("127.0.0.1:{inside}")], "");
}

#[cfg(unix)]
#[test]
fn release_of_the_image_is_replaced_only_if_that_is_accepted() {
    let has_share_groups = |served: &KlammProcess| {
        let versions = crate::kafka_tools::stdout(&format!(
            "kafka-broker-api-versions --bootstrap-server {}",
            served.bootstrap()
        ));
        !versions.contains("ShareFetch(78): UNSUPPORTED")
    };
    let project = Project::new("kafka: {image: 'confluentinc/cp-kafka:7.6.0'}");
    assert!(!has_share_groups(&project.serve(&["--port", "0"])));
    let stored = ["--port", "0", "--data-dir", &project.path("data")];
    let newest = project.serve(&[&stored[..], &["--kafka-version", "4.4"]].concat());
    assert!(has_share_groups(&newest));
    newest.signal("TERM");
    for arguments in [&stored[2..], &["--config", "cordoned.log.dirs=*"]] {
        let error = project.rejection(arguments);
        assert!(error.ends_with("add --accept kafka-version\n"), "{error}");
    }
    let older = Project::new("kafka: {image: 'confluentinc/cp-kafka:6.2.0'}");
    assert!(has_share_groups(&older.serve(&stored)));
    let reopened = project.serve(&[&stored[..], &["--accept", "kafka-version"]].concat());
    assert!(has_share_groups(&reopened));
    assert!(
        reopened.line["warnings"].to_string().contains("instead of the image's, 3.6"),
        "{}",
        reopened.line
    );
}

#[test]
fn later_file_overrides_an_earlier_one() {
    let project = Project::new("services: {kafka: {image: apache/kafka, environment: [KAFKA_NODE_ID=1]}}");
    let second = project.write("second.yml", "services: {kafka: {environment: [KAFKA_NODE_ID=2]}}");
    assert_eq!(project.serve(&["--port", "0", "--compose", &second]).line["brokers"][0]["id"], 2);
}

#[test]
fn combined_voters_lose_their_quorum_and_former_data_still_opens() {
    let node = |id: i32| {
        format!(
            "  n{id}:\n    image: apache/kafka\n    environment:\n      KAFKA_NODE_ID: {id}\n      KAFKA_PROCESS_ROLES: broker,controller\n      \
         KAFKA_CONTROLLER_LISTENER_NAMES: C\n      KAFKA_LISTENERS: PLAINTEXT://:9092,C://:9093\n"
        )
    };
    let project = Project::new(&format!("services:\n{}{}", node(11), node(25)));
    let run = |options: &[&str], steps: &str| {
        let served = project.serve(&[&["--port", "0", "--http", "0"], options].concat());
        let response = served.http("localhost", "POST /v1/steps", steps);
        assert!(response.contains("\"passed\":true") && !response.contains("\"passed\":false"), "{response}");
        served
    };
    let crash = "create-topic t; crash 11; advance 30s";
    let served = run(&[], &format!("{crash}; expect {{ controller 101 active=#false; }}"));
    let described = klamm(&[
        "topics",
        "describe",
        "t",
        "--json",
        "--retry-timeout",
        "0s",
        "--bootstrap-server",
        served.bootstrap(),
    ]);
    assert!(String::from_utf8_lossy(&described.stdout).contains("\"leader\":11"), "{described:?}");
    run(&["--dedicated-controllers"], &format!("{crash}; expect {{ partition leader=25; }}"));

    let data = project.path("data");
    run(
        &["--dedicated-controllers", "--first-broker-id", "11", "--data-dir", &data],
        "create-topic t replicas=12; producer p; produce p a",
    );
    run(
        &["--data-dir", &data],
        "expect-eventually { partition leader=12 log-end=1; controller 101 up=#true; }",
    );
}

#[test]
fn plugins_and_skipped_changes_fail_the_start_until_each_is_accepted() {
    let project = Project::new(
        "
services:
  kafka:
    image: confluentinc/cp-server
    environment:
      KAFKA_BROKER_INTERCEPTOR_CLASS: com.example.Interceptor
      KAFKA_METRIC_REPORTERS: com.example.Reporter
      KLAMM_OPTS: --accept quotas
  quotas:
    image: apache/kafka
    command: kafka-configs --alter --user a --add-config producer_byte_rate=1
  topics: {image: apache/kafka, command: kafka-topics --create --topic a --replication-factor 3}
  acls: {image: apache/kafka, command: [bash, -c, 'kafka-acls --add --topic $$(date)']}
  connector: {image: apache/kafka, command: curl connect}",
    );
    let mut accepted = Vec::new();
    for (name, remedy) in [
        ("broker.interceptor.class", "--accept broker.interceptor.class"),
        ("acls", "--accept acls --accept topics"),
        ("topics", "--accept topics"),
    ] {
        let error = project.rejection(&accepted);
        assert!(error.ends_with(&format!("; to start anyway, add {remedy}\n")), "{error}");
        accepted.extend(["--accept", name]);
    }
    let served = project.serve(&[&accepted[..], &["--port", "0"]].concat());
    assert!(served.line["warnings"].to_string().contains("service topics: "), "{}", served.line);
}

#[cfg(unix)]
#[test]
fn serve_keeps_the_data_of_a_volume_and_a_test_does_not() {
    let project = Project::new(
        "
services:
  kafka: {image: 'confluentinc/cp-kafka:7.9.0', volumes: [./mounted:/var/lib/kafka/data]}
  init:
    image: confluentinc/cp-kafka
    command:
      - bash
      - -ec
      - |
        kafka-topics --create --topic orders
        kafka-topics --alter --topic orders --partitions 2
        echo seed | kafka-console-producer --topic orders",
    );
    std::fs::create_dir(project.path("mounted")).unwrap();
    let start = |arguments: &[&str]| {
        let served = project.serve(&[&["--port", "0"], arguments].concat());
        let records =
            klamm_ok(&["consume", "orders", "-e", "--raw", "--bootstrap-server", served.bootstrap()], "");
        (records.lines().count(), served.log())
    };
    let (records, log) = start(&[]);
    assert!(
        records == 1 && log.contains(&project.path("state/klamm/compose")) && log.contains("--in-memory"),
        "{log}"
    );
    for arguments in [&["--in-memory"][..], &["--exit-with-parent"], &["--record", &project.path("run.rec")]]
    {
        assert_eq!(start(arguments).0, 1, "{arguments:?}");
    }
    let mut run = project.klamm();
    run.args(["run", "--port", "0", "--compose", &project.path("compose.yml"), "--"]);
    let output =
        run.args([env!("CARGO_BIN_EXE_klamm"), "consume", "orders", "-e", "--raw"]).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "seed\n");
    let (records, log) = start(&[]);
    assert!(records == 2 && !log.contains("WARN"), "{log}");
    assert_eq!(std::fs::read_dir(project.path("mounted")).unwrap().count(), 0);
    std::fs::remove_dir_all(project.path("state/klamm/compose")).unwrap();
    assert_eq!(start(&[]).0, 1);
}
