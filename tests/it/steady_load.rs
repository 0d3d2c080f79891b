//! Every step that changes the cluster works under a steady load: in a scenario, with `klamm step`
//! next to a real producer, and from Rust.
//!
//! The steps come from the grammar, so a new keyword is tested with its example.

mod cases;
mod producer;

use std::process::Command;
use std::sync::{Mutex, PoisonError};

use klamm::Builder;
use klamm::blocking::Cluster;
use klamm_scenario::report::text;
use klamm_scenario::{Options, StateDetail};
use klamm_tests::serve::{self, Serve};
use klamm_tests::{clients, http, toolchain};

use self::cases::{Case, TOPIC, cases};
use self::producer::{Library, SteadyProducer};

/// The number of live clusters that run at the same time. They mostly wait.
const CONCURRENCY: usize = 12;

/// Keeps the tests of this module from overlapping. A process that is being spawned shares all open
/// sockets for a moment, which keeps an in-process broker from listening on its port again.
static ONE_TEST_AT_A_TIME: Mutex<()> = Mutex::new(());

type Outcome = Result<(), Box<dyn std::error::Error + Send + Sync>>;

/// Runs a check for each case, and reports all failures together.
fn check_all<T: Sync>(cases: &[T], name: impl Fn(&T) -> &str + Sync, check: impl Fn(&T) -> Outcome + Sync) {
    let _exclusive = ONE_TEST_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);
    let remaining = Mutex::new(cases.iter());
    let failures = Mutex::new(Vec::new());
    let next = || remaining.lock().unwrap().next();
    std::thread::scope(|scope| {
        for _ in 0..CONCURRENCY {
            scope.spawn(|| {
                while let Some(case) = next() {
                    if let Err(error) = check(case) {
                        failures.lock().unwrap().push(format!("`{}` failed: {error}", name(case)));
                    }
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

/// Returns the cases that need no listener other than the brokers' plaintext ones.
fn plaintext_cases() -> Vec<Case> {
    Vec::from_iter(cases().into_iter().filter(|case| case.serve_options.is_empty()))
}

fn run_in_scenario(case: &Case) -> Outcome {
    let Case { keyword, steps, controllers, .. } = case;
    let lost = if case.deletes_records { "" } else { "lost=0" };
    let source = format!(
        "scenario \"LOAD\" title=\"{keyword}\"\ncluster controllers={controllers}\ntopic {TOPIC}\n\
         producer steady java-defaults=#true\nload steady to=t-0 every=20ms prefix=steady\nadvance 500ms\n\
         {steps}\n\
         producer afterwards java-defaults=#true\nproduce afterwards z to=t-0\n\
         settle\nend-load steady\nexpect {{ load steady at-least=20 {lost}; }}"
    );
    let options = Options { states: StateDetail::Abbreviated, ..Options::default() };
    for report in klamm_scenario::run(keyword, &source, options).map_err(|errors| errors.render(false))? {
        if !report.passed() {
            return Err(text::render(&report, text::Style::default()).into());
        }
    }
    Ok(())
}

fn klamm_step(serve: &Serve, steps: &str) -> Outcome {
    let output =
        Command::new(serve::binary()?).args(["step", "--url", serve.http().unwrap(), steps]).output()?;
    if output.status.success() {
        return Ok(());
    }
    Err(String::from_utf8([output.stdout, output.stderr].concat())?.into())
}

fn run_with_klamm_step(case: &Case, library: Library) -> Outcome {
    let mut options = vec!["--http=0".to_owned(), format!("--controllers={}", case.controllers)];
    options.extend(case.config.iter().map(|(key, value)| format!("--config={key}={value}")));
    options.extend(case.serve_options.iter().map(|option| (*option).to_owned()));
    let serve = Serve::start(&Vec::from_iter(options.iter().map(String::as_str)))?;
    klamm_step(&serve, &format!("create-topic {TOPIC}"))?;
    let producer =
        SteadyProducer::start(library, serve.listener("PLAIN").unwrap_or_else(|| serve.bootstrap()));
    producer.wait_for_acknowledgements()?;
    klamm_step(&serve, &case.steps)?;
    // Restoring the cluster skips the timeouts that a recovery would wait for.
    let address = serve.http().unwrap().trim_start_matches("http://");
    let restored = http::request(address, "POST /v1/restore", "", b"")?;
    if restored.status != 200 {
        return Err(restored.json().to_string().into());
    }
    producer.wait_for_acknowledgements()
}

fn run_from_rust(builder: Builder, change: impl FnOnce(&Cluster) -> Result<(), klamm::Error>) -> Outcome {
    let cluster = builder.faults_may_not_fire().start_blocking()?;
    cluster.run(&format!("create-topic {TOPIC}"))?;
    let producer = SteadyProducer::start(Library::Rskafka, &cluster.bootstrap_servers());
    producer.wait_for_acknowledgements()?;
    change(&cluster)?;
    cluster.restore()?;
    producer.wait_for_acknowledgements()
}

#[test]
fn every_step_works_in_a_scenario() {
    check_all(&plaintext_cases(), |case| case.keyword, run_in_scenario);
}

#[test]
fn every_step_works_with_klamm_step() {
    check_all(&cases(), |case| case.keyword, |case| run_with_klamm_step(case, Library::Rskafka));
}

#[test]
#[ignore = "slow: starts a Python process for each step"]
fn every_step_works_with_klamm_step_next_to_librdkafka() {
    if toolchain::skip("confluent-kafka", clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    check_all(&cases(), |case| case.keyword, |case| run_with_klamm_step(case, Library::Librdkafka));
}

#[test]
fn every_step_works_from_rust() {
    let check = |case: &Case| {
        let mut builder = Cluster::builder().controllers(case.controllers);
        for (key, value) in case.config {
            builder = builder.config(*key, *value);
        }
        run_from_rust(builder, |cluster| cluster.run(&case.steps))
    };
    check_all(&plaintext_cases(), |case| case.keyword, check);
}

/// The other methods only inject the fault of their step, and return immediately.
#[test]
fn rust_methods_that_wait_for_the_cluster_work() {
    struct Method(&'static str, fn(&Cluster) -> Result<(), klamm::Error>);
    let methods = [
        Method("rolling_restart", Cluster::rolling_restart),
        Method("recreate_topic", |cluster| cluster.recreate_topic("t")),
        Method("fail_over", |cluster| cluster.fail_over("t", 0).map(drop)),
        Method("stop", |cluster| cluster.broker(1)?.stop()),
        Method("crash", |cluster| cluster.broker(1)?.crash()),
        Method("power_loss", |cluster| cluster.broker(1)?.power_loss()),
        Method("restart", |cluster| cluster.broker(1)?.restart()),
        Method("restart_at_new_address", |cluster| cluster.restart_at_new_address(1)),
        Method("add_broker", |cluster| cluster.add_broker(4)),
        Method("add_controller", |cluster| cluster.faults().add_controller(103)),
        Method("create_topic", |cluster| cluster.create_topic("u", 1, 3)),
        Method("delete_topic", |cluster| {
            cluster.delete_topic("t").and_then(|()| cluster.create_topic("t", 1, 3))
        }),
        Method("alter_user", |cluster| cluster.alter_user("alice", "secret")),
        Method("wait_for_new_leader", |cluster| {
            cluster.faults().move_leader("t", 0, 2)?;
            cluster.wait_for_new_leader("t", 0, 1).map(drop)
        }),
    ];
    check_all(&methods, |method| method.0, |method| run_from_rust(Cluster::builder(), method.1));
}
