//! Puts a marker into every kind of secret, through every interface, and searches all output for
//! it.
#![cfg(unix)]

mod requests;
mod search;

use std::fs;
use std::path::Path;
use std::process::Command;

use klamm_common::EventKind;
use klamm_wire::ApiKey;
use klamm_world::Output;
use klamm_world::recording::{Fidelity, RecordingReader, Replay};
use serde_json::json;

use self::requests::Client;
use self::search::Outputs;
use crate::explore::CLIENTS;
use crate::process::KlammProcess;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
const MARKER: &str = "Zq7marker4Xw";
const PLAIN_MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";

fn secret(kind: &str) -> String {
    format!("{MARKER}{kind}")
}

/// A directory in which klamm runs, and what it has printed there.
struct Session {
    dir: tempfile::TempDir,
    /// The directory of the input files, which are not searched.
    inputs: tempfile::TempDir,
    outputs: Outputs,
}

impl Session {
    fn command(&self) -> Command {
        let mut command = Command::new(KLAMM);
        command.current_dir(&self.dir).env("KLAMM", KLAMM).env("API_TOKEN", secret("inherited"));
        command.env(
            "KLAMM_PAGE",
            self.input("page", r#"<script type="application/json" id="start">null</script>"#),
        );
        command.env_remove("KLAMM_REPORT").env_remove("KLAMM_REPORT_DIR");
        command
    }

    fn input(&self, name: &str, text: &str) -> String {
        let file = self.inputs.path().join(name);
        fs::write(&file, text).unwrap();
        file.display().to_string()
    }

    /// Runs klamm, checks its exit code, and returns what it has printed.
    fn klamm(&mut self, code: i32, arguments: &[&str]) -> String {
        let output = self.command().args(arguments).output().unwrap();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{arguments:?}: {printed}");
        self.outputs.add(&format!("the output of klamm {}", arguments[0]), printed.as_bytes());
        printed
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.dir.path().join(file)).unwrap()
    }
}

#[test]
fn no_secret_reaches_any_output() {
    let [dir, inputs] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let mut session = Session { dir, inputs, outputs: Outputs::default() };
    let mut secrets = serve(&mut session);
    secrets.extend(proxy(&mut session));
    run(&mut session);
    explore(&mut session);
    explore_service(&mut session);
    run_scenario(&mut session);

    assert_eq!(session.read("klamm-report/.gitignore"), "*\n");
    session.outputs.add_files(session.dir.path());
    let recordings = session.outputs.find(&[b"KLAMMREC".to_vec()]);
    assert!(recordings.iter().any(|found| found.starts_with("a part of")), "no report was decompressed");
    secrets.push(MARKER.into());
    let found = session.outputs.find(&secrets);
    assert!(found.is_empty(), "{}", found.join("\n"));
    check_replay(&mut session);
}

/// Uses a secured cluster through its settings, requests, steps and control API. Returns the
/// secrets that were derived from those with the marker.
fn serve(session: &mut Session) -> Vec<Vec<u8>> {
    let properties = format!(
        "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER\n\
         connections.max.reauth.ms=3600000\n\
         delegation.token.secret.key={MARKER}key\n\
         listener.name.sasl_plaintext.plain.sasl.jaas.config={PLAIN_MODULE} required user_dave=\"{MARKER}jaas\";\n\
         sasl.oauthbearer.token.endpoint.url=https://client:{MARKER}url@localhost/token\n"
    );
    let (properties, user) =
        (session.input("server.properties", &properties), format!("alice:{}", secret("user")));
    let configs = ["ssl.key.password", "rsm.config.access"].map(|name| format!("--config={name}={MARKER}"));
    let arguments = [
        &["serve", "--json", "--port=0", "--http=0", "--brokers=1", "--report", "--record=served.rec"][..],
        &["--trace", "--trace-file=served.trace", "--properties", &properties, "--user", &user],
        &[&configs[0], &configs[1]],
    ];
    let served = KlammProcess::spawn(session.command(), &arguments.concat());
    let mut http = |request: &str, body: &str| {
        let response = served.http("localhost", request, body);
        assert!(response.starts_with("HTTP/1.1 200"), "{request}: {response}");
        session.outputs.add(request, response.as_bytes());
    };

    let mut client = Client::new(served.bootstrap());
    client.authenticate_in_every_way();
    // From now on, a broker evaluates a token some time after the cluster has received it.
    http("POST /v1/steps", "delay-link clients 1 latency=2ms");
    client.authenticate_in_every_way();
    client.alter_credentials();
    client.use_delegation_token();
    http("POST /v1/steps", &format!("alter-user erin password={MARKER}step"));
    http(
        "POST /v1/steps",
        &format!("alter-config broker=1 ssl.keystore.key={MARKER}step error=INVALID_REQUEST"),
    );

    let message = format!("{MARKER}user, {MARKER}jaas, {MARKER}flag, {{'sasl.password': '{MARKER}other'}}");
    let report =
        json!({ "name": "test", "message": message, "command": ["test", "--token", secret("flag")] });
    http("POST /v1/report", &report.to_string());
    for path in ["cluster", "findings", "overview", "requests", "snapshot"] {
        http(&format!("GET /v1/{path}"), "");
    }
    let url = format!("{}/v1/report/recording", served.line["http"].as_str().unwrap());
    fs::write(session.dir.path().join("downloaded.rec"), minreq::get(url).send().unwrap().as_bytes())
        .unwrap();
    session.outputs.add("the banner", served.line.to_string().as_bytes());
    session.outputs.add("the log", served.log().as_bytes());

    session.klamm(0, &["trace", "--json", "served.rec"]);
    session.klamm(0, &["view", "served.rec", "--output", "served.html"]);
    client.secrets
}

/// Authenticates through a proxy, which has credentials of its own. Returns the derived secrets.
fn proxy(session: &mut Session) -> Vec<Vec<u8>> {
    let cluster = KlammProcess::start(&["--brokers=1", "--user", &format!("alice:{MARKER}user")]);
    let upstream = cluster.bootstrap();
    let properties = format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n\
         sasl.jaas.config={PLAIN_MODULE} required username=\"alice\" password=\"{MARKER}user\";\n"
    );
    let config = session.input("client.properties", &properties);
    let arguments = ["proxy", "--json", "--http=0", "--upstream", upstream, "--command-config", &config];
    let proxy = KlammProcess::spawn(session.command(), &arguments);
    let mut client = Client::new(proxy.bootstrap());
    client.authenticate_as_alice();
    for path in ["cluster", "faults"] {
        session
            .outputs
            .add("the proxy's API", proxy.http("localhost", &format!("GET /v1/{path}"), "").as_bytes());
    }
    let printed = format!("{}{}", proxy.line.clone(), proxy.log());
    session.outputs.add("the proxy's output", printed.as_bytes());
    client.secrets
}

/// Returns a command that has a secret in each usual place, and repeats them when it fails.
fn command(script: &str) -> Vec<String> {
    let script =
        format!("{CLIENTS}{script} || {{ echo \"failed: $DB_PASSWORD $API_TOKEN $* ${{1##*:}}\"; exit 1; }}");
    let words = format!(
        "postgres://app:{MARKER}url@db/orders|--token|{MARKER}flag|-H|Authorization: Bearer {MARKER}header|\
         -Ddb.password={MARKER}property"
    );
    let start = ["--", "env", &format!("DB_PASSWORD={MARKER}variable"), "sh", "-c", &script, "sh"];
    start.into_iter().chain(words.split('|')).map(str::to_owned).collect()
}

fn run(session: &mut Session) {
    // The command's own output goes to the terminal, and not through klamm.
    let (command, user) = (command("exec >/dev/null; false"), format!("alice:{}", secret("user")));
    let options = ["run", "--brokers=1", "--user", &user].into_iter();
    session.klamm(1, &Vec::from_iter(options.chain(command.iter().map(String::as_str))));
    assert!(session.read("klamm-report/run-env.html").contains("postgres://app:REDACTED@db/orders"));
}

fn explore(session: &mut Session) {
    let (command, key) =
        (command("produce --acks 1; (check)"), format!("--config=delegation.token.secret.key={MARKER}"));
    let options =
        ["explore", "--topic=t:1:3", "--faults=lose-response", "--json", "--junit=explore.xml", &key];
    session.klamm(1, &Vec::from_iter(options.into_iter().chain(command.iter().map(String::as_str))));
    for file in ["explore.xml", "klamm-report/explore.html", "klamm-report/explore-1.log"] {
        assert!(session.read(file).contains("failed: REDACTED REDACTED"), "{file}");
    }
}

fn explore_service(session: &mut Session) {
    let records =
        format!("--records=t={}", session.input("records.jsonl", &"{\"value\": \"a\"}\n".repeat(3)));
    let service = format!("DB_PASSWORD={MARKER}service; echo \"cannot use $DB_PASSWORD\"; exit 1");
    let printed = session.klamm(2, &["explore", "--topic=t", &records, "--service", &service]);
    assert!(printed.contains("cannot use REDACTED"), "{printed}");
}

fn run_scenario(session: &mut Session) {
    let steps = format!(
        "scenario secrets title=secrets\n\
         config delegation.token.secret.key={MARKER}key\n\
         topic t replicas=\"1\"\n\
         user alice password={MARKER}user\n\
         producer p user=alice mechanism=PLAIN password={MARKER}user\n\
         produce p one\n\
         alter-user alice password={MARKER}new\n\
         alter-config broker=1 sasl.jaas.config=#\"A required a=\"b\" user_c=\"{MARKER}\";\"#\n\
         alter-config broker=1 ssl.keystore.key={MARKER}\n"
    );
    // The last step fails, because that key needs a listener's prefix.
    let failing = session.input("failing.kdl", &steps);
    let printed = session.klamm(1, &["scenario", "run", &failing, "--trace", "--html=scenario.html"]);
    assert!(printed.contains("ssl.keystore.key"), "{printed}");
    session.klamm(1, &["scenario", "run", &failing, "--json"]);
    session.klamm(0, &["view", &failing, "--output", "viewed.html"]);
    let invalid = session.input("invalid.kdl", &steps.replace("broker=1", "broker=one"));
    session.klamm(2, &["scenario", "run", &invalid]);
}

/// Checks that the recordings of [`serve`] replay exactly.
fn check_replay(session: &mut Session) {
    for file in ["served.rec", "downloaded.rec"] {
        session.klamm(0, &["replay", file]);
        assert_eq!(replay(&session.dir.path().join(file)), Fidelity::Same);
    }
}

/// Replays a recording, and checks what its digests do not cover.
fn replay(file: &Path) -> Fidelity {
    let mut replay = Replay::start(RecordingReader::start(fs::File::open(file).unwrap()).unwrap());
    replay.world_mut().listen_to_trace(true);
    let (mut authentications, mut token_responses) = (0, Vec::new());
    while replay.step().unwrap() {
        let events = replay.world_mut().take_buffered_events();
        authentications +=
            events.iter().filter(|event| event.kind.kind() == EventKind::ClientLoggedIn).count();
        for output in replay.outputs() {
            if let Output::Response {
                api_key: ApiKey::RenewDelegationToken | ApiKey::ExpireDelegationToken,
                response,
                ..
            } = output
            {
                token_responses.push(format!("{response:?}"));
            }
        }
    }
    assert_eq!((authentications, token_responses.len()), (19, 2));
    assert!(
        token_responses.iter().all(|response| response.contains("error_code: 0,")),
        "{token_responses:?}"
    );
    replay.finish().1
}
