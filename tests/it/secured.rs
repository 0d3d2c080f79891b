//! Checks that third-party clients load the files that `klamm serve --secure` generates,
//! unmodified.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use klamm_tests::serve::Serve;
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{TIMEOUT, clients, java, process, toolchain, workspace};

/// A user name with characters that configuration files must escape.
const ALICE: &str = r#"Älice "the 1st" O'Neil, \x=#y. 𝄞"#;

/// Starts a cluster with the topic `t`. Also returns the path prefix of the user's files.
fn served(protocol: &str, user: &str, more: &[&str]) -> (Serve, String) {
    let credentials = format!("{user}:a secret, \"quoted\"");
    let arguments = ["--secure", protocol, "--user", &credentials, "--topic", "t:1"];
    let served = Serve::start(&[&arguments, more].concat()).unwrap();
    let ready = served.ready().clone();
    assert_eq!(ready["client"]["security.protocol"], protocol.to_uppercase());
    assert!(!ready.to_string().contains("a secret") && !ready.to_string().contains("PRIVATE"), "{ready}");
    let files = ready["client_files"][user].as_str().unwrap().to_owned();
    (served, files)
}

#[test]
fn librdkafka_and_kafka_python_load_their_settings() {
    if toolchain::skip("secured", clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    for protocol in ["sasl_ssl", "ssl", "sasl_plaintext"] {
        let (served, files) = served(protocol, ALICE, &[]);
        let started = Instant::now();
        let arguments = [served.bootstrap(), &files];
        let running = clients::start_extra("confluent-kafka", "secured.py", &arguments).unwrap();
        let finished = running.finish(clients::DEADLINE).unwrap();
        eprintln!("{protocol}: {}", clients::check_result("secured", &finished, started.elapsed()).unwrap());
        let directory = served.ready()["folder"].as_str().unwrap().to_owned();
        assert!(Path::new(&directory).exists());
        served.stop().unwrap();
        assert!(!Path::new(&directory).exists(), "{directory} was not deleted");
    }
}

#[test]
fn kcat_loads_its_settings() {
    if toolchain::skip("secured", &["kcat"]) {
        return;
    }
    for protocol in ["sasl_ssl", "ssl"] {
        let (served, files) = served(protocol, ALICE, &[]);
        let mut kcat = Command::new("kcat");
        kcat.args(["-F", &format!("{files}-kcat.conf"), "-L", "-t", "t"]);
        let logs = workspace::cache().join("logs");
        let output = process::run(&format!("secured-kcat-{protocol}"), kcat, &logs, TIMEOUT).unwrap();
        assert!(output.contains("topic \"t\" with 1 partitions"), "{output}");
        served.stop().unwrap();
    }
}

#[test]
fn kafkas_tools_load_their_settings() {
    if toolchain::skip("secured", &java::PROGRAMS) {
        return;
    }
    for protocol in ["sasl_ssl", "ssl"] {
        let (served, files) = served(protocol, ALICE, &[]);
        let mut tools = Tools::start(served.bootstrap()).unwrap();
        let settings = format!("{files}.properties");
        let text = tools.ok(Tool::Topics, &["--command-config", &settings, "--list"]).unwrap();
        assert!(text.lines().any(|line| line == "t"), "{text}");
        served.stop().unwrap();
    }
}

#[test]
fn go_clients_compile_with_generated_settings() {
    if toolchain::skip("secured", &["go"]) {
        return;
    }
    // If PLAIN is disabled, the clients authenticate with SCRAM.
    for mechanism in ["PLAIN", "SCRAM-SHA-256"] {
        let enabled = format!("sasl.enabled.mechanisms={mechanism}");
        let (served, files) = served("sasl_ssl", "alice", &["--config", &enabled]);
        for (client, program) in [("franz", FRANZ), ("sarama", SARAMA)] {
            go_program(&files, client, program);
        }
        served.stop().unwrap();
    }
}

/// Builds and runs a program that prints the topic's name.
fn go_program(files: &str, client: &str, program: &str) {
    let directory = tempfile::tempdir().unwrap();
    let [main, settings] = ["main.go", "settings.go"].map(|name| directory.path().join(name));
    std::fs::write(&main, program).unwrap();
    std::fs::copy(format!("{files}-{client}.go"), &settings).unwrap();
    let mut go = Command::new("go");
    go.arg("run").args([main, settings]).current_dir(workspace::clients().join("go"));
    let output = process::run("secured-go", go, &workspace::cache().join("logs"), clients::DEADLINE).unwrap();
    assert_eq!(output.trim(), "t", "{client}");
}

const FRANZ: &str = r#"package main

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	client, err := kgo.NewClient(klammOptions()...)
	if err != nil {
		panic(err)
	}
	topics, err := kadm.NewClient(client).ListTopics(context.Background())
	if err != nil {
		panic(err)
	}
	fmt.Println(topics.Names()[0])
}
"#;

const SARAMA: &str = r#"package main

import (
	"fmt"

	"github.com/IBM/sarama"
)

func main() {
	client, err := sarama.NewClient(klammBrokers, klammConfig())
	if err != nil {
		panic(err)
	}
	topics, err := client.Topics()
	if err != nil {
		panic(err)
	}
	fmt.Println(topics[0])
}
"#;
