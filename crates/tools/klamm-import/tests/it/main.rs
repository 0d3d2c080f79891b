//! Tests of the translation, on files in a temporary directory.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod broker_commands;
#[cfg(target_os = "linux")]
mod differential;
mod images;
mod scripts;
mod specification;
mod volumes;

use std::fs;

use klamm_import::compose::{Cluster, Options, StringMap, from_compose_file, from_environment};

fn options(variables: &[(&str, &str)]) -> Options {
    let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    Options::new(variables.collect(), |bytes| {
        let text = String::from_utf8_lossy(bytes);
        let pairs = text.lines().filter_map(|line| line.split_once('='));
        Ok(pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect())
    })
}

/// Writes `compose` as `compose.yml`, and further files.
fn directory(compose: &str, files: &[(&str, &str)]) -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in files.iter().chain([&("compose.yml", compose)]) {
        let path = directory.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    directory
}

/// Translates `compose`, which has `files` in its directory. Errors have paths relative to that.
fn translate_with(compose: &str, files: &[(&str, &str)], options: &Options) -> Result<Cluster, String> {
    let directory = directory(compose, files);
    from_compose_file(&directory.path().join("compose.yml"), options)
        .map_err(|error| error.to_string().replace(&format!("{}/", directory.path().display()), ""))
}

fn translate(compose: &str, files: &[(&str, &str)]) -> Cluster {
    translate_with(compose, files, &options(&[])).unwrap()
}

fn error(compose: &str, files: &[(&str, &str)]) -> String {
    translate_with(compose, files, &options(&[])).err().unwrap()
}

fn lines(properties: &StringMap) -> Vec<String> {
    properties.iter().map(|(key, value)| format!("{key}={value}")).collect()
}

fn listeners(cluster: &Cluster) -> Vec<(&str, &str, &[u16])> {
    let listeners = cluster.topology.iter().flat_map(|topology| &topology.listeners);
    listeners.map(|it| (&*it.name, &*it.advertised_host, &*it.ports)).collect()
}

fn topics(cluster: &Cluster) -> Vec<String> {
    let topics = cluster.topics.iter().map(|topic| {
        let (partitions, factor) = (topic.partitions.unwrap_or(-1), topic.replication_factor.unwrap_or(-1));
        format!("{}:{partitions}:{factor}:{}", topic.name, lines(&topic.config).join(" "))
    });
    topics.collect()
}

#[test]
fn brokers_use_their_published_ports() {
    let cluster = translate(
        r#"
x-common: &common
  KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: IN:PLAINTEXT,OUT:PLAINTEXT
  KAFKA_BROKER_ID: 99
services:
  zookeeper: {image: "confluentinc/cp-zookeeper:${UNRELATED:?}"}
  a:
    image: confluentinc/cp-kafka:7.6.0
    ports: ["9101:9101", "127.0.0.1:39092:9092/tcp"]
    environment:
      KAFKA_BROKER_ID: 20
      <<: *common
      KAFKA_LISTENERS: IN://:19092,OUT://:9092
      KAFKA_ADVERTISED_LISTENERS: IN://a:19092,OUT://127.0.0.1:39092
      KAFKA_NUM_PARTITIONS: 2
      KAFKA_NUM_IO_THREADS: 2
  b:
    image: docker.io/confluentinc/cp-server@sha256:00
    ports: [{target: 29092, published: "29092"}]
    environment:
      <<: [*common]
      KAFKA_BROKER_ID: 10
      KAFKA_BROKER_RACK: east
      KAFKA_ADVERTISED_LISTENERS: IN://b:19092,OUT://127.0.0.1:29092
      KAFKA_NUM_PARTITIONS: 4
"#,
        &[],
    );
    assert_eq!(
        listeners(&cluster),
        [("OUT", "127.0.0.1", &[29092, 39092][..]), ("IN", "localhost", &[0, 0])]
    );
    assert_eq!(cluster.properties["num.partitions"], "4");
    assert_eq!(
        cluster.warnings,
        [
            "skipped services: zookeeper",
            "listener IN is not published, so it uses free ports of localhost; for containers, add --host 0.0.0.0 \
             --advertise b",
            "num.io.threads differs between brokers, so all use that of service a",
        ]
    );
    let [difference] = &cluster.differences[..] else { panic!("{:?}", cluster.differences) };
    assert_eq!(difference.name, "num.partitions");
    assert!(difference.message.starts_with("services b and a differ in num.partitions"), "{difference:?}");
    let topology = cluster.topology.unwrap();
    assert_eq!(
        (topology.broker_ids, topology.services.join(","), topology.racks.join(",")),
        (vec![10, 20], "b,a".into(), "east,".into())
    );
}

#[test]
fn missing_included_file_is_a_difference() {
    let cluster = translate("include: [topics.yml]\nservices: {kafka: {image: apache/kafka}}", &[]);
    let [difference] = &cluster.differences[..] else { panic!("{:?}", cluster.differences) };
    assert_eq!(difference.name, "include");
    assert!(difference.message.contains("topics.yml does not exist"), "{difference:?}");
    assert!(error("include: [kafka.yml]", &[]).contains("(the included file kafka.yml does not exist"));
}

#[test]
fn variables_come_from_the_shell_and_from_files() {
    let compose = r#"
services:
  kafka:
    extends: {file: base/base.yml, service: broker}
    env_file: [kafka.env, {path: absent.env, required: false}]
    environment:
      - KAFKA_A=${SHELL_WINS} ${EMPTY:-default} [${EMPTY-default}] ${UNSET:-${DOT_ENV}} ${DOT_ENV:+set}
      - KAFKA_B=$$literal $DOT_ENV [$UNSET]
      - KAFKA_FROM_SHELL
      - KAFKA_NOT_IN_SHELL
      - KAFKA_ONE_TWO__THREE___FOUR=x
      - KAFKA_HEAP_OPTS=-Xmx1G
"#;
    let files = [
        (".env", "# comment\nSHELL_WINS=file\nexport DOT_ENV='dot'\r\nEMPTY=\n"),
        (
            "kafka.env",
            "KAFKA_A=overridden\nKAFKA_C=\"two\nlines $DOT_ENV\" # comment\nKAFKA_D=${KAFKA_A} # comment",
        ),
        ("base/base.yml", "services: {broker: {image: apache/kafka, env_file: base.env}}"),
        ("base/base.env", "KAFKA_E='$single'"),
    ];
    let shell = options(&[("SHELL_WINS", "shell"), ("KAFKA_FROM_SHELL", "1"), ("KAFKA_UNLISTED", "1")]);
    let cluster = translate_with(compose, &files, &shell).unwrap();
    assert_eq!(
        lines(&cluster.properties),
        [
            "a=shell default [] dot set",
            "b=$literal dot []",
            "c=two\nlines dot",
            "d=overridden",
            "e=$single",
            "from.shell=1",
            "one.two_three-four=x"
        ]
    );
    assert_eq!(cluster.warnings[0], "not set, so replaced by an empty string: UNSET");
}

#[test]
fn loose_indentation_is_accepted() {
    let compose =
        "services:\n  a:\n    image: apache/kafka\n    ports: [\n    1:9092\n    ]\n    x: \"a\n    b\"";
    assert_eq!(listeners(&translate(compose, &[])), [("PLAINTEXT", "localhost", &[1][..])]);
}

#[test]
fn zookeeper_era_keys_define_the_listener() {
    let cluster = translate(
        r#"
kafka:
  image: wurstmeister/kafka
  ports: ["19090-19095:9090-9095"]
  environment:
    KAFKA_PORT: 9093
    KAFKA_ADVERTISED_HOST_NAME: 192.0.2.1
    KAFKA_CREATE_TOPICS: "a:2:1, b:1:1:compact,c:1:3"
"#,
        &[],
    );
    assert_eq!(listeners(&cluster), [("PLAINTEXT", "localhost", &[19093][..])]);
    assert_eq!(lines(&cluster.properties), [""; 0]);
    assert_eq!(topics(&cluster), ["a:2:1:", "b:1:1:cleanup.policy=compact"]);
    assert_eq!(
        cluster.warnings,
        [
            "listener PLAINTEXT advertises localhost:19093 instead of 192.0.2.1:9093",
            "topic c is not created, as in Kafka: its replication factor 3 exceeds the number of brokers"
        ]
    );
}

#[test]
fn controller_services_set_the_quorum_size_and_keep_their_policies() {
    let cluster = translate(
        "
services:
  c1: &controller
    image: apache/kafka
    environment: {KAFKA_PROCESS_ROLES: controller, KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME: Policy}
  c2: *controller
  c3: *controller
  broker: {image: apache/kafka, environment: {KAFKA_PROCESS_ROLES: broker}}
",
        &[],
    );
    assert_eq!(lines(&cluster.properties), ["create.topic.policy.class.name=Policy"]);
    let topology = cluster.topology.unwrap();
    assert_eq!((topology.voters, topology.services.len()), (3, 1));
}

#[test]
fn mounted_files_supply_properties_stores_and_users() {
    let compose = "
services:
  kafka:
    image: apache/kafka
    volumes: [data:/etc/kafka, ./config:/mnt/shared/config:ro, {type: bind, source: s, target: /etc/kafka/secrets}]
    secrets: [jaas]
    environment:
      KAFKA_NUM_PARTITIONS: 2
      KAFKA_SSL_KEYSTORE_FILENAME: broker.p12
      KAFKA_SSL_KEYSTORE_CREDENTIALS: password
      KAFKA_OPTS: -Xmx1G -Djava.security.auth.login.config=/run/secrets/jaas
secrets: {jaas: {file: jaas.conf}}
";
    const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    let jaas = format!(
        "/* users */ KafkaServer {{\n {PLAIN} // comment\n user_a=\"x;}}//\\\"\"; }};\n\
         sasl_ssl.KafkaServer {{ {PLAIN} user_b=\"y\"; }}; Client {{ Other required; }};"
    );
    let properties = "listeners=SASL_SSL://:1,SASL_PLAINTEXT://:2\nnum.partitions=1\nlog.dirs=/data";
    let files = [("config/server.properties", properties), ("s/password", "secret\n"), ("jaas.conf", &jaas)];
    let mut properties = translate(compose, &files).properties;
    let location = properties.remove("ssl.keystore.location").unwrap();
    assert!(location.ends_with("/s/broker.p12"), "{location}");
    assert_eq!(
        lines(&properties),
        [
            &format!(r#"listener.name.sasl_plaintext.plain.sasl.jaas.config={PLAIN} user_a="x;}}//\"";"#),
            &format!(r#"listener.name.sasl_ssl.plain.sasl.jaas.config={PLAIN} user_b="y";"#),
            "num.partitions=2",
            "ssl.keystore.password=secret",
        ]
    );
    let custom = error(compose, &[files[0], files[1], ("jaas.conf", "KafkaServer { my.Ldap required; };")]);
    assert!(
        custom
            .starts_with("compose.yml: service kafka: jaas.conf: klamm cannot load the login module my.Ldap"),
        "{custom}"
    );
}

#[test]
fn bitnami_variables_follow_the_rules_of_that_image() {
    let compose = "
services:
  kafka:
    image: bitnami/kafka:3.7
    volumes: [./config:/bitnami/kafka/config]
    environment:
      KAFKA_CFG_LISTENERS: SASL_SSL://:9092,CONTROLLER://:9093
      KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH: none
      KAFKA_NUM_PARTITIONS: 2
      KAFKA_COMPRESSION_TYPE: lz4
      KAFKA_CLIENT_USERS: a,b
      KAFKA_CLIENT_PASSWORDS_FILE: /bitnami/kafka/config/passwords
";
    let cluster = translate(compose, &[("config/passwords", "x,y\n")]);
    assert_eq!(
        lines(&cluster.properties),
        [
            "controller.listener.names=CONTROLLER",
            "listener.name.sasl_ssl.ssl.client.auth=none",
            "num.partitions=2",
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
            "ssl.client.auth=required",
        ]
    );
    assert_eq!(cluster.users, [("a".into(), "x".into()), ("b".into(), "y".into())]);
    assert_eq!(cluster.warnings[0], "ignored, as by the image: KAFKA_COMPRESSION_TYPE");

    let from_file = translate(compose, &[("config/server.properties", "listeners=SASL_SSL://:1\na=b")]);
    assert_eq!((lines(&from_file.properties), from_file.users), (vec!["a=b".to_owned()], Vec::new()));
}

#[test]
fn default_password_applies_only_to_the_image_that_defines_it() {
    let users = |image: &str| {
        translate(
            &format!("a: {{image: {image}, environment: [KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:1]}}"),
            &[],
        )
        .users
    };
    assert_eq!(users("bitnami/kafka"), [("user".into(), "bitnami".into())]);
    assert_eq!(users("custom"), []);
}

#[test]
fn environment_accepts_both_prefixes() {
    let variables = [
        ("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:1"),
        ("KAFKA_NUM_PARTITIONS", "1"),
        ("KAFKA_CFG_NUM_PARTITIONS", "2"),
        ("KAFKA_HOME", "/opt/kafka"),
        ("PATH", "/bin"),
    ];
    assert_eq!(
        lines(&from_environment(&options(&variables)).unwrap().properties),
        ["advertised.listeners=PLAINTEXT://localhost:1", "listeners=PLAINTEXT://:1", "num.partitions=2"]
    );
}

#[test]
fn brokers_that_cannot_form_one_cluster_are_rejected() {
    let compose = |a: &str, b: &str| {
        format!(
            "a: {{image: apache/kafka, environment: [{a}]}}\nb: {{image: apache/kafka, environment: [{b}]}}"
        )
    };
    for (a, b, expected) in [
        (
            "",
            "KAFKA_SSL_CLIENT_AUTH=required",
            "services b and a differ in the security setting ssl.client.auth",
        ),
        ("", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:SSL", "but service b has PLAINTEXT:SSL"),
        (
            "KAFKA_SSL_CLIENT_AUTH=required, KAFKA_SSL_TRUSTSTORE_LOCATION=/a",
            "KAFKA_SSL_CLIENT_AUTH=required, KAFKA_SSL_TRUSTSTORE_LOCATION=/b",
            "differ in the security setting ssl.truststore.location",
        ),
        ("KAFKA_NODE_ID=1", "KAFKA_BROKER_ID=1", "services a and b have the same broker id"),
        ("CLUSTER_ID=x", "CLUSTER_ID=y", "services a and b have different cluster ids"),
    ] {
        let message = error(&compose(a, b), &[]);
        assert!(message.contains(expected), "{message}");
    }
    let own_keystores =
        translate(&compose("KAFKA_SSL_KEYSTORE_LOCATION=/a", "KAFKA_SSL_KEYSTORE_LOCATION=/b"), &[]);
    assert_eq!(lines(&own_keystores.properties), ["ssl.keystore.location=/a"]);
    let mut options = options(&[]);
    options.overrides.insert("super.users".into(), "User:c".into());
    let cluster = translate_with(&compose("KAFKA_SUPER_USERS=User:a", ""), &[], &options).unwrap();
    assert_eq!(lines(&cluster.properties), ["super.users=User:c"]);
}

#[test]
fn invalid_files_are_rejected_with_cause_and_remedy() {
    let kafka = |rest: &str| format!("services:\n  kafka:\n    image: apache/kafka\n    {rest}");
    let alias_bomb = (1..40).fold("a0: &a0 [x, x]\n".to_owned(), |text, n| {
        format!("{text}a{n}: &a{n} [*a{m}, *a{m}]\n", m = n - 1)
    });
    let variable_bomb = format!("A=xx\n{}", "A=$A$A\n".repeat(64));
    for (compose, expected) in [
        (String::new(), "found no services; pass a file with"),
        ("services: {db: {image: postgres}}".into(), "found no Kafka broker among db; pass a file with"),
        ("services:\n  a: [\n".into(), "line 2, column 6: invalid YAML: unclosed bracket"),
        (alias_bomb, "line 19: aliases expand the document to more than 2 MiB"),
        ("a: *b".into(), "line 1"),
        ("a: &a [*a]".into(), "line 1: an alias is inside its own anchor"),
        ("- ".repeat(100_000), "line 1: nested more than 64 levels deep"),
        ("#".repeat(2 << 20), "cannot read the file: larger than 1 MiB"),
        (kafka("profiles: [full]"), "service kafka is in an inactive profile; set COMPOSE_PROFILES=full"),
        (kafka("ports: [x:9092]"), "service kafka: invalid port mapping \"x:9092\""),
        (kafka("ports: ['${PORT:?}']"), "service kafka: ports: the variable PORT is required; export it"),
        (kafka("env_file: absent.env"), "service kafka: cannot read absent.env: no such file"),
        (
            kafka("env_file: bomb.env"),
            "service kafka: bomb.env, line 24: variables expand to more than 16 MiB",
        ),
        ("include: [compose.yml]".into(), "`include` has a cycle"),
        (kafka("extends: kafka"), "service kafka: `extends` has a cycle"),
        (
            kafka("command: kafka-server-start.sh my.properties"),
            "service kafka: its command starts Kafka with",
        ),
        (
            kafka("environment: [KAFKA_LISTENERS=SSL://:1, KAFKA_SSL_KEYSTORE_LOCATION=/a.p12]"),
            "service kafka: ssl.keystore.location: /a.p12 is not mounted from this machine; add a bind mount",
        ),
    ] {
        let message = error(&compose, &[("bomb.env", &variable_bomb)]);
        assert!(message.starts_with(&format!("compose.yml: {expected}")), "{expected}: {message}");
    }
}
