//! Runs Kafka's admin tools against klamm: elections, reassignments, throttles, transactions, share
//! groups and partition health filters. Checks that need no broker failure also run against Apache
//! Kafka.

use anyhow::Result;
use klamm::blocking::Cluster;
use klamm_tests::kafka::{ApacheKafka, KafkaSettings};
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{TIMEOUT, java, toolchain};

/// Kafka's tools, with a temporary directory for their input files.
struct AdminTools {
    tools: Tools,
    dir: tempfile::TempDir,
}

impl AdminTools {
    fn open(bootstrap: &str) -> Result<Self> {
        Ok(Self { tools: Tools::start(bootstrap)?, dir: tempfile::tempdir()? })
    }

    fn topics(&mut self, arguments: &[&str]) -> Result<String> {
        self.tools.ok(Tool::Topics, arguments)
    }

    fn configs(&mut self, kind: &str, name: &str, arguments: &[&str]) -> Result<String> {
        let entity = ["--entity-type", kind, "--entity-name", name];
        self.tools.ok(Tool::Configs, &[&entity[..], arguments].concat())
    }

    /// Creates a single-partition topic with the given replicas (`1:2:3`) and waits for a full ISR.
    fn create(&mut self, topic: &str, replicas: &str, configs: &[&str]) -> Result<()> {
        let mut arguments = vec!["--create", "--topic", topic, "--replica-assignment", replicas];
        for config in configs {
            arguments.extend(["--config", config]);
        }
        self.topics(&arguments)?;
        let isr = format!("Isr: {}", replicas.replace(':', ","));
        self.tools.until(Tool::Topics, &["--describe", "--topic", topic], |text| text.contains(&isr))?;
        Ok(())
    }

    fn file(&self, name: &str, text: &str) -> Result<String> {
        let path = self.dir.path().join(name);
        std::fs::write(&path, text)?;
        Ok(path.display().to_string())
    }

    fn plan(&self, topic: &str, replicas: &[i32]) -> Result<String> {
        let partition = format!(r#"{{"topic":"{topic}","partition":0,"replicas":{replicas:?}}}"#);
        self.file("plan.json", &format!(r#"{{"version":1,"partitions":[{partition}]}}"#))
    }

    fn reassign(&mut self, plan: &str, arguments: &[&str]) -> Result<String> {
        let file = ["--reassignment-json-file", plan];
        self.tools.ok(Tool::ReassignPartitions, &[&file[..], arguments].concat())
    }

    fn elect(&mut self, kind: &str, arguments: &[&str]) -> Result<String> {
        self.tools.ok(Tool::LeaderElection, &[&["--election-type", kind], arguments].concat())
    }
}

/// Panics unless `text` contains all of `parts`.
#[track_caller]
fn assert_contains_all(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in:\n{text}");
    }
}

/// Runs the checks that apply to any healthy cluster of brokers 1, 2 and 3.
fn check_healthy_cluster(bootstrap: &str) -> Result<()> {
    let admin = &mut AdminTools::open(bootstrap)?;
    versions(admin)?;
    check_reassignment(admin)?;
    check_reassignment_cancellation(admin)?;
    check_preferred_election(admin)?;
    clients_get_quotas(admin)?;
    check_share_group_lag(admin)?;
    check_config_of_absent_group(admin)?;
    check_client_metrics(admin)?;
    check_security_disabled(admin)?;
    Ok(())
}

fn versions(admin: &mut AdminTools) -> Result<()> {
    let text = admin.tools.ok(Tool::BrokerApiVersions, &[])?;
    let served = [
        "ElectLeaders(43): 0 to 2",
        "AlterPartitionReassignments(45): 0 to 1",
        "ListPartitionReassignments(46): 0 [usable: 0]",
        "UnregisterBroker(64): 0 [usable: 0]",
    ];
    assert_contains_all(&text, &served);
    let text = admin.tools.ok(Tool::Cluster, &["cluster-id"])?;
    assert_contains_all(&text, &["Cluster ID: "]);
    Ok(())
}

fn check_reassignment(admin: &mut AdminTools) -> Result<()> {
    admin.create("plan", "1:2", &[])?;
    let topics = admin.file("topics.json", r#"{"topics":[{"topic":"plan"}],"version":1}"#)?;
    let generate = ["--topics-to-move-json-file", &topics, "--broker-list", "2,3", "--generate"];
    let text = admin.tools.ok(Tool::ReassignPartitions, &generate)?;
    assert_contains_all(&text, &["Current partition replica assignment", r#""replicas":[1,2]"#]);
    let (_, proposed) = text.split_once("Proposed partition reassignment configuration").expect("a proposal");
    assert!(
        proposed.contains(r#""replicas":[2,3]"#) || proposed.contains(r#""replicas":[3,2]"#),
        "{proposed}"
    );

    let plan = admin.plan("plan", &[3, 2])?;
    let text = admin.reassign(&plan, &["--execute", "--throttle", "50000000"])?;
    let executed = [
        r#""replicas":[1,2]"#,
        "The inter-broker throttle limit was set to 50000000 B/s",
        "Successfully started partition reassignment for plan-0",
    ];
    assert_contains_all(&text, &executed);
    let text = admin.configs("topics", "plan", &["--describe"])?;
    let replicas =
        ["leader.replication.throttled.replicas=0:1,0:2", "follower.replication.throttled.replicas=0:3"];
    assert_contains_all(&text, &replicas);
    for broker in ["1", "2", "3"] {
        let text = admin.configs("brokers", broker, &["--describe"])?;
        let rates =
            ["leader.replication.throttled.rate=50000000", "follower.replication.throttled.rate=50000000"];
        assert_contains_all(&text, &rates);
    }
    let verify = ["--reassignment-json-file", &plan, "--verify"];
    let done = "Reassignment of partition plan-0 is completed.";
    let text = admin.tools.until(Tool::ReassignPartitions, &verify, |text| text.contains(done))?;
    assert_contains_all(
        &text,
        &["Clearing broker-level throttles on brokers", "Clearing topic-level throttles on topic plan"],
    );
    let moved = ["Leader: 3", "Replicas: 3,2"];
    let describe = ["--describe", "--topic", "plan"];
    admin.tools.until(Tool::Topics, &describe, |text| moved.iter().all(|part| text.contains(part)))?;
    // The broker that serves the request receives the metadata update slightly later.
    let describe = ["--entity-type", "topics", "--entity-name", "plan", "--describe"];
    admin.tools.until(Tool::Configs, &describe, |text| !text.contains("throttled"))?;

    // Throttles can be set manually, and an invalid one is rejected.
    let rate = "leader.replication.throttled.rate";
    admin.configs("brokers", "1", &["--alter", "--add-config", &format!("{rate}=12345")])?;
    let describe = ["--entity-type", "brokers", "--entity-name", "1", "--describe"];
    admin.tools.until(Tool::Configs, &describe, |text| text.contains("throttled.rate=12345"))?;
    admin.configs("brokers", "1", &["--alter", "--delete-config", rate])?;
    admin.tools.until(Tool::Configs, &describe, |text| !text.contains("throttled.rate"))?;
    let invalid = ["--entity-type", "topics", "--entity-name", "plan", "--alter", "--add-config"];
    let invalid = [&invalid[..], &["leader.replication.throttled.replicas=x"]].concat();
    assert_eq!(admin.tools.run(Tool::Configs, &invalid)?.code, 1);
    let nowhere = admin.plan("plan", &[2, 9])?;
    let nowhere = ["--reassignment-json-file", &nowhere, "--execute"];
    let output = admin.tools.run(Tool::ReassignPartitions, &nowhere)?;
    assert!(output.code == 1 && output.text.contains("9"), "{output:?}");
    Ok(())
}

fn check_reassignment_cancellation(admin: &mut AdminTools) -> Result<()> {
    admin.create("slow", "1:2", &[])?;
    // Write more than one fetch can return, so that a throttle of 1 B/s keeps the reassignment in
    // progress.
    let load = ["--topic", "slow", "--num-records", "40", "--record-size", "100000", "--throughput", "-1"];
    admin.tools.ok(Tool::ProducerPerfTest, &[&load[..], &["--command-property", "acks=all"]].concat())?;
    let plan = admin.plan("slow", &[3, 2])?;
    let text = admin.reassign(&plan, &["--execute", "--throttle", "1"])?;
    assert_contains_all(&text, &["Successfully started partition reassignment for slow-0"]);
    let text = admin.tools.ok(Tool::ReassignPartitions, &["--list"])?;
    assert_contains_all(
        &text,
        &["Current partition reassignments:", "slow-0: replicas: 3,2,1. adding: 3. removing: 1."],
    );
    let text = admin.reassign(&plan, &["--verify", "--preserve-throttles"])?;
    assert_contains_all(&text, &["Reassignment of partition slow-0 is still in progress."]);
    // A replica that is being added does not make the partition under-replicated.
    let text = admin.topics(&["--describe", "--under-replicated-partitions"])?;
    assert!(!text.contains("slow"), "{text}");
    let text = admin.reassign(&plan, &["--cancel"])?;
    assert_contains_all(&text, &["Successfully cancelled partition reassignment", "slow-0"]);
    let text = admin.tools.ok(Tool::ReassignPartitions, &["--list"])?;
    assert_contains_all(&text, &["No partition reassignments found."]);
    let back = |text: &str| text.contains("Leader: 1") && text.contains("Replicas: 2,1");
    admin.tools.until(Tool::Topics, &["--describe", "--topic", "slow"], back)?;
    let text = admin.configs("topics", "slow", &["--describe"])?;
    assert!(!text.contains("throttled"), "{text}");
    Ok(())
}

fn check_preferred_election(admin: &mut AdminTools) -> Result<()> {
    admin.create("lead", "1:2:3", &["min.insync.replicas=3"])?;
    let lead = ["--topic", "lead", "--partition", "0"];
    let text = admin.elect("preferred", &lead)?;
    assert_contains_all(&text, &["Valid replica already elected for partitions lead-0"]);
    let plan = admin.plan("lead", &[2, 3, 1])?;
    admin.reassign(&plan, &["--execute"])?;
    let describe = ["--describe", "--topic", "lead"];
    admin.tools.until(Tool::Topics, &describe, |text| text.contains("Replicas: 2,3,1"))?;
    let text = admin.elect("unclean", &lead)?;
    assert_contains_all(&text, &["Valid replica already elected for partitions lead-0"]);
    let text = admin.elect("preferred", &lead)?;
    assert_contains_all(&text, &["Successfully completed leader election (PREFERRED) for partitions lead-0"]);
    admin.tools.until(Tool::Topics, &describe, |text| text.contains("Leader: 2"))?;
    // Elect for all partitions: the cancelled reassignment left slow-0 with leader 1 and preferred
    // leader 2.
    let text = admin.elect("preferred", &["--all-topic-partitions"])?;
    assert_contains_all(&text, &["Successfully completed leader election (PREFERRED) for partitions slow-0"]);
    let file = admin.file("elect.json", r#"{"partitions":[{"topic":"lead","partition":0}]}"#)?;
    let text = admin.elect("preferred", &["--path-to-json-file", &file])?;
    assert_contains_all(&text, &["Valid replica already elected for partitions lead-0"]);
    let output = admin.tools.run(
        Tool::LeaderElection,
        &["--election-type", "preferred", "--topic", "none", "--partition", "0"],
    )?;
    assert!(output.code == 1 && output.text.contains("none-0"), "{output:?}");

    let text = admin.topics(&["--describe", "--at-min-isr-partitions"])?;
    assert!(text.contains("Topic: lead") && !text.contains("Topic: slow"), "{text}");
    for filter in ["--under-min-isr-partitions", "--unavailable-partitions", "--under-replicated-partitions"]
    {
        assert_eq!(admin.topics(&["--describe", filter])?, "", "{filter}");
    }
    Ok(())
}

/// Sets and describes quotas, checks that a producer is throttled, and removes the quota.
fn clients_get_quotas(admin: &mut AdminTools) -> Result<()> {
    let slow = ["--entity-type", "clients", "--entity-name", "slow"];
    let rates = "producer_byte_rate=100000,controller_mutation_rate=5";
    admin.configs("clients", "slow", &["--alter", "--add-config", rates])?;
    let describe = [&slow[..], &["--describe"]].concat();
    let text = admin.tools.until(Tool::Configs, &describe, |text| text.contains("producer_byte_rate"))?;
    assert_contains_all(
        &text,
        &["client-id 'slow'", "producer_byte_rate=100000.0", "controller_mutation_rate=5.0"],
    );

    let alice =
        ["--entity-type", "users", "--entity-name", "alice", "--entity-type", "clients", "--entity-default"];
    admin
        .tools
        .ok(Tool::Configs, &[&alice[..], &["--alter", "--add-config", "consumer_byte_rate=2048"]].concat())?;
    let describe_alice = [&alice[..], &["--describe"]].concat();
    let text =
        admin.tools.until(Tool::Configs, &describe_alice, |text| text.contains("consumer_byte_rate"))?;
    assert_contains_all(
        &text,
        &["user-principal 'alice'", "the default client-id", "consumer_byte_rate=2048.0"],
    );
    let invalid = ["--alter", "--add-config", "producer_byte_rate=0"];
    let output = admin.tools.run(Tool::Configs, &[&slow[..], &invalid].concat())?;
    assert!(output.code == 1 && output.text.contains("must be greater than 0"), "{output:?}");

    // The quota allows a burst of ten seconds' worth. Exceeding it by 10% throttles for one second.
    admin.create("metered", "1", &[])?;
    let load = ["--topic", "metered", "--num-records", "1100", "--record-size", "1000", "--throughput", "-1"];
    let client = ["--command-property", "client.id=slow", "--print-metrics"];
    let is_throttled = |text: &str| {
        let line = text.lines().find(|line| line.contains(":produce-throttle-time-max:"));
        let value = line.and_then(|line| line.rsplit(':').next()?.trim().parse::<f64>().ok());
        value.is_some_and(|millis| millis > 0.0)
    };
    admin.tools.until(Tool::ProducerPerfTest, &[&load[..], &client].concat(), is_throttled)?;

    admin.configs("clients", "slow", &["--alter", "--delete-config", "producer_byte_rate"])?;
    let text = admin.tools.until(Tool::Configs, &describe, |text| !text.contains("producer_byte_rate"))?;
    assert_contains_all(&text, &["client-id 'slow'", "controller_mutation_rate=5.0"]);
    Ok(())
}

/// Checks the reported share group lag, before and after a consumer reads some of the records.
fn check_share_group_lag(admin: &mut AdminTools) -> Result<()> {
    admin.create("shared", "1", &[])?;
    let load = ["--topic", "shared", "--num-records", "30", "--record-size", "10", "--throughput", "-1"];
    admin.tools.ok(Tool::ProducerPerfTest, &load)?;
    let group = ["--group", "sharers"];
    let reset = ["--reset-offsets", "--topic", "shared", "--to-earliest", "--execute"];
    admin.tools.ok(Tool::ShareGroups, &[&group[..], &reset].concat())?;
    let describe = [&group[..], &["--describe"]].concat();
    let lag = |text: &str| {
        let words = text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
        let mut of_group = words.filter(|words| words.first() == Some(&"sharers") && words.len() == 5);
        of_group.next().and_then(|words| words[4].parse::<i64>().ok())
    };
    let text = admin.tools.until(Tool::ShareGroups, &describe, |text| lag(text) == Some(30))?;
    assert_contains_all(&text, &["START-OFFSET", "LAG"]);
    let some = ["--topic", "shared", "--max-messages", "10"];
    admin.tools.ok(Tool::ConsoleShareConsumer, &[&group[..], &some].concat())?;
    admin.tools.until(Tool::ShareGroups, &describe, |text| lag(text) == Some(20))?;
    Ok(())
}

/// The tool describes all groups, which it finds with ListGroups and ListConfigResources.
fn check_config_of_absent_group(admin: &mut AdminTools) -> Result<()> {
    let (key, every) = ("share.isolation.level", ["--entity-type", "groups", "--describe"]);
    admin.configs("groups", "later", &["--alter", "--add-config", &format!("{key}=read_committed")])?;
    let text = admin.tools.until(Tool::Configs, &every, |text| text.contains("group later"))?;
    assert_contains_all(&text, &["share.isolation.level=read_committed"]);
    admin.configs("groups", "later", &["--alter", "--delete-config", key])?;
    admin.tools.until(Tool::Configs, &every, |text| !text.contains("group later"))?;
    let text = admin.tools.ok(Tool::Configs, &["--entity-type", "client-metrics", "--describe"])?;
    assert_eq!(text, "", "there are no client metrics subscriptions");
    Ok(())
}

fn check_client_metrics(admin: &mut AdminTools) -> Result<()> {
    let tool = Tool::ClientMetrics;
    let set = ["--metrics", "org.apache.kafka.producer.,org.apache.kafka.consumer.", "--interval", "10000"];
    let text = admin
        .tools
        .ok(tool, &[&["--alter", "--name", "mine", "--match", "client_id=web-.*"], &set[..]].concat())?;
    assert_contains_all(&text, &["Altered client metrics config for mine."]);
    // Any broker may respond, including one that does not have the update yet.
    admin.tools.until(tool, &["--list"], |text| text.trim() == "mine")?;
    let described = [
        "Client metrics configs for mine are:",
        "  interval.ms=10000",
        "  match=client_id=web-.*",
        "  metrics=org.apache.kafka.producer.,org.apache.kafka.consumer.",
    ];
    admin.tools.until(tool, &["--describe"], |text| described.iter().all(|line| text.contains(line)))?;
    let invalid = admin.tools.run(tool, &["--alter", "--name", "mine", "--interval", "5"])?;
    let rejected = "Invalid value 5 for interval.ms, interval must be between 100 and 3600000 (1 hour)";
    assert!(invalid.code == 1 && invalid.text.contains(rejected), "{invalid:?}");
    admin.tools.ok(tool, &["--delete", "--name", "mine"])?;
    admin.tools.until(tool, &["--describe", "--name", "mine"], |text| text.contains("mine doesn't exist"))?;
    Ok(())
}

/// Checks the security requests that tools, MirrorMaker and web consoles send to any cluster, on a
/// cluster without security.
fn check_security_disabled(admin: &mut AdminTools) -> Result<()> {
    let acl = ["--allow-principal", "User:u", "--operation", "Read", "--topic", "t"];
    for arguments in
        [&["--list"][..], &[&["--add"], &acl[..]].concat(), &[&["--remove", "--force"], &acl[..]].concat()]
    {
        let output = admin.tools.run(Tool::Acls, arguments)?;
        let rejected = output.text.contains("SecurityDisabledException: No Authorizer is configured");
        assert!(output.code == 1 && rejected, "{arguments:?}: {output:?}");
    }
    let users = ["--entity-type", "users"];
    let text = admin.tools.ok(Tool::Configs, &[&users[..], &["--describe"]].concat())?;
    assert!(!text.contains("SCRAM"), "{text}");
    let delete_credential = ["--entity-name", "nobody", "--alter", "--delete-config", "SCRAM-SHA-256"];
    let output = admin.tools.run(Tool::Configs, &[&users[..], &delete_credential].concat())?;
    let none = output.text.contains("Attempt to delete a user credential that does not exist");
    assert!(output.code == 1 && none, "{output:?}");
    let client = admin.file("client.properties", "")?;
    for arguments in [&["--describe"][..], &["--create", "--max-life-time-period", "-1"]] {
        let output =
            admin.tools.run(Tool::DelegationTokens, &[&["--command-config", &client], arguments].concat())?;
        let rejected = output.text.contains("Delegation Token requests are not allowed on PLAINTEXT");
        assert!(output.code == 1 && rejected, "{arguments:?}: {output:?}");
    }
    Ok(())
}

fn missing() -> bool {
    toolchain::skip("admin tools", &java::PROGRAMS)
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn tools_work_against_apache_kafka() {
    if missing() {
        return;
    }
    let kafka = ApacheKafka::start(&KafkaSettings::default()).unwrap();
    check_healthy_cluster(kafka.bootstrap()).unwrap();
    kafka.stop().unwrap();
}

#[test]
fn tools_work_against_klamm() {
    if missing() {
        return;
    }
    let cluster = Cluster::builder().brokers(3).start_blocking().unwrap();
    check_healthy_cluster(&cluster.bootstrap_servers()).unwrap();
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn replicas_move_between_log_directories() {
    if missing() {
        return;
    }
    let cluster = Cluster::builder().brokers(2).config("log.dirs", "/one,/two").start_blocking().unwrap();
    between_directories(&cluster.bootstrap_servers(), |_| true).unwrap();
}

/// Repeats the move with a data directory, to check that the files move and that no record is lost.
#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn replicas_move_between_log_directories_on_disk() {
    if missing() {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let start = || {
        let builder = Cluster::builder().brokers(2).config("log.dirs", "/one,/two");
        builder.config("log.segment.bytes", "1048576").data_dir(dir.path()).start_blocking().unwrap()
    };
    let cluster = start();
    let is_in = |log_dir: &str| dir.path().join("node-1").join(&log_dir[1..]).join("dirs-0").exists();
    let moved = |to: &str| ["/one", "/two"].iter().all(|log_dir| is_in(log_dir) == (*log_dir == to));
    between_directories(&cluster.bootstrap_servers(), moved).unwrap();
    // After a restart, each replica is in the same directory and has every record.
    cluster.stop();
    for leader in [1, 2] {
        let cluster = start();
        assert!(moved("/one"), "dirs-0 must be only in /one");
        // Initially, the ISR contains only the broker that stopped last.
        let fully_replicated =
            |world: &klamm::state::World| world.partition("dirs", 0).is_some_and(|it| it.isr.len() == 2);
        cluster.wait_until_for(TIMEOUT, fully_replicated).unwrap();
        cluster.broker(3 - leader).unwrap().stop().unwrap();
        let mut tools = Tools::start(cluster.broker(leader).unwrap().address()).unwrap();
        let timeout = TIMEOUT.as_millis().to_string();
        // Assign the partition without a group, because the stopped broker may be the group
        // coordinator.
        let all = ["--topic", "dirs", "--partition", "0", "--offset", "earliest", "--max-messages", "3000"];
        let all = [&all[..], &["--timeout-ms", &timeout]].concat();
        let text = tools.ok(Tool::ConsoleConsumer, &all).unwrap();
        assert_contains_all(&text, &["Processed a total of 3000 messages"]);
        cluster.stop();
    }
}

/// Moves broker 1's replica to the second log directory and back. `moved` returns whether the
/// replica is in the given directory and no other.
fn between_directories(bootstrap: &str, moved: impl Fn(&str) -> bool) -> Result<()> {
    let admin = &mut AdminTools::open(bootstrap)?;
    admin.create("dirs", "1:2", &[])?;
    let load = ["--topic", "dirs", "--num-records", "3000", "--record-size", "1000", "--throughput", "-1"];
    admin.tools.ok(Tool::ProducerPerfTest, &[&load[..], &["--command-property", "acks=all"]].concat())?;
    let describe = ["--describe", "--topic-list", "dirs", "--broker-list", "1"];
    for to in ["/two", "/one"] {
        let partition =
            format!(r#"{{"topic":"dirs","partition":0,"replicas":[1,2],"log_dirs":["{to}","any"]}}"#);
        let plan = admin.file("dirs.json", &format!(r#"{{"version":1,"partitions":[{partition}]}}"#))?;
        let throttle = ["--execute", "--replica-alter-log-dirs-throttle", "100000000", "--additional"];
        admin.reassign(&plan, &throttle)?;
        let verify = ["--reassignment-json-file", &plan, "--verify"];
        let done = "Reassignment of replica dirs-0-1 completed successfully.";
        admin.tools.until(Tool::ReassignPartitions, &verify, |text| text.contains(done))?;
        let text = admin.tools.ok(Tool::LogDirs, &describe)?;
        let at = text.find("dirs-0").expect("the partition is listed");
        // In the JSON output, a directory's name follows its partitions.
        let dir = at + text[at..].find("\"logDir\":\"").expect("in a directory");
        assert!(text[dir..].starts_with(&format!("\"logDir\":\"{to}\"")), "{text}");
        assert!(text[at..].contains("\"isFuture\":false"), "{text}");
        assert!(moved(to), "dirs-0 must be only in {to}");
    }
    Ok(())
}

/// Crashes a broker and waits until the controller fences it.
fn crash(cluster: &Cluster, broker: i32) {
    cluster.broker(broker).unwrap().crash().unwrap();
    cluster
        .wait_until_for(TIMEOUT, |_| {
            let image = cluster.engine().inspect(|world| world.metadata().cloned());
            image.is_some_and(|image| {
                image.cluster.brokers().all(|known| known.id.0 != broker || known.fenced)
            })
        })
        .unwrap();
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn partition_filters_track_successive_broker_failures() {
    if missing() {
        return;
    }
    let cluster = Cluster::builder()
        .brokers(4)
        .config("broker.session.timeout.ms", "1000")
        .config("broker.heartbeat.interval.ms", "200")
        .start_blocking()
        .unwrap();
    one_by_one(&cluster).unwrap();
}

fn one_by_one(cluster: &Cluster) -> Result<()> {
    // The tools connect to broker 4, which is never stopped.
    let admin = &mut AdminTools::open(cluster.broker(4)?.address())?;
    admin.create("t", "1:2:3", &["min.insync.replicas=2"])?;
    admin.create("safe", "4", &[])?;
    let filters = [
        "--under-replicated-partitions",
        "--at-min-isr-partitions",
        "--under-min-isr-partitions",
        "--unavailable-partitions",
    ];
    let found = |admin: &mut AdminTools| -> Result<Vec<bool>> {
        filters.iter().map(|filter| Ok(admin.topics(&["--describe", filter])?.contains("Topic: t"))).collect()
    };
    let describe = ["--describe", "--topic", "t"];
    let shows = |admin: &mut AdminTools, parts: &[&str]| {
        admin.tools.until(Tool::Topics, &describe, |text| parts.iter().all(|part| text.contains(part)))
    };
    assert_eq!(found(admin)?, [false, false, false, false]);
    crash(cluster, 3);
    shows(admin, &["Leader: 1", "Isr: 1,2", "Elr: \t"])?;
    assert_eq!(found(admin)?, [true, true, false, false]);
    crash(cluster, 2);
    shows(admin, &["Leader: 1", "Isr: 1", "Elr: 2"])?;
    assert_eq!(found(admin)?, [true, false, true, false]);
    crash(cluster, 1);
    shows(admin, &["Leader: none", "Isr: \t", "Elr: 1,2", "LastKnownElr: 1"])?;
    assert_eq!(found(admin)?, [true, false, true, true]);

    let t = ["--topic", "t", "--partition", "0"];
    let no_match =
        admin.tools.run(Tool::LeaderElection, &[&["--election-type", "unclean"], &t[..]].concat())?;
    assert!(no_match.code == 1 && no_match.text.contains("ligible"), "{no_match:?}");
    // Broker 3 left the ISR first, so only an unclean election can make it the leader.
    cluster.broker(3)?.restart()?;
    shows(admin, &["Leader: none"])?;
    let preferred =
        admin.tools.run(Tool::LeaderElection, &[&["--election-type", "preferred"], &t[..]].concat())?;
    assert!(
        preferred.code == 1 && preferred.text.contains("preferred leader was not available"),
        "{preferred:?}"
    );
    let text = admin.elect("unclean", &t)?;
    assert_contains_all(&text, &["Successfully completed leader election (UNCLEAN) for partitions t-0"]);
    shows(admin, &["Leader: 3", "Isr: 3", "Elr: \t"])?;
    assert_eq!(found(admin)?, [true, false, true, false]);

    // Reassign the partition away from the dead broker, and unregister the broker.
    let plan = admin.plan("t", &[3, 4])?;
    admin.reassign(&plan, &["--execute"])?;
    shows(admin, &["Replicas: 3,4", "Isr: 3,4"])?;
    let text = admin.tools.ok(Tool::Cluster, &["unregister", "--id", "1"])?;
    assert_contains_all(&text, &["Broker 1 is no longer registered."]);
    let gone = cluster.engine().inspect(|world| {
        world.metadata().is_some_and(|image| image.cluster.brokers().all(|known| known.id.0 != 1))
    });
    assert!(gone);
    Ok(())
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn hanging_transactions_are_found_and_aborted() {
    if missing() {
        return;
    }
    // As before Kafka 3.6, leaders do not verify transactions with the coordinator.
    let cluster = Cluster::builder()
        .brokers(3)
        .config("transaction.partition.verification.enable", "false")
        .start_blocking()
        .unwrap();
    let leader = cluster.broker(1).unwrap().address().to_owned();
    an_open_transaction(&leader).unwrap();
}

/// Splits a table into rows of cells, skipping the header and client warnings (`[thread] WARN …`).
fn rows(text: &str) -> Vec<Vec<&str>> {
    let lines = text.lines().filter(|line| !line.starts_with('[')).skip(1);
    lines.map(|line| line.split_whitespace().collect()).collect()
}

fn an_open_transaction(leader: &str) -> Result<()> {
    let admin = &mut AdminTools::open(leader)?;
    admin.create("t", "1:2:3", &[])?;
    let producers = ["describe-producers", "--topic", "t", "--partition", "0"];
    let describe = ["describe", "--transactional-id", "payments"];
    let hanging = ["find-hanging", "--topic", "t", "--max-transaction-timeout", "0"];

    admin.tools.ok(Tool::OpenTransaction, &["payments", "t"])?;
    let text = admin.tools.ok(Tool::Transactions, &["list"])?;
    let [listed] = &rows(&text)[..] else { panic!("one transaction in:\n{text}") };
    let [_, coordinator, producer, _] = listed[..] else { panic!("four columns in:\n{text}") };
    assert_eq!(listed[..], ["payments", coordinator, producer, "Ongoing"]);
    for no_match in [["--transactional-id-pattern", "pay"], ["--duration-filter", "3600000"]] {
        let text = admin.tools.ok(Tool::Transactions, &[&["list"], &no_match[..]].concat())?;
        assert!(rows(&text).is_empty(), "{no_match:?}: {text}");
    }
    let text = admin.tools.ok(Tool::Transactions, &["list", "--transactional-id-pattern", "pay.*"])?;
    assert_eq!(rows(&text).len(), 1, "{text}");

    let text = admin.tools.ok(Tool::Transactions, &describe)?;
    let described = rows(&text).swap_remove(0);
    assert_eq!(described[..6], [coordinator, "payments", producer, "0", "Ongoing", "600000"], "{text}");
    assert_eq!(described.last(), Some(&"t-0"), "{text}");
    let text = admin.tools.ok(Tool::Transactions, &producers)?;
    let active = rows(&text).swap_remove(0);
    assert_eq!((&active[..4], active[5]), (&[producer, "0", "-1", "0"][..], "0"), "{text}");
    // A follower reports the same producers.
    let of_a_follower =
        admin.tools.ok(Tool::Transactions, &[&producers[..], &["--broker-id", "2"]].concat())?;
    assert_eq!(rows(&of_a_follower), rows(&text));
    // The coordinator knows the transaction, so it is not hanging.
    let text = admin.tools.ok(Tool::Transactions, &hanging)?;
    assert!(rows(&text).is_empty(), "{text}");

    admin.tools.ok(Tool::Transactions, &["forceTerminateTransaction", "--transactionalId", "payments"])?;
    let text = admin.tools.until(Tool::Transactions, &describe, |text| !text.contains("t-0"))?;
    let described = rows(&text).swap_remove(0);
    assert_eq!((described[2], described[4]), (producer, "Empty"), "{text}");
    assert_ne!(described[3], "0", "its producer is fenced: {text}");
    admin.tools.until(Tool::Transactions, &producers, |text| text.contains("None"))?;

    // The marker has offset 1.
    admin.tools.ok(Tool::OpenTransaction, &["late", "t", "4242"])?;
    let text = admin.tools.ok(Tool::Transactions, &hanging)?;
    let found = rows(&text);
    assert_eq!((found.len(), &found[0][..6]), (1, &["t", "0", "4242", "0", "-1", "2"][..]), "{text}");
    let abort = ["abort", "--topic", "t", "--partition", "0", "--start-offset", "2"];
    admin.tools.ok(Tool::Transactions, &abort)?;
    let text = admin.tools.ok(Tool::Transactions, &hanging)?;
    assert!(rows(&text).is_empty(), "{text}");

    let again = admin.tools.run(Tool::Transactions, &abort)?;
    let nothing = "Could not find any open transactions starting at offset 2 on partition t-0";
    assert!(again.code == 1 && again.text.contains(nothing), "{again:?}");
    let no_match = admin.tools.run(Tool::Transactions, &["describe", "--transactional-id", "nobody"])?;
    assert!(no_match.code == 1 && no_match.text.contains("transactional-id `nobody`"), "{no_match:?}");
    Ok(())
}
