//! The arguments of `klamm explore`.

use std::convert::Infallible;
use std::ffi::OsString;
use std::num::NonZero;
use std::path::PathBuf;
use std::time::Duration;

use clap::ArgAction;
use klamm_common::shard::Shard;
use klamm_diagnosis::Guarantee;
use klamm_explore::supervisor::exploration::{Limit, NamedCommand, Settings, cpus};
use klamm_explore::{Allowance, Baseline, Comparison, Detail, FieldPattern, Language, Options, Selection};
use klamm_server::plan::application::Limits;
use klamm_server::plan::run_dir::DEFAULT_FAULT_DURATION;
use klamm_server::plan::{Action, ActionSet, Plan};
use klamm_server::records::file::RecordsOption;

use crate::help::{Group, HelpLayout as _};
use crate::platform::ProcessTree;
use crate::{duration, run, serve, virtual_time};

/// The default number of simultaneous runs for each CPU if klamm is the test. Those mostly wait.
const SERVICE_JOBS_PER_CPU: usize = 8;
/// The default of `--max-delay`. A lease of five minutes may be checked only every five minutes.
const MAX_DELAY: Duration = Duration::from_mins(10);
/// The options that do not apply to `--replay`, and whether each takes a value.
pub(super) const SEARCH_OPTIONS: [(&str, bool); 12] = [
    ("allow", true),
    ("baseline", true),
    ("each-test", false),
    ("faults", true),
    ("depth", true),
    ("repeat", true),
    ("exhaustive", false),
    ("jobs", true),
    ("budget", true),
    ("shard", true),
    ("junit", true),
    ("json", false),
];

const SCENARIO_HELP: &str = "Play this scenario next to the service, as one more fault; can be repeated";
const SCENARIO_LONG_HELP: &str = "Play this scenario next to the service, as one more fault; can be repeated\n\n\
    FILE can be the id of an included scenario, or all for those that fit the service. Its header describes the \
    cluster, and its records take their contents from --records. Without --faults, only the scenarios run.";

/// The headings of `--help`.
const OPTION_GROUPS: &[Group] = &[
    Group {
        heading: "What to explore",
        members: &["service", "feed", "dependency", "ready", "observe", "setup", "export", "runner"],
    },
    Group {
        heading: "Faults",
        members: &[
            "faults",
            "fault_duration",
            "inject",
            "heal",
            "ignore_client",
            "depth",
            "repeat",
            "exhaustive",
            "as_configured",
        ],
    },
    Group { heading: "Verdict", members: &["guarantee", "allow", "baseline", "each-test"] },
    Group {
        heading: "Output of a service without a test",
        members: &[
            "id_field",
            "ignore_field",
            "last_per_key",
            "ignore_topic",
            "require_same",
            "ignore_header",
        ],
    },
    Group {
        heading: "Time and parallelism",
        members: &[
            "budget",
            "timeout",
            "startup_timeout",
            "max_delay",
            "real_time",
            "ignore_udp",
            "jobs",
            "shard",
        ],
    },
    Group { heading: "Results", members: &["replay", "test", "junit", "json", "name"] },
];

/// Rerun passing tests or a service under each fault that could affect them, and report what breaks
///
/// Exits with 0 if no fault broke a test, 1 if one did, and 2 if that could not be decided.
#[derive(clap::Args)]
#[group(skip)]
#[command(mut_args(|arg| match arg.get_id().as_str() {
    id if serve::Arguments::NOT_EXPLORABLE.contains(&id) => arg.hide(true),
    "port" => serve::with_free_ports(arg),
    "records" => arg.value_parser(records).value_name("[TOPIC=]FILE"),
    "scenario" => arg.action(ArgAction::Append).help(SCENARIO_HELP).long_help(SCENARIO_LONG_HELP),
    "variant" => arg.help("Try only this variant of the scenarios [default: all]"),
    "json" => arg.help("Print the results as one line of JSON"),
    _ => arg,
}))]
#[command(option_groups = OPTION_GROUPS, option_groups = serve::OPTION_GROUPS)]
#[command(main_options = &["service", "export", "faults", "scenario", "allow", "topic", "records"])]
#[command(examples = &[
    "klamm explore --topic orders:1:3 -- pytest",
    "klamm explore --topic out:1:3 --records in=orders.jsonl --service 'python relay.py'",
])]
pub(crate) struct Arguments {
    /// Start the application with this shell command in each run
    ///
    /// klamm can then also kill and restart it. Only its requests get faults. Without a test
    /// command, klamm feeds it the --records and compares its output with that of runs without
    /// faults. Repeat the option for several services, and name each with 'NAME: COMMAND'.
    #[arg(long, value_name = "COMMAND")]
    pub(super) service: Vec<NamedCommand>,
    /// Without a test command: feed the service by running this shell command for each line of
    /// --records FILE
    ///
    /// It gets the line on its standard input. Exit code 0 means that the service has accepted the
    /// record, which must then reach the output. Otherwise klamm retries.
    #[arg(long, value_name = "COMMAND", requires = "service", conflicts_with = "command")]
    pub(super) feed: Option<String>,
    /// The files of `--records` without a topic.
    #[arg(skip)]
    pub(super) feed_files: Vec<RecordsOption>,
    /// Start a server, such as a database, in each run; can be repeated
    ///
    /// It must stay in the foreground, and gets a free port in KLAMM_PORT. Stopping it is the fault
    /// dependency-down.
    #[arg(long, value_name = "NAME: COMMAND", conflicts_with = "runner")]
    pub(super) dependency: Vec<NamedCommand>,
    /// Wait until this shell command succeeds for a dependency, instead of until its port is open
    #[arg(long, value_name = "NAME: COMMAND", requires = "dependency")]
    pub(super) ready: Vec<NamedCommand>,
    /// Time limit for the start of a dependency or a service, without the time in which it uses the
    /// CPU [default: that of --timeout, or 60s]
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_up_to_a_day, conflicts_with = "runner")]
    pub(super) startup_timeout: Option<Duration>,
    /// With --feed: the longest time for which the service may keep a record before it sends it, as
    /// an outbox does until a lease expires [default: 10m with --dependency]
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_up_to_a_day, requires = "feed")]
    max_delay: Option<Duration>,
    /// Without a test command: also compare the lines that this shell command prints, such as the
    /// rows of a database query
    #[arg(long, value_name = "COMMAND", requires = "service", conflicts_with = "command")]
    pub(super) observe: Option<String>,
    /// Run this shell command before each run, for example to empty a database
    #[arg(long, value_name = "COMMAND", conflicts_with = "runner")]
    pub(super) setup: Option<String>,
    /// Inject the fault named custom with this shell command, which may stop a database
    #[arg(long, value_name = "COMMAND", requires = "heal", conflicts_with = "runner")]
    pub(super) inject: Option<String>,
    /// End the fault of --inject with this shell command
    #[arg(long, value_name = "COMMAND", requires = "inject")]
    pub(super) heal: Option<String>,
    /// Duration of a lasting fault, such as an outage [default: 15s]
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_up_to_a_day)]
    fault_duration: Option<Duration>,
    /// Inject no faults into the test's own clients, and ignore their findings; can be repeated
    ///
    /// PATTERN is a client.id such as 'test-*', or a role: producer=TOPIC, consumer=TOPIC or
    /// group=GROUP. registry=REQUEST excludes requests to the Schema Registry, such as
    /// 'registry=*:orders-value:*'. Without this option, klamm guesses which clients are the
    /// test's.
    #[arg(long, value_name = "PATTERN")]
    ignore_client: Vec<String>,
    /// Faults to inject, separated by commas [default: default]
    ///
    /// With --scenario, none is injected by default.
    ///
    /// Each is default (those of a well-run cluster), all (also broker outages, rare errors and
    /// unexpected records), lasting (outages, restarts and second instances; part of default
    /// without a test command), long (outages of six minutes, in which the clients' timeouts
    /// expire), or a name such as rebalance.
    #[arg(long, value_name = "LIST")]
    faults: Option<ActionSet>,
    /// Fail runs that break this guarantee: at-least-once, exactly-once or none
    ///
    /// With none, a producer may drop a record whose send has failed. The loss of an acknowledged
    /// record still fails.
    #[arg(long, default_value = "at-least-once", value_parser = klamm_explore::parse_guarantee)]
    guarantee: klamm_explore::CheckedGuarantee,
    /// Accept these comma-separated kinds of failures
    ///
    /// Each is a class (lost, stuck, changed, duplicate or error), or short-wait for a test that
    /// gives up before a client could have recovered.
    #[arg(long, value_name = "CLASS", value_delimiter = ',')]
    allow: Vec<Allowance>,
    /// Identify the records by this field, such as value.order; repeat it for a composite id
    #[arg(long, value_name = "[TOPIC=]FIELD", requires = "service", conflicts_with = "command")]
    id_field: Vec<FieldPattern>,
    /// Do not compare this field of the output, such as a counter; can be repeated
    #[arg(long, value_name = "[TOPIC=]FIELD", requires = "service", conflicts_with = "command")]
    ignore_field: Vec<FieldPattern>,
    /// Compare only the last record of each key in this topic; can be repeated
    #[arg(long, value_name = "TOPIC", requires = "service", conflicts_with = "command")]
    last_per_key: Vec<String>,
    /// Do not compare the topics that match, such as 'metrics-*'; can be repeated
    #[arg(long, value_name = "TOPIC", requires = "service", conflicts_with = "command")]
    pub(super) ignore_topic: Vec<String>,
    /// Fail at any difference in these details of the output, separated by commas: headers, order
    ///
    /// The order is that of the records with the same key. Without this option, a lost or changed
    /// header fails, and klamm only reports an added header or another order.
    #[arg(
        long,
        value_name = "DETAILS",
        value_delimiter = ',',
        requires = "service",
        conflicts_with = "command"
    )]
    require_same: Vec<Detail>,
    /// Do not compare the headers that match, such as 'retry-*'; can be repeated
    #[arg(long, value_name = "NAME", requires = "service", conflicts_with = "command")]
    ignore_header: Vec<String>,
    /// Accept the failures that this file lists, and report its entries that are no longer needed
    #[arg(long, value_name = "FILE")]
    pub(super) baseline: Option<PathBuf>,
    /// Keep the configured numbers of brokers and replicas, instead of using at least three
    #[arg(long)]
    pub(super) as_configured: bool,
    /// Give each test its own verdict: try its faults even if they had no effect in another test,
    /// and explore it even if another test fails without faults
    #[arg(long, id = "each-test")]
    each_test: bool,
    /// Maximum number of faults in one run
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=3))]
    depth: u8,
    /// Run each scenario this many times, to find a failure that depends on timing
    #[arg(long, value_name = "N", default_value_t = 1, requires = "scenario")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    repeat: u16,
    /// Try every point, instead of up to three that are equivalent
    #[arg(long)]
    exhaustive: bool,
    /// Number of simultaneous runs [default: the number of CPUs up to 8, eight times that
    /// in real time without a test command, or 1 if the runs may share a port, a database or a
    /// build directory]
    #[arg(long, value_name = "N")]
    pub(super) jobs: Option<NonZero<usize>>,
    /// End with the results so far after this real time, such as 60s
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_up_to_a_day)]
    budget: Option<Duration>,
    /// Time limit of one run [default: 10m, then 30s plus five times the test's duration]
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_up_to_a_day)]
    pub(super) timeout: Option<Duration>,
    /// Do not skip the time in which all processes of a run wait
    #[arg(long, conflicts_with = "runner")]
    pub(super) real_time: bool,
    /// Also skip time while a process waits on a UDP socket, as Gradle always does
    #[arg(long, conflicts_with = "runner")]
    pub(super) ignore_udp: bool,
    /// Explore only part I of N, such as 2/4
    #[arg(long, value_name = "I/N")]
    shard: Option<Shard>,
    /// Also write the results to this file as JUnit XML
    #[arg(long, value_name = "FILE")]
    pub(super) junit: Option<PathBuf>,
    /// Run once with the faults of this token, and show the command's output
    #[arg(long, value_name = "TOKEN", conflicts_with_all = SEARCH_OPTIONS.map(|(id, _)| id))]
    pub(super) replay: Option<Plan>,
    /// Replay the faults in only this test of the command
    #[arg(long, value_name = "ID", requires = "replay")]
    pub(super) test: Option<String>,
    /// Let the test framework that has started klamm run the tests, instead of a command
    #[arg(long, value_name = "LANGUAGE", value_parser = language, conflicts_with_all = ["command", "replay", "service", "jobs", "timeout"])]
    pub(super) runner: Option<Language>,
    /// Prefix of the reports' file names [default: explore]
    #[arg(long)]
    pub(super) name: Option<String>,
    /// Also set this variable to the bootstrap servers; can be repeated
    #[arg(long, value_name = "NAME", value_parser = run::variable_name)]
    pub(super) export: Vec<String>,
    /// Run as the cluster process of one run
    #[arg(long, hide = true)]
    pub(super) host_cluster: bool,
    /// Run as a process that executes runs in virtual time, with this temporary directory
    #[arg(long, hide = true)]
    pub(super) worker: Option<PathBuf>,
    /// Run as the process that cleans up this directory if klamm is killed
    #[arg(long, hide = true)]
    pub(super) guard: Option<PathBuf>,
    /// The test command, and its arguments
    #[arg(last = true, required_unless_present_any = ["runner", "guard", "service"], value_name = "COMMAND")]
    pub(super) command: Vec<OsString>,
    #[command(flatten)]
    pub(super) cluster: serve::Arguments,
}

/// Parses the value of `--records`. A file for `--feed` gets an empty topic.
#[expect(clippy::unnecessary_wraps, reason = "clap value parsers must return a Result")]
fn records(text: &str) -> Result<RecordsOption, Infallible> {
    Ok(text.parse().unwrap_or_else(|_| RecordsOption::new("", text.into())))
}

fn language(name: &str) -> Result<Language, String> {
    Ok(match name {
        "go" => Language::Go,
        "java" => Language::Java,
        "javascript" => Language::JavaScript,
        "python" => Language::Python,
        "rust" => Language::Rust,
        _ => return Err("expected go, java, javascript, python or rust".to_owned()),
    })
}

impl Arguments {
    /// Returns whether a scenario is tried or replayed.
    pub(super) fn has_scenarios(&self) -> bool {
        !self.cluster.scenario.scenario.is_empty()
            || self.replay.as_ref().is_some_and(|it| it.scenario().is_some())
    }

    /// A service that stores its input in a database may send it on a schedule of its own.
    fn max_delay(&self) -> Duration {
        let stores_input = self.feed.is_some() && !self.dependency.is_empty();
        self.max_delay.unwrap_or(if stores_input { MAX_DELAY } else { Duration::ZERO })
    }

    fn startup_limit(&self) -> Limit {
        match (self.startup_timeout, self.timeout) {
            (None, Some(duration)) => Limit { duration, option: "--timeout" },
            (given, _) => {
                Limit { duration: given.unwrap_or(Limits::EXPLORE.startup), option: "--startup-timeout" }
            }
        }
    }

    /// Returns what each run consists of.
    pub(super) fn settings(&self) -> Settings {
        let startup_limit = self.startup_limit();
        let join = self.startup_timeout.unwrap_or(Limits::EXPLORE.join);
        Settings {
            command: self.command.clone(),
            test: self.test.clone(),
            service: self.service.clone(),
            dependency: self.dependency.clone(),
            ready: self.ready.clone(),
            records: self.cluster.records.clone(),
            feed: self.feed.clone(),
            feed_files: self.feed_files.clone(),
            observe: self.observe.clone(),
            setup: self.setup.clone(),
            inject: self.inject.clone(),
            heal: self.heal.clone(),
            ignore_topic: self.ignore_topic.clone(),
            scenario_choice: self.cluster.scenario_choice(),
            replay: self.replay.clone(),
            jobs: self.jobs,
            timeout: self.timeout,
            startup_limit,
            limits: Limits { startup: startup_limit.duration, join, ..Limits::EXPLORE },
            fault_duration: self.fault_duration.unwrap_or(DEFAULT_FAULT_DURATION),
            real_time: self.real_time,
            ignore_udp: self.ignore_udp,
            is_exclusive: self.cluster.is_exclusive(),
            exits_with_parent: self.cluster.exits_with_parent(),
            is_worker: self.worker.is_some(),
        }
    }

    /// Returns the options of an exploration that starts now.
    pub(super) fn options(&self) -> anyhow::Result<Options> {
        let settings = self.settings();
        let default = if self.has_scenarios() { ActionSet::empty } else { ActionSet::default };
        let mut actions = self.faults.clone().unwrap_or_else(default);
        actions.extend_defaults(if settings.is_service_alone() {
            Action::is_lasting
        } else {
            |action| matches!(action, Action::Custom | Action::DependencyDown)
        });
        if self.guarantee == Some(Guarantee::ExactlyOnce) {
            actions.extend_defaults(|action| action == Action::AbortedRecord);
        }
        if self.inject.is_none() {
            actions.remove(Action::Custom);
        }
        if !ProcessTree::HAS_SIGNALS {
            [Action::Restart, Action::Suspend].into_iter().for_each(|action| actions.remove(action));
        }
        let jobs_per_cpu = if settings.is_service_alone() { SERVICE_JOBS_PER_CPU } else { 1 };
        let default_jobs = if settings.shared_state().is_some() { 1 } else { cpus() * jobs_per_cpu };
        let inputs = self.cluster.records.iter().filter(|_| settings.writes_input());
        Ok(Options {
            secrets: crate::secrets::SECRETS.clone(),
            style: klamm_explore::OptionStyle::Flags,
            selection: Selection {
                actions,
                ignored_clients: self.ignore_client.clone(),
                has_service: !self.service.is_empty(),
                inputs: inputs.map(|records| records.topic.clone()).collect(),
                has_feed_command: self.feed.is_some(),
                has_scenarios: self.has_scenarios(),
                is_virtual: false,
                dependencies: self.dependency.iter().map(|dependency| dependency.name.clone()).collect(),
                is_exhaustive: self.exhaustive,
            },
            depth: self.depth.into(),
            scenario_runs: self.repeat.into(),
            jobs: self.jobs.map_or(default_jobs, NonZero::get),
            deadline: self.budget.map(|budget| virtual_time::real_now() + budget),
            timeout: self.timeout,
            fault_duration: settings.fault_duration,
            max_delay: self.max_delay(),
            shard: self.shard.map_or((0, 1), Shard::position),
            guarantee: self.guarantee,
            as_configured: self.as_configured,
            each_test: self.each_test,
            allowed: self.allow.clone(),
            baseline: self.baseline.as_deref().map(Baseline::read).transpose()?.unwrap_or_default(),
            comparison: Comparison {
                id_fields: self.id_field.clone(),
                ignored_fields: self.ignore_field.clone(),
                last_per_key: self.last_per_key.clone(),
                ignored_topics: self.ignore_topic.clone(),
                ignored_headers: self.ignore_header.clone(),
                required: self.require_same.clone(),
            },
        })
    }

    /// Returns what is explored, for the overview.
    pub(super) fn title(&self) -> String {
        if let Some(name) = &self.name {
            return name.clone();
        }
        match &self.service[..] {
            [only] if self.settings().is_service_alone() => crate::secrets::redact_script(&only.script),
            services if self.settings().is_service_alone() => {
                Vec::from_iter(services.iter().map(|service| &*service.name)).join(", ")
            }
            _ => crate::secrets::redact_command(self.command.clone()).join(" "),
        }
    }
}
