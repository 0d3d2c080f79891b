//! What surrounds the test in one run: a cluster, the services and their dependencies, and the
//! user's commands.

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::{Job, TestResult};
use anyhow::{Context as _, bail};
use klamm_server::plan::application::{Application, Observation, Signs, Start};
use klamm_server::plan::{Action, Api, Journal, Sighting, describe_service, run_dir};
use shared_child::SharedChild;

use super::cluster::{ClusterProcess, Variables};
use super::context::{Context, end_of_budget};
use super::dependency::Dependency;
use super::guard::Guarded;
use super::instance::Instance;
use super::named_command::NamedCommand;
use super::service::{self, Service};
use super::wakeup::Wakeup;
use super::{excerpt, ports};
use crate::supervisor::output::warn;
use crate::supervisor::platform;

/// The time limit of the commands of `--setup`, `--observe`, `--inject` and `--heal`.
pub(super) const COMMAND_TIMEOUT: Duration = Duration::from_secs(120);
/// The amount of a log's end that is kept, in bytes.
const MAX_OUTPUT: u64 = 256 << 10;
/// The variable with a directory that the commands share, and that is empty at the start of a run.
const SCRATCH_VARIABLE: &str = "KLAMM_RUN_DIR";
/// The variable with the number of the service's instance.
const INSTANCE_VARIABLE: &str = "KLAMM_INSTANCE";
pub(super) const TEST_LOG: &str = "test.log";
/// The time between two checks of whether a dependency is ready.
const READY_INTERVAL: Duration = Duration::from_millis(200);

/// The processes of one run. Dropping it stops them, and heals the user's fault.
pub(super) struct Deployment<'a> {
    context: &'a Context<'a>,
    job: &'a Job<'a>,
    pub(super) wakeup: &'a Wakeup,
    /// The worker's directory. A test process that waits for its next run has its log open there,
    /// and may have read the scratch directory's path.
    pub(super) home: PathBuf,
    /// The cluster comes before the services, so that its recording ends before they are killed.
    pub(super) cluster: ClusterProcess,
    pub(super) services: Vec<Service<'a>>,
    dependencies: Vec<Dependency<'a>>,
    /// The cluster's journal, as of the last poll.
    pub(super) journal: Journal,
    journal_size: u64,
    /// The number of steps whose beginning, and whose end, has been carried out.
    steps_done: (usize, usize),
    needs_healing: bool,
}

impl<'a> Deployment<'a> {
    /// Starts the cluster, on these ports if they are free, and then the dependencies and the
    /// services.
    pub(super) fn start(
        context: &'a Context<'a>,
        job: &'a Job<'a>,
        ports: Option<&[u16]>,
    ) -> anyhow::Result<Self> {
        let (settings, home) = (context.settings, context.root.join(format!("worker-{}", job.worker)));
        let _ = fs::remove_dir_all(home.join("scratch"));
        fs::create_dir_all(home.join("scratch"))?;
        File::create(home.join(TEST_LOG))?;
        if !settings.service.is_empty() {
            service::announce(job.dir, &settings.service)?;
        }
        let wakeup = context.wakeup(job);
        let cluster = ClusterProcess::start(job.dir, ports, wakeup)?;
        let journal = Journal::default();
        let mut deployment = Self {
            context,
            job,
            wakeup,
            home,
            cluster,
            services: Vec::new(),
            dependencies: Vec::new(),
            journal,
            journal_size: 0,
            steps_done: (0, 0),
            needs_healing: false,
        };
        let ports = context.ports(job)?;
        for (dependency, port) in settings.dependency.iter().zip(&ports.dependencies) {
            deployment.start_dependency(dependency, port.number)?;
        }
        if let Some(setup) = &settings.setup {
            deployment.run("--setup", setup)?;
        }
        for (index, (service, ports)) in settings.service.iter().zip(&ports.services).enumerate() {
            let (title, variables) =
                (describe_service(&service.name), &deployment.cluster.for_services[index]);
            let second_title = format!("the second instance of {title}");
            let instances = [
                deployment.instance(title, service, 1, variables, ports[0].number)?,
                deployment.instance(second_title, service, 2, variables, ports[1].number)?,
            ];
            deployment.services.push(Service::new(&service.name, instances));
        }
        deployment.supervise()?;
        Ok(deployment)
    }

    /// Prepares the instance with this number, from 1.
    fn instance(
        &self,
        title: String,
        NamedCommand { name, script }: &NamedCommand,
        number: u8,
        variables: &Variables,
        port: u16,
    ) -> anyhow::Result<Instance<'a>> {
        let log = format!("process-{name}.{number}.log");
        File::create(self.home.join(&log))?;
        let mut command = self.prepare(platform::shell(script), variables, &log)?;
        command.env(INSTANCE_VARIABLE, number.to_string());
        command.env(ports::OWN_VARIABLE, port.to_string()).env(ports::port_variable(name), port.to_string());
        Ok(Instance::new(title, command, self.home.join(log), self.job.dir))
    }

    /// Starts a dependency, and waits until it is ready or the run is cancelled.
    fn start_dependency(&mut self, named: &'a NamedCommand, port: u16) -> anyhow::Result<()> {
        let Context { settings, guard, .. } = self.context;
        let title = format!("the dependency {}", named.name);
        let instance = self.instance(title, named, 1, &self.cluster.for_test, port)?;
        let mut dependency = Dependency::new(&named.name, instance, guard, self.wakeup);
        let (started, limits, mut application) = (Instant::now(), settings.limits, Application::default());
        while !self.context.is_cancelled(self.job) {
            dependency.supervise()?;
            let Err(reason) = self.check_ready(&named.name, port) else { break };
            let (elapsed, is_starting) = (started.elapsed(), dependency.instance.is_busy_starting(&limits));
            let observation = Observation { elapsed, is_starting, ..Observation::default() };
            if application.start(observation, Signs::Missing, &limits) == Start::TimedOut {
                let option = settings.startup_limit.option;
                return Err(dependency.not_ready(limits.startup, option, &format!("{reason:#}")));
            }
            self.wakeup.wait(Some(Instant::now() + READY_INTERVAL));
        }
        self.dependencies.push(dependency);
        Ok(())
    }

    fn check_ready(&self, name: &str, port: u16) -> anyhow::Result<()> {
        match self.context.settings.ready.iter().find(|ready| ready.name == name) {
            Some(ready) => self.run("--ready", &ready.script).map(drop),
            None => TcpStream::connect((Ipv4Addr::LOCALHOST, port)).map(drop).with_context(|| {
                format!(
                    "it must listen on {}, or have a check in --ready '{name}: COMMAND'",
                    ports::port_variable(name)
                )
            }),
        }
    }

    fn supervise(&mut self) -> anyhow::Result<()> {
        self.dependencies.iter_mut().try_for_each(Dependency::supervise)?;
        let may_finish = !self.context.settings.is_service_alone();
        service::supervise(&mut self.services, may_finish, self.job.dir, self.context.guard, self.wakeup)
    }

    /// Carries out the faults that the journal has reported since the last call, and supervises the
    /// processes. Returns `false` if the run is cancelled.
    pub(super) fn poll(&mut self) -> anyhow::Result<bool> {
        self.cluster.check()?;
        if self.context.is_cancelled(self.job) {
            return Ok(false);
        }
        if !self.context.settings.follows_journal() {
            return Ok(true);
        }
        let file = self.job.dir.join(run_dir::journal(0));
        let size = fs::metadata(&file)?.len();
        if size != std::mem::replace(&mut self.journal_size, size) {
            self.journal = fs::read_to_string(file)?.parse()?;
        }
        if let Some(reason) = &self.journal.death {
            bail!("a cluster stopped, so the run has no result: {reason}");
        }
        while self.carry_out_next_step()? {}
        self.supervise()?;
        Ok(true)
    }

    /// Carries out the beginning or the end of a fault. Returns `false` if none is due.
    fn carry_out_next_step(&mut self) -> anyhow::Result<bool> {
        let (begun, ended) = self.steps_done;
        if ended < begun && ended < self.journal.lengths.len() {
            self.steps_done.1 += 1;
            let step = &self.journal.fired[ended];
            self.services.iter_mut().for_each(|service| service.end(step));
            self.dependencies.iter_mut().for_each(|dependency| dependency.end(step));
            return self.heal().map(|()| true);
        }
        let Some(step) = self.journal.fired.get(begun) else { return Ok(false) };
        self.steps_done.0 += 1;
        self.services.iter_mut().for_each(|service| service.begin(step));
        self.dependencies.iter_mut().for_each(|dependency| dependency.begin(step));
        if let (Action::Custom, Some(script)) = (step.action.base(), &self.context.settings.inject) {
            self.needs_healing = true;
            if let Err(error) = self.run("--inject", script) {
                self.report_inapplicable(&format!("{error:#}"))?;
            }
        }
        Ok(true)
    }

    /// Waits until [`Self::poll`] is needed, or until `deadline`. Returns whether a process has
    /// reported a change or has exited.
    pub(super) fn wait(&self, deadline: Instant) -> bool {
        let for_processes = self.instances().filter_map(Instance::next_poll);
        self.wakeup.wait(for_processes.chain([deadline]).chain(end_of_budget(self.job)).min())
    }

    fn instances(&self) -> impl Iterator<Item = &Instance<'a>> {
        let of_services = self.services.iter().flat_map(|service| [&service.first, &service.second]);
        self.dependencies.iter().map(|dependency| &dependency.instance).chain(of_services)
    }

    /// Returns whether a service has used the CPU to start since the last call. Its start ends when
    /// it writes, fetches or commits.
    pub(super) fn is_starting(&mut self) -> bool {
        let (limits, mut is_starting) = (self.context.settings.limits, false);
        for Service { name, first, .. } in &mut self.services {
            let is_its_work = |Sighting { point, at_ms, .. }: &Sighting| {
                let is_its_own = point.service.is_empty() || point.service == *name;
                is_its_own && point.api != Api::JoinGroup && *at_ms > first.started_ms
            };
            if !self.journal.sightings.iter().any(is_its_work) {
                is_starting |= first.is_busy_starting(&limits);
            }
        }
        is_starting
    }

    /// Starts a shell command with the variables of the first service, which reads one file and
    /// writes another.
    pub(super) fn spawn_with_files(
        &self,
        script: &str,
        input: &Path,
        output: &Path,
    ) -> anyhow::Result<Guarded<'a>> {
        let mut command = self.prepare(platform::shell(script), &self.cluster.for_services[0], TEST_LOG)?;
        let output = File::create(output)?;
        command.stdin(File::open(input)?).stdout(output.try_clone()?).stderr(output);
        Ok(self.context.guard.spawn(&mut command, self.wakeup)?)
    }

    /// Leaves the run without a result, for the reason in this clause.
    pub(super) fn report_inapplicable(&self, reason: &str) -> anyhow::Result<()> {
        Ok(fs::write(self.job.dir.join(run_dir::INAPPLICABLE), reason)?)
    }

    pub(super) fn is_inapplicable(&self) -> bool {
        self.job.dir.join(run_dir::INAPPLICABLE).exists()
    }

    /// Returns whether the run's plan has a fault.
    pub(super) fn has_faults(&self) -> io::Result<bool> {
        Ok(fs::metadata(self.job.dir.join(run_dir::PLAN))?.len() > 0)
    }

    /// Returns whether a fault has fired whose end has not been carried out.
    pub(super) const fn has_active_fault(&self) -> bool {
        self.steps_done.1 < self.journal.fired.len()
    }

    fn heal(&mut self) -> anyhow::Result<()> {
        match (std::mem::take(&mut self.needs_healing), &self.context.settings.heal) {
            // After --inject has failed, there may be nothing to heal.
            (true, Some(script)) if self.is_inapplicable() => {
                if let Err(error) = self.run("--heal", script) {
                    warn(&format!("{error:#}"));
                }
                Ok(())
            }
            (true, Some(script)) => self.run("--heal", script).map(drop),
            _ => Ok(()),
        }
    }

    /// Runs the shell command of an option, and returns the file with its standard output.
    ///
    /// Its processes are not killed afterwards, because it may have started a database.
    pub(super) fn run(&self, option: &str, script: &str) -> anyhow::Result<PathBuf> {
        let [stdout, stderr] = ["command.out", "command.err"].map(|name| self.home.join(name));
        let mut command = self.prepare(platform::shell(script), &self.cluster.for_test, TEST_LOG)?;
        platform::detach(&mut command);
        // A process of an earlier command may still write to the old files.
        let create = |file: &Path| {
            let _ = fs::remove_file(file);
            File::create(file)
        };
        command.stdout(create(&stdout)?).stderr(create(&stderr)?);
        let child = SharedChild::spawn(&mut command)
            .with_context(|| format!("cannot run the command of {option}"))?;
        let (child, exited, started) = (Arc::new(child), Wakeup::default(), Instant::now());
        exited.notify_at_exit(&child);
        let status = loop {
            match child.try_wait()? {
                Some(status) => break status,
                None if started.elapsed() > COMMAND_TIMEOUT => {
                    platform::ProcessTree::kill_by_id(child.id().into());
                    child.kill().and_then(|()| child.wait())?;
                    bail!(
                        "the command of {option} did not finish in {:.0} s",
                        started.elapsed().as_secs_f64()
                    );
                }
                None => _ = exited.wait(Some(started + COMMAND_TIMEOUT)),
            }
        };
        if !status.success() {
            let last = excerpt::last_line(&read_tail(&stderr)?).map(|line| format!(": {line}"));
            bail!("the command of {option} failed ({status}){}", last.unwrap_or_default());
        }
        Ok(stdout)
    }

    /// Sets a command's environment, and redirects its output to the file `log` unless this is a
    /// replay.
    pub(super) fn prepare(
        &self,
        mut command: Command,
        variables: &Variables,
        log: &str,
    ) -> anyhow::Result<Command> {
        let (settings, ports) = (self.context.settings, self.context.ports(self.job)?);
        let numbers = ports.services.iter().map(|[first, _]| first).chain(&ports.dependencies);
        for (index, (process, port)) in settings.processes().zip(numbers).enumerate() {
            command.env(ports::port_variable(&process.name), port.number.to_string());
            if index == 0 {
                command.env(ports::OWN_VARIABLE, port.number.to_string());
            }
        }
        for (name, value) in variables {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        command.env(run_dir::VARIABLE, self.job.dir).env(SCRATCH_VARIABLE, self.home.join("scratch"));
        // The packages would write a report for every failed run, each replacing the last.
        command.env("KLAMM_REPORT", "0").stdin(Stdio::null());
        if !self.shows_output()? {
            let log = self.open_log(log)?;
            command.stdout(log.try_clone()?).stderr(log);
        }
        Ok(command)
    }

    /// Returns whether this is the run of a replay whose output the user sees.
    pub(super) fn shows_output(&self) -> io::Result<bool> {
        Ok(self.context.settings.replay.is_some() && self.has_faults()?)
    }

    pub(super) fn open_log(&self, name: &str) -> io::Result<File> {
        File::options().append(true).open(self.home.join(name))
    }

    /// Stops the processes, and adds the services' failures and output to a result.
    pub(super) fn finish(mut self, mut result: TestResult) -> anyhow::Result<TestResult> {
        self.cluster.stop();
        result.service_failures = self.services.iter().flat_map(Service::failures).collect();
        for instance in self.instances() {
            result.output += &instance.output()?;
        }
        self.heal()?;
        Ok(TestResult { hosted_clusters: 1, ..result })
    }
}

impl Drop for Deployment<'_> {
    fn drop(&mut self) {
        if let Err(error) = self.heal() {
            warn(&format!("{error:#}"));
        }
    }
}

/// Returns the end of a log.
pub(super) fn read_tail(path: &Path) -> io::Result<String> {
    read_tail_after(path, 0)
}

/// Like [`read_tail`], but omits the first `start` bytes of the log.
pub(super) fn read_tail_after(path: &Path, start: u64) -> io::Result<String> {
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(MAX_OUTPUT).max(start)))?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
