//! Fast mode and its hint, with real clients.

use std::time::{Duration, Instant};

use klamm::blocking::Cluster;
use klamm_tests::serve::Serve;
use klamm_tests::typical::{PARTITIONS, Program, TOPIC, VARIANTS};
use klamm_tests::{TIMEOUT, clients, http, java, toolchain};

#[test]
#[ignore = "slow: waits for real consumers to close or to be evicted"]
fn only_the_member_that_was_never_closed_is_evicted() {
    for variant in VARIANTS {
        if toolchain::skip(variant.name, clients::find(variant.client).unwrap().toolchain()) {
            continue;
        }
        let cluster =
            Cluster::builder().fast().topic(TOPIC, PARTITIONS, 3).trace(100_000).start_blocking().unwrap();
        let start = || Program::start(variant, &cluster.bootstrap_servers()).unwrap();
        let mut program = start();
        drop(start().stay_in("g").unwrap());
        program.test("g").unwrap();

        let events =
            cluster.engine().inspect(|world| Vec::from_iter(world.trace().events().map(ToString::to_string)));
        let evicted = events.iter().filter(|event| event.contains("removed: disconnected in fast mode"));
        assert_eq!(evicted.count(), 1, "{}", variant.name);
        let findings = format!("{:?}", cluster.findings().unwrap().findings);
        assert!(findings.contains("disconnected without leaving the group"), "{}: {findings}", variant.name);
    }
}

/// Closes 20 Java consumers, which wait 500 ms each on Kafka. Returns the number of hints.
fn hints(variable: &str) -> usize {
    let topic = format!("{TOPIC}:{PARTITIONS}");
    let serve = Serve::start_in(&[("KLAMM_FAST", variable.as_ref())], &["--topic", &topic]).unwrap();
    let mut program = Program::start(VARIANTS[0], serve.bootstrap()).unwrap();
    for group in 0..20 {
        program.test(&group.to_string()).unwrap();
    }
    serve.log().matches("pending fetches; --fast or KLAMM_FAST=1").count()
}

#[test]
#[ignore = "slow: waits for real consumers to close or to be evicted"]
fn slow_closes_cause_one_hint_unless_the_variable_is_set() {
    if toolchain::skip("the hint for fast mode", &java::PROGRAMS) {
        return;
    }
    let counts = std::thread::scope(|scope| {
        ["", "0"].map(|value| scope.spawn(|| hints(value))).map(|run| run.join().unwrap())
    });
    assert_eq!(counts, [1, 0]);
}

#[test]
fn variable_overrides_the_option() {
    // Only fast mode lowers the minimum heartbeat interval.
    let is_fast = |variable: &str, options: &[&str]| {
        let serve =
            Serve::start_in(&[("KLAMM_FAST", variable.as_ref())], &[&["--http", "0"], options].concat())
                .unwrap();
        let address = serve.http().unwrap().trim_start_matches("http://");
        let step = b"alter-config group=g consumer.heartbeat.interval.ms=200";
        http::request(address, "POST /v1/steps", "", step).unwrap().json()["passed"] == true
    };
    assert!(is_fast("1", &[]) && is_fast("", &["--fast"]));
    assert!(!is_fast("", &[]) && !is_fast("0", &["--fast"]));
    let error = Serve::start_in(&[("KLAMM_FAST", "yes".as_ref())], &[]).unwrap_err();
    assert!(format!("{error:#}").contains("KLAMM_FAST is \"yes\", but must be 1, 0"), "{error:#}");
}

#[test]
fn group_that_waits_for_an_unclosed_member_causes_the_hint() {
    let librdkafka = VARIANTS[2];
    if toolchain::skip("the hint for fast mode", &["python3"]) {
        return;
    }
    let topic = format!("{TOPIC}:{PARTITIONS}");
    let serve = Serve::start_in(&[("KLAMM_FAST", "".as_ref())], &["--topic", &topic]).unwrap();
    let start = || Program::start(librdkafka, serve.bootstrap()).unwrap();
    start().test("g").unwrap();
    drop(start().stay_in("g").unwrap());
    assert!(!serve.log().contains("--fast"), "{}", serve.log());

    let mut waiting = start();
    waiting.begin_test("g").unwrap();
    let deadline = Instant::now() + TIMEOUT;
    while !serve.log().contains("group \"librdkafka-g\" is waiting for a member that disconnected") {
        assert!(Instant::now() < deadline, "{}", serve.log());
        std::thread::sleep(Duration::from_millis(20));
    }
}
