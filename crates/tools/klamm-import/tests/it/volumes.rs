//! Tests of the search for the volume that has a broker's logs.

use std::path::Path;

use klamm_import::compose::{LogVolume, from_compose_file};

use crate::{directory, options, translate};

#[test]
fn volume_is_found_only_if_it_has_the_log_directory() {
    for (service, expected) in [
        ("image: confluentinc/cp-kafka, volumes: ['data:/var/lib/kafka/data']", Some("data")),
        ("image: confluentinc/cp-kafka, volumes: [/var/lib/kafka]", Some("kafka:/var/lib/kafka")),
        ("image: confluentinc/cp-kafka, volumes: ['data:/etc/kafka/secrets']", None),
        ("image: confluentinc/cp-kafka", None),
        ("image: bitnami/kafka, volumes: [{type: volume, source: renamed, target: /bitnami}]", Some("other")),
        ("image: bitnami/kafka, volumes: ['data:/bitnami', {type: tmpfs, target: /bitnami/kafka}]", None),
        ("image: bitnami/kafka, volumes: ['memory:/bitnami']", None),
        ("image: apache/kafka, volumes: ['data:/var/lib/kafka/data']", None),
        (
            "image: apache/kafka, volumes: ['data:/logs/'], environment: [KAFKA_LOG_DIRS=/logs/a]",
            Some("data"),
        ),
        ("image: apache/kafka, volumes: ['data:/log'], environment: [KAFKA_LOG_DIRS=/logs]", None),
        ("image: klamm-kafka, volumes: ['data:/var/lib/kafka'], environment: [KLAMM_IN_MEMORY=1]", None),
    ] {
        let volumes = "{data: null, renamed: {name: other}, memory: {driver_opts: {type: tmpfs}}}";
        let cluster = translate(&format!("services: {{kafka: {{{service}}}}}\nvolumes: {volumes}"), &[]);
        assert_eq!(cluster.log_volume.map(|volume| volume.name).as_deref(), expected, "{service}");
    }
}

#[test]
fn key_identifies_the_project_and_the_volume() {
    let compose = |source: &str| {
        format!("services: {{kafka: {{image: bitnami/kafka, volumes: ['{source}:/bitnami']}}}}")
    };
    let (data, named) = (compose("data"), format!("name: shop\n{}", compose("data")));
    let files = [
        ("a/docker/data.yml", &*data),
        ("a/docker/other.yml", &compose("other")),
        ("a/docker/bind.yml", &compose("../../data")),
        ("a/docker/named.yml", &named),
        ("b/docker/data.yml", &data),
        ("b/docker/named.yml", &named),
    ];
    let root = directory("", &files);
    let key = |file: &str| {
        let LogVolume { key, .. } =
            from_compose_file(&root.path().join(file), &options(&[])).unwrap().log_volume.unwrap();
        assert!(key.components().count() == 2 && !key.starts_with(Path::new("..")), "{key:?}");
        key
    };
    assert_ne!(key("a/docker/data.yml"), key("a/docker/other.yml"));
    assert_ne!(key("a/docker/data.yml"), key("a/docker/bind.yml"));
    assert_ne!(key("a/docker/data.yml"), key("b/docker/data.yml"));
    assert_eq!(key("a/docker/named.yml"), key("b/docker/named.yml"));
    assert_eq!(key("a/docker/bind.yml"), key("b/../a/docker/bind.yml"));
}
