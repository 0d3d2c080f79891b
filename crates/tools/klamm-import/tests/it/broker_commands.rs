//! Tests of the commands with which a broker's container starts Kafka.

use klamm_import::compose::Cluster;

use crate::scripts::calls;
use crate::{lines, options, translate, translate_with};

const COMPOSE: &str = "
kafka:
  image: apache/kafka
  environment: [KAFKA_A=1]
  ports: ['9092:9092']
  volumes: ['.:/setup', './secure.properties:/etc/secure/server.txt']
  command: bash /setup/start.sh";
const RUN: &str = "/etc/kafka/docker/run";

/// Translates a broker with a script, in which `RUN` is the image's start script.
fn broker(script: &str) -> Result<Cluster, String> {
    let files = [
        ("start.sh", &*script.replace("RUN", RUN)),
        ("kafka.env", "KAFKA_AUTHORIZER_CLASS_NAME=A\n"),
        ("secure.properties", "authorizer.class.name=A\n"),
        ("start.py", "#!/usr/bin/python\nos.environ['KAFKA_SSL_CLIENT_AUTH'] = 'required'\n"),
    ];
    translate_with(COMPOSE, &files, &options(&[]))
}

#[test]
fn command_of_a_broker_configures_it() {
    for (script, expected) in [
        ("export KAFKA_B=2; KAFKA_C=3; exec RUN", "a=1 b=2"),
        ("unset KAFKA_A; KAFKA_B=2 RUN", "b=2"),
        ("set -a; source /setup/kafka.env; set +a; exec RUN", "a=1 authorizer.class.name=A"),
        ("export $(xargs < /setup/kafka.env); RUN", "a=1 authorizer.class.name=A"),
        ("RUN & export KAFKA_B=2; curl http://sasl; wait", "a=1"),
        ("((sleep 9 && kafka-topics --create --topic a)&) && RUN", "a=1"),
        ("if [ -d /data ]; then RUN; else echo new; RUN; fi", "a=1"),
        ("until [ -f /shared/id ]; do sleep 1; done; export CLUSTER_ID=$(cat /shared/id); RUN", "a=1"),
        (
            "sed -i /ZOOKEEPER/d /etc/kafka/docker/configure
             echo \"kafka-storage format -t $(kafka-storage random-uuid)\" >> /etc/kafka/docker/ensure; RUN",
            "a=1",
        ),
        ("kafka-server-start.sh config/server.properties --override b=$KAFKA_A", "b=1"),
        ("echo c=3 > /tmp/p; kafka-server-start.sh -daemon /tmp/p; echo d=4 > /tmp/p", "c=3"),
    ] {
        let cluster = broker(script).unwrap_or_else(|error| panic!("{script}: {error}"));
        assert_eq!(lines(&cluster.properties).join(" "), expected, "{script}");
    }
    let script = format!("kafka-storage format --add-scram SCRAM-SHA-256=[name=a,password=b]; {RUN}");
    let users = translate(&format!("kafka: {{image: apache/kafka, command: [sh, -c, '{script}']}}"), &[]);
    assert_eq!(calls(&users).0, ["kafka-configs|--alter|--user|a|--add-config|SCRAM-SHA-256=[password=b]"]);
}

#[test]
fn command_that_may_hide_a_security_setting_fails_the_start() {
    for script in [
        "source /shared/kafka.env; RUN",
        "eval \"$(curl http://config)\"; RUN",
        "export $(curl http://config); RUN",
        "declare -n name=KAFKA_B; RUN",
        "[ -d /a ] && set -a; . /setup/kafka.env; RUN",
        ". /setup/kafka.env; export ${!KAFKA_*}; RUN",
        ". /setup/kafka.env; [ -d /a ] && export KAFKA_AUTHORIZER_CLASS_NAME; RUN",
        "export KAFKA_SASL_ENABLED_MECHANISMS=$(hostname); RUN",
        "export KAFKA_LISTENERS=SSL://$(hostname):9092; RUN",
        "export KAFKA_OPTS=$(cat /shared/options); RUN",
        "if [ -d /a ]; then export KAFKA_AUTHORIZER_CLASS_NAME=A; fi; RUN",
        "if [ -d /a ]; then RUN; else KAFKA_SUPER_USERS=User:a RUN; fi",
        "env KAFKA_AUTHORIZER_CLASS_NAME=A RUN",
        "env $(cat /setup/kafka.env) RUN",
        "env $(cat /shared/kafka.env) RUN",
        "xargs -I % env % RUN < /setup/kafka.env",
        "/setup/start.py; RUN",
        "cp /etc/secure/server.txt /opt/a; RUN",
        "cp /shared/a /etc/kafka/docker/server.properties; RUN",
        "cat /shared/a >> /etc/kafka/docker/server.properties; RUN",
        "echo authorizer.class.name=A >> /etc/kafka/docker/server.properties; RUN",
        "echo 'export KAFKA_SSL_CLIENT_AUTH=required' > /etc/kafka/docker/bash-config; RUN",
        "sed -i s/PLAINTEXT/SSL/ /etc/kafka/docker/server.properties; RUN",
        "sed -i s/a/b/ config/server.properties; kafka-server-start.sh config/server.properties",
        "gosu kafka kafka-server-start.sh /opt/a",
    ] {
        let error = broker(script).err().unwrap_or_else(|| panic!("{script}"));
        assert!(error.contains("a configuration that klamm cannot see"), "{script}: {error}");
    }
    assert!(broker("f() { f; }; f; . /shared/kafka.env; RUN").is_err());
}

#[test]
fn mounted_start_scripts_of_an_image_are_reported() {
    let translate = |image: &str, target: &str, text: &str| {
        let compose = format!("kafka: {{image: {image}, volumes: ['./a.sh:{target}']}}");
        translate_with(&compose, &[("a.sh", text)], &options(&[])).map(|cluster| cluster.warnings.concat())
    };
    assert!(
        translate("bitnami/kafka", "/docker-entrypoint-initdb.d/a.sh", ":").unwrap().contains("are not run")
    );
    assert!(translate("apache/kafka", RUN, ":").unwrap().contains("are not run"));
    assert!(translate("apache/kafka", RUN, "export KAFKA_SSL_A=1").unwrap_err().contains("cannot see"));
}

#[test]
fn properties_file_of_the_image_is_reported() {
    let warnings = |script: &str| broker(script).unwrap().warnings.concat();
    let unmounted = warnings("kafka-server-start.sh /opt/kafka/config/server.properties");
    assert!(unmounted.contains("cannot read /opt/kafka/config/server.properties"), "{unmounted}");
    assert!(!warnings("kafka-server-start.sh /setup/secure.properties").contains("cannot read"));
}
