//! The process that hosts the cluster of one run.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use klamm_explore::supervisor::application::read_records;
use klamm_explore::supervisor::exploration::{Feeder, ScenarioRun, Variables, announce_change};
use klamm_server::plan::run_dir;

use super::Arguments;
use crate::output;
use crate::run::environment_of;
use crate::serve::{Banner, Cluster, Defaults, Owner};

/// Runs the cluster process: prints the variables of the test and of the services and the brokers'
/// ports, and serves until stdin is closed.
pub(super) fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    let settings = arguments.settings();
    let is_service_alone = settings.is_service_alone();
    let (follows_journal, writes_input) = (settings.follows_journal(), settings.writes_input());
    let dir = PathBuf::from(std::env::var_os(run_dir::VARIABLE).unwrap_or_default());
    let scenario = ScenarioRun::read(&dir, &settings)?;
    let Arguments { mut cluster, service, export, .. } = arguments;
    cluster.set_scenario(scenario.as_ref().map(ScenarioRun::header));
    if follows_journal {
        cluster.on_journal_entry = Some(announce_change);
    }
    let brokers = Some(cluster.brokers()).filter(|brokers| *brokers < 3);
    let is_on_main = dir.join(run_dir::SERVICE_ON_MAIN_LISTENER).exists();
    let has_test_listener = is_on_main && (!is_service_alone || scenario.is_some());
    let test_listener = has_test_listener.then(|| run_dir::TEST_LISTENER.to_owned());
    let has_own_listeners = !is_on_main || (is_service_alone && service.len() > 1);
    let service_listeners = Vec::from_iter(
        (0..service.len()).map(|index| has_own_listeners.then(|| run_dir::service_listener(index))),
    );
    cluster
        .add_listeners(&Vec::from_iter(service_listeners.iter().flatten().chain(&test_listener).cloned()))?;
    (cluster.exit_with_stdin, cluster.feeds_records) = (!is_service_alone, writes_input);
    let files = cluster.records.iter().filter(|_| writes_input).map(read_records);
    let files = files.collect::<Result<Vec<_>, _>>()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let _entered = runtime.enter();
    let defaults = Defaults { port: 0, keep_recording: false };
    let started = Cluster::start(&runtime, cluster, defaults, |banner, _| {
        let feeder = is_service_alone.then(|| Feeder::new(banner.server, &files, scenario)).transpose()?;
        let main = environment_of(banner, &export)?.to_strings();
        let variables_for = |listener: &Option<String>| {
            let variables = match listener {
                Some(name) => for_listener(banner, name, &main)?,
                None => main.clone(),
            };
            anyhow::Ok(without_added_brokers(variables, &export, brokers))
        };
        let for_test = variables_for(&test_listener.clone().filter(|_| !is_service_alone))?;
        let for_services = service_listeners.iter().map(variables_for).collect::<Result<Vec<_>, _>>()?;
        let ports = Vec::from_iter(banner.server.brokers().iter().map(|broker| broker.port));
        output::line(&serde_json::to_string(&(for_test, for_services, ports))?).map(|()| feeder)
    })?;
    match started {
        Some((Cluster { owner: Owner::Process(ref server), .. }, Some(feeder))) => feeder.serve(server),
        Some((_, Some(_))) => bail!("--http needs a test command; remove it"),
        Some((mut cluster, None)) => runtime.block_on(cluster.shutdown.recv()),
        None => {}
    }
    Ok(ExitCode::SUCCESS)
}

/// Limits the variables of `--export` to the brokers of `--brokers`. A test that asks for one
/// broker may accept only one address.
fn without_added_brokers(mut variables: Variables, export: &[String], brokers: Option<u16>) -> Variables {
    for name in export {
        if let (Some(Some(addresses)), Some(brokers)) = (variables.get_mut(name), brokers) {
            *addresses = Vec::from_iter(addresses.split(',').take(brokers.into())).join(",");
        }
    }
    variables
}

/// Returns the variables of the main listener, with the addresses and client files of another.
fn for_listener(banner: &Banner<'_>, name: &str, main: &Variables) -> anyhow::Result<Variables> {
    let server = banner.server;
    let listener = server.listeners().iter().find(|listener| listener.name == name);
    let listener = listener.with_context(|| format!("the cluster has no listener {name}"))?;
    let protocol = server.protocol();
    if listener.protocol != protocol {
        bail!(
            "--service needs the listener {name}, which uses {} instead of {protocol}; add \
             {name}:{protocol} to listener.security.protocol.map",
            listener.protocol
        );
    }
    let addresses = listener.bootstrap_servers();
    let mut variables = main.clone();
    let registry = server.schema_registry().and_then(|it| Some((it.url(), it.service_url()?)));
    for (of_main, of_other) in [(&*server.bootstrap_servers(), &*addresses)].into_iter().chain(registry) {
        for value in variables.values_mut().flatten().filter(|value| *value == of_main) {
            of_other.clone_into(value);
        }
    }
    if let Some(secured) = banner.secured {
        let own = secured.in_subdirectory(&name.to_lowercase()).context("cannot write client files")?;
        own.write(&addresses)?;
        for value in variables.values_mut().flatten() {
            if let Ok(file) = Path::new(value).strip_prefix(secured.directory()) {
                *value = own.directory().join(file).display().to_string();
            }
        }
    }
    Ok(variables)
}
