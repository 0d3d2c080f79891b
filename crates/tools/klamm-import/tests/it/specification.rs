//! Tests of how files are merged and interpolated. Docker Compose must agree with each result.

use std::process::Command;

use klamm_import::compose::{Cluster, from_compose_files};
use klamm_tests::toolchain;

use crate::scripts::calls;
use crate::{directory, lines, listeners, options};

const KAFKA: &str = "services:\n  kafka:\n    image: apache/kafka\n    ports: ['1:9092']\n";

/// The rest of `compose.yml` after [`KAFKA`], further files, and the summary of the cluster.
type Case = (&'static str, &'static [(&'static str, &'static str)], &'static str);

const CASES: &[Case] = &[
    ("    environment: {KAFKA_A: $COMPOSE_PROJECT_NAME}\nname: shop", &[], "[1] a=shop"),
    (
        "    environment: {KAFKA_A: $COMPOSE_PROJECT_NAME}\nname: shop",
        &[(".env", "COMPOSE_PROJECT_NAME=other")],
        "[1] a=other",
    ),
    (
        "    environment: {KAFKA_A: 1, KAFKA_B: 1, KAFKA_C: 1}",
        &[(
            "compose.override.yaml",
            "services: {kafka: {ports: !override ['2:9092'], environment: [KAFKA_B=2, KAFKA_D=2]}}",
        )],
        "[2] a=1 b=2 c=1 d=2",
    ),
    (
        "    environment: {KAFKA_A: 1, KAFKA_B: 1}\n  second: {image: apache/kafka}",
        &[(
            "docker-compose.override.yml",
            "services:\n  kafka: {environment: {KAFKA_A: !reset null}}\n  second: !reset null",
        )],
        "[1] b=1",
    ),
    (
        "    environment: {KAFKA_A: 1}\n---\nservices: {kafka: {environment: !override {KAFKA_B: 2}}}",
        &[],
        "[1] b=2",
    ),
    (
        "    environment: {KAFKA_A: 1}",
        &[
            (".env", "COMPOSE_FILE=compose.yml:more/b.yml"),
            ("more/b.yml", "services: {kafka: {env_file: b.env}}"),
            ("b.env", "KAFKA_B=${KAFKA_A}2"),
            ("compose.override.yml", "services: {kafka: {environment: {KAFKA_A: unread}}}"),
        ],
        "[1] a=1 b=12",
    ),
    (
        "include: [{path: [b/b.yml, b/c.yml]}]",
        &[
            (".env", "OUTER=outer"),
            ("b/.env", "OUTER=inner\nINNER=inner\nPORT=2"),
            ("b/b.yml", "services: {second: {image: apache/kafka, env_file: b.env}}"),
            ("b/c.yml", "services: {second: {ports: ['${PORT}:9092']}}"),
            ("b/b.env", "KAFKA_A=$OUTER $INNER"),
        ],
        "[1, 2] a=outer",
    ),
    (
        "  inherits: {extends: {file: base.yml, service: base}}\n  \
           selected: {image: apache/kafka, ports: ['2:9092'], profiles: ['${STAGE:-dev}']}",
        &[
            (".env", "COMPOSE_PROFILES=dev"),
            ("base.yml", "services: {base: {image: apache/kafka, profiles: [other]}}"),
        ],
        "[1, 2]",
    ),
    (
        "    extends: base\n    environment: !override {KAFKA_B: 1}\n  \
           base: {image: apache/kafka, profiles: [], scale: 0, environment: {KAFKA_A: 1}}\n---\n\
         services: {kafka: {scale: 1}}",
        &[],
        "[1] b=1",
    ),
    ("    env_file: a.env\n    environment: [KAFKA_A]", &[("a.env", "KAFKA_A=1\nKAFKA_B=1")], "[1] b=1"),
    (
        "    environment: {KAFKA_A: 10_000, KAFKA_B: 0x10, KAFKA_C: 017, KAFKA_D: 1.0, KAFKA_E: 3.10, KAFKA_F: True, \
         KAFKA_G: yes, KAFKA_H: '017', KAFKA_I: !!str 1.0, KAFKA_J: 1e6, KAFKA_K: -1, KAFKA_L: NULL, KAFKA_M: 1.2.3}",
        &[],
        "[1] a=10000 b=16 c=15 d=1 e=3.1 f=true g=yes h=017 i=1.0 j=1e+06 k=-1 m=1.2.3",
    ),
    (
        "    configs: [{source: all, target: /mnt/shared/config/server.properties}]\nconfigs: {all: {content: 'a=${A:-1}'}}",
        &[],
        "[1] a=1",
    ),
    (
        "    volumes: [./a:/mnt/shared/config]",
        &[
            ("compose.override.yml", "services: {kafka: {volumes: [./b:/mnt/shared/config]}}"),
            ("a/server.properties", "a=1"),
            ("b/server.properties", "b=1"),
        ],
        "[1] b=1",
    ),
    (
        r#"  init:
    image: apache/kafka
    command: kafka-topics --create --topic "a b"'c' --config x=\y && kafka-topics --create --topic dropped"#,
        &[],
        "[1] kafka-topics|--create|--topic|a bc|--config|x=y",
    ),
];

fn summary(cluster: &Cluster) -> String {
    let ports = format!("{:?}", listeners(cluster)[0].2);
    [vec![ports], lines(&cluster.properties), calls(cluster).0].concat().join(" ")
}

#[test]
fn projects_follow_the_compose_specification() {
    for (compose, files, expected) in CASES {
        let project = directory(&format!("{KAFKA}{compose}"), files);
        let cluster = from_compose_files(&[project.path().to_owned()], &options(&[])).unwrap();
        assert_eq!(summary(&cluster), *expected, "{compose}");
    }
}

#[test]
#[ignore = "slow: needs Docker Compose"]
fn docker_compose_resolves_the_projects_alike() {
    let has_plugin = Command::new("docker")
        .args(["compose", "version"])
        .output()
        .is_ok_and(|output| output.status.success());
    if !has_plugin && toolchain::skip("docker_compose_resolves_the_projects_alike", &["docker-compose"]) {
        return;
    }
    for (compose, files, expected) in CASES {
        let project = directory(&format!("{KAFKA}{compose}"), files);
        let mut command = Command::new(if has_plugin { "docker" } else { "docker-compose" });
        command.args(has_plugin.then_some("compose")).arg("config");
        let output = command.current_dir(project.path()).output().unwrap();
        assert!(output.status.success(), "{compose}: {}", String::from_utf8_lossy(&output.stderr));
        let resolved = project.path().join("resolved.yml");
        std::fs::write(&resolved, output.stdout).unwrap();
        assert_eq!(summary(&from_compose_files(&[resolved], &options(&[])).unwrap()), *expected, "{compose}");
    }
}

#[test]
fn override_file_applies_only_if_compose_would_find_it() {
    let overriding = "services: {kafka: {environment: [KAFKA_A=1]}}";
    let files = [
        ("compose.override.yml", overriding),
        ("other.yml", KAFKA),
        ("b.yml", "services: {kafka: {environment: [KAFKA_B=1]}}"),
    ];
    let project = directory(KAFKA, &files);
    let read = |names: &[&str]| {
        let paths = Vec::from_iter(names.iter().map(|name| project.path().join(name)));
        from_compose_files(&paths, &options(&[])).unwrap()
    };
    assert_eq!(summary(&read(&["compose.yml"])), "[1] a=1");
    assert!(read(&["compose.yml"]).warnings[0].ends_with("compose.override.yml, as by Compose"));
    assert_eq!(summary(&read(&["other.yml"])), "[1]");
    assert_eq!(summary(&read(&["compose.yml", "b.yml"])), "[1] b=1");
}

#[test]
fn variable_with_a_misplaced_colon_is_reported() {
    for environment in ["\n      KAFKA_A:\u{a0}1", " ['KAFKA_A:1']"] {
        let cluster = crate::translate(&format!("{KAFKA}    environment:{environment}"), &[]);
        let warning = &cluster.warnings[0];
        assert!(warning.starts_with("service kafka: KAFKA_A is not set;"), "{warning}");
    }
}

#[test]
fn project_without_a_name_is_named_after_its_directory() {
    let compose = format!("{KAFKA}    environment: {{KAFKA_A: $COMPOSE_PROJECT_NAME}}");
    let parent = directory("", &[("_My Shop.2/compose.yml", &compose)]);
    let cluster = from_compose_files(&[parent.path().join("_My Shop.2")], &options(&[])).unwrap();
    assert_eq!(lines(&cluster.properties), ["a=myshop2"]);
}

#[test]
fn registry_in_the_network_of_a_broker_keeps_its_port() {
    let compose = "kafka: {image: apache/kafka, ports: ['9092:9092', '18081:8081']}\n\
                   registry: {image: confluentinc/cp-schema-registry, network_mode: 'service:kafka'}";
    assert_eq!(crate::translate(compose, &[]).schema_registry.unwrap().unwrap().port, 18081);
}

#[test]
fn utf16_files_are_decoded() {
    let project = directory("", &[]);
    let compose = format!("{KAFKA}    env_file: a.env\n    environment: [KAFKA_A=$A]");
    for (name, text) in [("compose.yml", &*compose), (".env", "A=ä\n"), ("a.env", "KAFKA_B=2\n")] {
        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        std::fs::write(
            project.path().join(name),
            Vec::from_iter(windows.encode_utf16().flat_map(u16::to_le_bytes)),
        )
        .unwrap();
    }
    assert_eq!(
        summary(&from_compose_files(&[project.path().to_owned()], &options(&[])).unwrap()),
        "[1] a=ä b=2"
    );
}

#[test]
fn unknown_key_of_a_used_service_is_a_warning() {
    let keys = "    enviroment: [KAFKA_A=1]\n    KAFKA_B: 2\n    x-team: a\n    hostname: k\n";
    let cluster = crate::translate(&format!("{KAFKA}{keys}  web:\n    image: nginx\n    prots: [80]\n"), &[]);
    let unknown = Vec::from_iter(cluster.warnings.iter().filter(|warning| warning.contains("no such key")));
    assert_eq!(unknown.len(), 2, "{unknown:?}");
    assert!(unknown[0].contains("`KAFKA_B`") && unknown[1].contains("`enviroment`"), "{unknown:?}");
}
