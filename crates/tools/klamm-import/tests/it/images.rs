//! Tests of the rules of particular images, and of the listeners for containers.

use klamm_import::compose::ContainerAccess;

use crate::scripts::calls;
use crate::{error, lines, listeners, options, topics, translate, translate_with};

#[test]
fn redpanda_is_configured_by_its_command() {
    let compose = |more: &str| {
        format!(
            "
broker:
  image: docker.redpanda.com/redpandadata/redpanda:v25.1.1
  ports: ['19092:19092', '18081:18081']
  command:
    - redpanda start
    - --kafka-addr internal://0.0.0.0:9092,external://0.0.0.0:19092
    - --advertise-kafka-addr=internal://broker:9092,external://localhost:19092
    - --schema-registry-addr internal://0.0.0.0:8081,external://0.0.0.0:18081
    - --set redpanda.default_topic_partitions=3 {more}
init: {{image: redpandadata/redpanda, command: topic create a b -p 2 -X brokers=broker:9092}}"
        )
    };
    let cluster = translate(&compose(""), &[]);
    assert_eq!(
        listeners(&cluster),
        [("EXTERNAL", "localhost", &[19092][..]), ("INTERNAL", "localhost", &[0])]
    );
    assert_eq!(cluster.properties["num.partitions"], "3");
    assert_eq!(
        calls(&cluster).0,
        ["a", "b"].map(|name| format!("kafka-topics|--create|--topic|{name}|--partitions|2"))
    );
    assert_eq!(cluster.schema_registry.unwrap().unwrap().port, 18081);
    assert!(
        error(&compose("--set redpanda.enable_sasl=true"), &[])
            .contains("cannot enforce Redpanda's enable_sasl")
    );
}

#[test]
fn debezium_reads_its_own_variables() {
    let kafka = |variables: &str| {
        translate(
            &format!(
                "kafka: {{image: quay.io/debezium/kafka:2.7, ports: ['1:9092', '2:9093'], environment: [{variables}]}}"
            ),
            &[],
        )
    };
    let classic = kafka("BROKER_ID=7, 'CREATE_TOPICS=a:2:1'");
    assert_eq!(
        (listeners(&classic), topics(&classic)),
        (vec![("PLAINTEXT", "localhost", &[1][..])], vec!["a:2:1:".to_owned()])
    );
    assert_eq!((classic.kafka_version, classic.topology.unwrap().broker_ids[0]), (Some((3, 7)), 7));
    assert_eq!(listeners(&kafka("'KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093'")).len(), 1);
}

#[test]
fn klamm_image_applies_its_options() {
    let cluster = translate(
        "kafka: {image: 'klamm-kafka:0.1.0', ports: ['1-3:9092-9094'], environment: \
         ['KLAMM_OPTS=--brokers 3 --topic orders --config=a=1']}",
        &[],
    );
    assert_eq!(
        (listeners(&cluster)[0].2, lines(&cluster.properties)),
        (&[1, 2, 3][..], vec!["a=1".to_owned()])
    );
    assert_eq!(cluster.klamm_options, [("--topic".to_owned(), "orders".to_owned())]);
}

#[test]
fn cleanup_policy_can_be_followed_by_options() {
    let compose = "kafka: {image: wurstmeister/kafka, environment: ['KAFKA_CREATE_TOPICS=a:1:1:delete --config=retention.ms=5']}";
    assert_eq!(topics(&translate(compose, &[])), ["a:1:1:cleanup.policy=delete retention.ms=5"]);
}

#[test]
fn bitnami_adds_the_inter_broker_user_to_that_listener() {
    let compose = "
kafka:
  image: bitnami/kafka
  environment:
    KAFKA_CFG_LISTENERS: INTERNAL://:1,CLIENT://:2
    KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT
    KAFKA_INTER_BROKER_USER: admin
    KAFKA_INTER_BROKER_PASSWORD: secret";
    let cluster = translate(compose, &[]);
    assert!(
        cluster.properties["listener.name.internal.plain.sasl.jaas.config"]
            .ends_with(r#" "user_admin"="secret";"#)
    );
    assert_eq!(cluster.users, [("user".into(), "bitnami".into())]);
}

#[test]
fn registries_of_bitnami_and_karapace_are_recognized() {
    let registry = |image: &str, variables: &str| {
        let compose = format!(
            "kafka: {{image: apache/kafka}}\nr: {{image: {image}, ports: ['1:8081'], environment: [{variables}]}}"
        );
        translate(&compose, &[])
            .schema_registry
            .map(|result| result.map(|registry| (registry.port, registry.compatibility)))
    };
    let full = Some(Ok((1, Some("FULL".to_owned()))));
    assert_eq!(registry("bitnami/schema-registry", "SCHEMA_REGISTRY_AVRO_COMPATIBILY_LEVEL=full"), full);
    let karapace = |variables: &str| registry("ghcr.io/aiven-open/karapace", variables);
    assert_eq!(karapace("KARAPACE_KARAPACE_REGISTRY=true, KARAPACE_COMPATIBILITY=FULL"), full);
    assert_eq!(karapace("KARAPACE_KARAPACE_REST=true"), None);
    let secured = karapace("KARAPACE_KARAPACE_REGISTRY=true, KARAPACE_REGISTRY_AUTHFILE=/users.json");
    assert!(secured.unwrap().unwrap_err().contains("cannot enforce KARAPACE_REGISTRY_AUTHFILE"));
}

#[test]
fn listener_for_containers_keeps_its_address() {
    let broker = |name: &str, port: u16| {
        format!(
            "{name}: {{image: apache/kafka, ports: ['{port}:{port}'], environment: \
                 ['KAFKA_ADVERTISED_LISTENERS=IN://{name}:9092,OUT://localhost:{port}']}}\n"
        )
    };
    for access in [ContainerAccess::Host("a".to_owned()), ContainerAccess::All] {
        let mut options = options(&[]);
        options.container_access = access;
        let cluster = translate_with(&(broker("a", 1) + &broker("b", 2)), &[], &options).unwrap();
        assert_eq!(listeners(&cluster), [("OUT", "localhost", &[1, 2][..]), ("IN", "a", &[9092, 0])]);
    }
}

#[test]
fn apache_image_reads_its_default_file_only_without_other_properties() {
    let default = "./default:/etc/kafka/docker/server.properties";
    let files = [("default", "num.partitions=7"), ("shared", "num.io.threads=2"), ("blank", " \n")];
    for (variable, other_file, is_read) in [
        ("KAFKA_HEAP_OPTS", "", true),
        ("KAFKA_NODE_ID", "", false),
        ("KAFKA_JMX_PORT", "", false),
        ("CLUSTER_ID", "./shared:/mnt/shared/config/server.properties", false),
        ("CLUSTER_ID", "./blank:/mnt/shared/config/server.properties", true),
    ] {
        let compose = format!(
            "kafka: {{image: apache/kafka, environment: [{variable}=1], volumes: [{default}, {other_file}]}}"
        );
        let has_property = translate(&compose, &files).properties.contains_key("num.partitions");
        assert_eq!(has_property, is_read, "{compose}");
    }
}
