//! Creates a delegation token with Kafka's tool, and authenticates third-party clients with it.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use klamm::blocking::Cluster;
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{clients, java, toolchain};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

#[test]
fn clients_authenticate_with_delegation_token_until_it_expires() {
    if toolchain::skip("tokens", &java::PROGRAMS) {
        return;
    }
    let cluster = Cluster::builder()
        .brokers(2)
        .user("alice", "secret")
        .config("delegation.token.secret.key", "the cluster's own")
        .topic("t", 1, 1)
        .start_blocking()
        .unwrap();
    with_a_token(&cluster).unwrap();
}

fn with_a_token(cluster: &Cluster) -> Result<()> {
    let dir = tempfile::tempdir()?;
    let file = |name: &str, mechanism: &str, module: &str| -> Result<String> {
        let path = dir.path().join(name);
        let text = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\ndefault.api.timeout.ms=30000\n\
             sasl.jaas.config=org.apache.kafka.common.security.{module};\n"
        );
        std::fs::write(&path, text)?;
        Ok(path.display().to_string())
    };
    let alice = file("alice", "PLAIN", "plain.PlainLoginModule required username=alice password=secret")?;
    let mut tools = Tools::start(&cluster.bootstrap_servers())?;
    let mut tokens = |arguments: &[&str]| {
        tools.ok(Tool::DelegationTokens, &[&["--command-config", &alice], arguments].concat())
    };
    let text = tokens(&["--create", "--max-life-time-period", "-1", "--renewer-principal", "User:bob"])?;
    let row = text.lines().find(|line| line.contains("User:alice")).context("no token in the output")?;
    let [id, hmac] = row.split_whitespace().take(2).collect::<Vec<_>>()[..] else { unreachable!("{row}") };
    let describe = ["--describe", "--owner-principal", "User:alice"];
    let described = tokens(&describe)?;
    ensure!(described.contains(hmac) && described.contains("User:bob"), "{described}");
    let renewed = tokens(&["--renew", "--renew-time-period", "-1", "--hmac", hmac])?;
    ensure!(renewed.contains("Completed renew operation"), "{renewed}");
    let doomed = tokens(&["--create", "--max-life-time-period", "-1"])?;
    let doomed = doomed.lines().find(|line| line.contains("User:alice")).context("no second token")?;
    let doomed = doomed.split_whitespace().nth(1).context("no HMAC")?;
    let ended = tokens(&["--expire", "--expiry-time-period", "-1", "--hmac", doomed])?;
    ensure!(ended.contains("Completed expire operation"), "{ended}");
    ensure!(!tokens(&describe)?.contains(doomed), "the expired token is still listed");

    let module =
        format!("scram.ScramLoginModule required username=\"{id}\" password=\"{hmac}\" tokenauth=\"true\"");
    let by_token = file("token", "SCRAM-SHA-256", &module)?;
    let list = ["--command-config", &by_token, "--list"];
    let text = tools.ok(Tool::Topics, &list)?;
    ensure!(text.lines().any(|line| line == "t"), "{text}");
    let create = ["--command-config", &by_token, "--create", "--max-life-time-period", "-1"];
    let rejected = tools.run(Tool::DelegationTokens, &create)?;
    ensure!(
        rejected.code == 1 && rejected.text.contains("Delegation Token requests are not allowed"),
        "{rejected:?}"
    );

    let franz = clients::find("franz-go")?;
    if !toolchain::skip("tokens", franz.toolchain()) {
        let started = Instant::now();
        let bootstrap = cluster.bootstrap_servers();
        let running = clients::start_extra("franz-go", "franz-token", &[&bootstrap, id, hmac])?;
        clients::check_result("franz-token", &running.finish(clients::DEADLINE)?, started.elapsed())?;
    }

    cluster.clock().advance(DAY + DAY / 12);
    let rejected = tools.run(Tool::Topics, &list)?;
    let why = "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256";
    ensure!(rejected.code == 1 && rejected.text.contains(why), "{rejected:?}");
    Ok(())
}
