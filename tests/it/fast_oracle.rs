//! Fast mode evicts no running consumer that Kafka's timing would keep.
//!
//! The same consumers run under a recipe on two clusters, with and without fast mode. Afterwards
//! they are killed, and fast mode must still evict them early.

use std::time::Duration;

use klamm_tests::process::Running;
use klamm_tests::serve::Serve;
use klamm_tests::{TIMEOUT, clients, http, toolchain, wait_until};
use serde_json::Value;
use tempfile::TempDir;

/// The duration of a lasting fault, which exceeds the programs' request timeouts.
const OUTAGE: Duration = Duration::from_secs(10);
/// The records that each consumer processes after a recipe. They outlast a heartbeat interval.
const RECORDS_AFTER_RECIPE: usize = 8;
/// A time that is well below the session timeout of 45 s.
const EARLY: Duration = Duration::from_secs(20);
/// The number of recipes that run concurrently.
const BATCH: usize = 3;

#[derive(Debug, Clone, Copy)]
struct Program {
    client: &'static str,
    file: &'static str,
    protocol: &'static str,
}

const PROGRAMS: [Program; 6] = [
    Program { client: "confluent-kafka", file: "slow_consumers.py", protocol: "classic" },
    Program { client: "confluent-kafka", file: "slow_consumers.py", protocol: "consumer" },
    Program { client: "java", file: "SlowConsumers", protocol: "classic" },
    Program { client: "java", file: "SlowConsumers", protocol: "consumer" },
    Program { client: "franz-go", file: "franz-slow-consumers", protocol: "classic" },
    Program { client: "franz-go", file: "franz-slow-consumers", protocol: "consumer" },
];

/// Each program has a consumer that commits every record, and one that only sends heartbeats.
const MODES: [&str; 2] = ["commit", "idle"];

impl Program {
    fn group(self, mode: &str) -> String {
        format!("{}-{}-{mode}", self.client, self.protocol)
    }
}

/// Steps, in which `COORDINATOR` is the coordinator of all groups and the leader of `out-0`. Steps
/// with `GROUP` run for each group that commits.
#[derive(Debug, Clone, Copy)]
struct Recipe {
    steps: &'static str,
    is_lasting: bool,
}

const fn once(steps: &'static str) -> Recipe {
    Recipe { steps, is_lasting: false }
}

const fn lasting(steps: &'static str) -> Recipe {
    Recipe { steps, is_lasting: true }
}

/// All groups are in one partition of `__consumer_offsets`, so they move together.
const MOVE_COORDINATOR: Recipe = once("move-group-coordinator confluent-kafka-classic-commit");

const RECIPES: [Recipe; 25] = [
    MOVE_COORDINATOR,
    once("rolling-restart"),
    once("fail-over out-0"),
    once("restart-at-new-address COORDINATOR"),
    once("replace-disk COORDINATOR; start COORDINATOR"),
    lasting("brokers-down"),
    lasting("brokers-unresponsive"),
    lasting("expire-credentials"),
    lasting("remove-leader in-0"),
    lasting("stale-metadata COORDINATOR; move-group-coordinator confluent-kafka-classic-commit"),
    lasting("limit-api-version COORDINATOR OffsetCommit 9"),
    lasting("not-enough-replicas out"),
    lasting("fence COORDINATOR"),
    once("lose-unreplicated-records out-0; producer p acks=1; produce p a to=out-0"),
    once("lose-ack out; producer p retries=5; produce p a to=out-0"),
    once("reject-produce out; producer p; produce p a to=out-0 error=INVALID_RECORD"),
    once("rebalance-mid-batch GROUP"),
    once("redeliver GROUP"),
    once("insert-tombstone in-0; insert-poison-pill in-0"),
    once("add-broker 4"),
    once("add-partitions in 4"),
    once("recreate-topic in"),
    once("TRANSACTION; time-out-transaction x"),
    once("TRANSACTION; time-out-next-transaction x; transaction tp commit wait=#false"),
    once("TRANSACTION; move-transaction-coordinator x"),
];

/// The recipes after which some consumers stop with Kafka's timing too. An authentication error
/// ends Java's KIP-848 consumer, and a recreated topic has no records.
const STALLING: [&str; 2] = ["expire-credentials", "recreate-topic in"];

const TRANSACTION: &str =
    "producer tp transactional-id=x; transaction tp init; transaction tp begin; produce tp a to=out-0";

struct Cluster {
    serve: Serve,
    dir: TempDir,
}

impl Cluster {
    fn start(is_fast: bool) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let (records, trace) = (dir.path().join("records"), dir.path().join("trace"));
        std::fs::write(&records, "order\n".repeat(900)).unwrap();
        let arguments = [
            "--http=0",
            "--user=app:secret",
            "--config=offsets.topic.num.partitions=1",
            "--config=transaction.state.log.num.partitions=1",
            "--topic=in:1:3",
            &format!("--records=in={}", records.display()),
            &format!("--trace-file={}", trace.display()),
        ];
        let fast = if is_fast { "1" } else { "0" };
        Self { serve: Serve::start_in(&[("KLAMM_FAST", fast.as_ref())], &arguments).unwrap(), dir }
    }

    fn call(&self, request: &str, body: &str) -> Value {
        let address = self.serve.http().unwrap().trim_start_matches("http://");
        http::request(address, request, "", body.as_bytes()).unwrap().json()
    }

    fn run(&self, steps: &str) {
        let result = self.call("POST /v1/steps", steps);
        assert_eq!(result["passed"], true, "{steps}: {}", result["message"]);
    }

    fn apply(&self, recipe: Recipe, programs: &[Program]) {
        let group = self.call(&format!("GET /v1/groups/{}", programs[0].group("commit")), "");
        let coordinator = group["coordinator"].as_i64().unwrap();
        self.run(&format!("create-topic out replicas=\"{coordinator},{}\"", coordinator % 3 + 1));
        let steps = recipe.steps.replace("COORDINATOR", &coordinator.to_string());
        let steps = steps.replace("TRANSACTION", TRANSACTION);
        if steps.contains("GROUP") {
            for program in programs {
                self.run(&steps.replace("GROUP", &program.group("commit")));
            }
        } else {
            self.run(&steps);
        }
        if recipe.is_lasting {
            // The clients' timeouts run in real time.
            std::thread::sleep(OUTAGE);
            self.run("heal");
        }
    }

    /// Returns the argument that makes a program run a consumer on this cluster.
    fn consumer(&self, program: Program, mode: &str) -> String {
        format!("{} {} {mode}", self.serve.bootstrap(), program.group(mode))
    }

    /// Returns the trace events that removed a member from a group.
    fn removals(&self, group: &str) -> Vec<String> {
        let trace = std::fs::read_to_string(self.dir.path().join("trace")).unwrap();
        let is_removal = |line: &&str| line.contains("MemberRemoved") && line.contains(group);
        trace.lines().filter(is_removal).map(str::to_owned).collect()
    }

    fn is_empty(&self, group: &str) -> bool {
        self.call(&format!("GET /v1/groups/{group}"), "")["members"].as_array().unwrap().is_empty()
    }
}

/// A recipe, and its two clusters.
struct Pair {
    recipe: Recipe,
    normal: Cluster,
    fast: Cluster,
}

/// Waits until each of the consumers has processed this many more records. Returns those that have
/// not.
fn wait_for_records(processes: &[Running], consumers: &[String], count: usize) -> Vec<String> {
    let output = || processes.iter().map(Running::stdout).collect::<String>();
    let before = output();
    let slow = || {
        let now = output();
        let is_slow = |line: &&String| now.matches(*line).count() < before.matches(*line).count() + count;
        Vec::from_iter(consumers.iter().filter(is_slow).cloned())
    };
    wait_until(TIMEOUT, || {
        // The outputs of all programs are too long to read every few milliseconds.
        std::thread::sleep(Duration::from_millis(200));
        slow().is_empty().then_some(())
    });
    slow()
}

/// Returns the differences between fast mode and normal timing under each recipe.
fn compare(recipes: &[Recipe], programs: &[Program]) -> Vec<String> {
    let start = |&recipe| Pair { recipe, normal: Cluster::start(false), fast: Cluster::start(true) };
    let pairs = Vec::from_iter(recipes.iter().map(start));
    let clusters = Vec::from_iter(pairs.iter().flat_map(|pair| [&pair.normal, &pair.fast]));
    let (mut processes, mut consumers) = (Vec::new(), Vec::new());
    for &program in programs {
        let own = clusters.iter().flat_map(|cluster| MODES.map(|mode| cluster.consumer(program, mode)));
        let own = Vec::from_iter(own);
        let arguments = Vec::from_iter([program.protocol].into_iter().chain(own.iter().map(String::as_str)));
        processes.push(clients::start_extra(program.client, program.file, &arguments).unwrap());
        consumers.extend(own);
    }
    assert_eq!(wait_for_records(&processes, &consumers, 2), [""; 0]);
    std::thread::scope(|scope| {
        for pair in &pairs {
            scope.spawn(|| pair.normal.apply(pair.recipe, programs));
            scope.spawn(|| pair.fast.apply(pair.recipe, programs));
        }
    });
    consumers.retain(|consumer| consumer.ends_with("commit"));
    let stuck = wait_for_records(&processes, &consumers, RECORDS_AFTER_RECIPE);

    let mut differences = Vec::new();
    for Pair { recipe, normal, fast } in &pairs {
        for &program in programs {
            let is_stuck = [normal, fast].map(|cluster| stuck.contains(&cluster.consumer(program, "commit")));
            let is_expected = is_stuck[0] && STALLING.contains(&recipe.steps);
            if is_stuck != [false; 2] && !is_expected {
                differences
                    .push(format!("{}: {program:?} is stuck (normal, fast): {is_stuck:?}", recipe.steps));
            }
        }
        for group in programs.iter().flat_map(|program| MODES.map(|mode| program.group(mode))) {
            let (expected, actual) = (normal.removals(&group), fast.removals(&group));
            if actual.len() > expected.len() {
                differences.push(format!("{}: {actual:?} instead of {expected:?}", recipe.steps));
            }
        }
    }
    drop(processes);
    for Pair { recipe, fast, .. } in &pairs {
        for group in programs.iter().map(|program| program.group("commit")) {
            let is_evicted = || fast.is_empty(&group) && !fast.removals(&group).is_empty();
            if wait_until(EARLY, || is_evicted().then_some(())).is_none() {
                differences.push(format!("{}: {group} keeps the member that was killed", recipe.steps));
            }
        }
    }
    eprintln!("compared {recipes:?}: {differences:?}");
    differences
}

fn assert_no_difference(recipes: &[Recipe], programs: &[Program]) {
    for program in programs {
        if toolchain::skip(program.client, clients::find(program.client).unwrap().toolchain()) {
            return;
        }
    }
    let differences = Vec::from_iter(recipes.chunks(BATCH).flat_map(|batch| compare(batch, programs)));
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn librdkafka_stays_in_its_group_when_the_coordinator_moves() {
    assert_no_difference(&[MOVE_COORDINATOR], &PROGRAMS[..2]);
}

#[test]
#[ignore = "slow: runs three clients under every recipe"]
fn no_recipe_evicts_more_consumers_in_fast_mode() {
    assert_no_difference(&RECIPES, &PROGRAMS);
}
