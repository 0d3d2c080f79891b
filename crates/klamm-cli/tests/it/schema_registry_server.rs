//! Tests of how `klamm serve`, `run` and `explore` host the Schema Registry.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::Path;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use klamm_world::recording::{Fidelity, RecordingReader, Replay};
use serde_json::{Value, json};

use crate::process::{KlammProcess, klamm};

const REGISTRY: [&str; 4] = ["--brokers", "1", "--schema-registry", "0"];

fn serve(arguments: &[&str]) -> KlammProcess {
    KlammProcess::start(&[&REGISTRY, arguments].concat())
}

/// Returns the message of a start that must fail with a usage error.
fn start_error(arguments: &[&str]) -> String {
    // Unlike `serve`, this also ends if the cluster starts.
    let output = klamm(&[&["run"], arguments, &["--", env!("CARGO_BIN_EXE_klamm"), "--version"]].concat());
    let printed = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(2), "{printed}");
    printed
}

/// Sends a request such as `GET /subjects`. Returns the status, or 0 without a response, and the
/// body.
pub(crate) fn send(process: &KlammProcess, request: &str, headers: &str, body: &str) -> (u16, Value) {
    let address = process.line["schema_registry"].as_str().unwrap().trim_start_matches("http://");
    let mut stream = TcpStream::connect(address).unwrap();
    let head = format!(
        "{request} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\nContent-Type: application/json\r\n\
         {headers}Content-Length: {}\r\n\r\n",
        body.len()
    );
    stream.write_all((head + body).as_bytes()).unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    let Some((head, body)) = response.split_once("\r\n\r\n") else { return (0, Value::Null) };
    (head["HTTP/1.1 ".len()..][..3].parse().unwrap(), serde_json::from_str(body).unwrap())
}

fn get(process: &KlammProcess, path: &str) -> (u16, Value) {
    send(process, &format!("GET {path}"), "", "")
}

fn register(process: &KlammProcess, subject: &str, schema: &str) -> (u16, Value) {
    let body = json!({ "schema": json!(schema).to_string() }).to_string();
    send(process, &format!("POST /subjects/{subject}/versions"), "", &body)
}

fn status_as(process: &KlammProcess, user_info: &str) -> u16 {
    let header = format!("Authorization: Basic {}\r\n", BASE64_STANDARD.encode(user_info));
    send(process, "GET /subjects", &header, "").0
}

fn control(process: &KlammProcess, request: &str, body: &str) -> String {
    process.http("localhost", request, body)
}

fn write(dir: &Path, name: &str, text: &str) -> String {
    fs::write(dir.join(name), text).unwrap();
    dir.join(name).display().to_string()
}

#[test]
fn reset_keeps_the_address_and_only_the_schemas_of_the_directory() {
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), "orders-value.avsc", r#""string""#);
    let process = KlammProcess::start(&["--http", "0", "--schemas", dir.path().to_str().unwrap()]);
    assert_eq!(register(&process, "extra", "int").1["id"], 2);
    let cluster = control(&process, "POST /v1/reset", "");
    assert!(
        cluster.contains(&format!(r#""schema_registry":{}"#, process.line["schema_registry"])),
        "{cluster}"
    );
    assert_eq!(get(&process, "/subjects"), (200, json!(["orders-value"])));

    write(dir.path(), "broken.avsc", "{");
    assert!(start_error(&["--schemas", dir.path().to_str().unwrap()]).contains("broken.avsc"));
}

#[test]
fn port_in_use_names_the_option() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let error = start_error(&["--schema-registry", &taken.local_addr().unwrap().port().to_string()]);
    assert!(error.contains("is already in use; choose another --schema-registry"), "{error}");
}

#[test]
fn oversized_and_cross_origin_requests_are_rejected() {
    let process = serve(&[]);
    assert_eq!(register(&process, "a", &"x".repeat(20 << 20)).0, 413);
    assert_eq!(send(&process, "GET /subjects", "Origin: http://other.example\r\n", "").0, 403);
    assert_eq!(get(&process, "/subjects"), (200, json!([])));
}

#[test]
fn basic_authentication_follows_the_users_of_the_cluster() {
    let process = serve(&["--http", "0", "--user", "alice:se:cret"]);
    assert_eq!(get(&process, "/subjects").0, 401);
    let statuses = |all: [&str; 4]| all.map(|user_info| status_as(&process, user_info));
    assert_eq!(statuses(["alice:se:cret", "alice:other", "bob:", "bob:new"]), [200, 401, 401, 401]);

    let added = control(&process, "POST /v1/steps", "alter-user bob password=new");
    assert!(added.contains(r#""passed":true"#), "{added}");
    assert_eq!(statuses(["alice:se:cret", "alice:new", "bob:", "bob:new"]), [200, 401, 401, 200]);

    let mutual_tls = serve(&["--secure", "ssl", "--user", "alice:secret"]);
    assert_eq!(["alice:secret", "alice:"].map(|user_info| status_as(&mutual_tls, user_info)), [200, 401]);
}

#[test]
fn security_that_the_registry_cannot_provide_fails_the_start() {
    for (options, message) in [
        ("--secure sasl_plaintext --config sasl.enabled.mechanisms=OAUTHBEARER", "only with OAUTHBEARER"),
        ("--secure ssl --config ssl.client.auth=required", "only with certificates"),
        ("--secure sasl_ssl --user a:b --host 0.0.0.0", "would receive passwords unencrypted"),
    ] {
        let error = start_error(&Vec::from_iter(REGISTRY.into_iter().chain(options.split(' '))));
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn schemas_survive_a_kill_and_a_torn_write() {
    let dir = tempfile::tempdir().unwrap();
    let (data_dir, journal) =
        (["--data-dir", dir.path().to_str().unwrap()], dir.path().join("schemas.journal"));
    let process = serve(&data_dir);
    register(&process, "a", "int");
    let first = fs::read(&journal).unwrap();
    register(&process, "b", "long");
    drop(process);
    let both = fs::read(&journal).unwrap();

    let zeros = [&first[..], &[0; 40], &both[first.len() + 40..]].concat();
    for (bytes, expected) in [
        (&both[..], json!(["a", "b", "c"])),
        (&both[..both.len() - 1], json!(["a", "c"])),
        (&zeros[..], json!(["a", "c"])),
        (&both[..5], json!(["c"])),
    ] {
        fs::write(&journal, bytes).unwrap();
        assert_eq!(register(&serve(&data_dir), "c", "string").1["id"], expected.as_array().unwrap().len());
        let process = serve(&data_dir);
        assert_eq!(get(&process, "/subjects").1, expected);
        assert!(!process.line["warnings"].to_string().contains("schemas.journal"));
    }

    let mut corrupt = both;
    corrupt[first.len() - 5] ^= 1;
    for (bytes, message) in
        [(&corrupt[..], "line 2 of schemas.journal is corrupt"), (b"klamm schemas 2\n", "upgrade")]
    {
        fs::write(&journal, bytes).unwrap();
        let error = start_error(&[&REGISTRY[..], &data_dir].concat());
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn change_that_cannot_be_stored_is_rejected_and_undone() {
    let dir = tempfile::tempdir().unwrap();
    let process = serve(&["--data-dir", dir.path().to_str().unwrap()]);
    fs::create_dir(dir.path().join("schemas.journal")).unwrap();
    assert_eq!(register(&process, "a", "int").1["error_code"], 50001);
    fs::remove_dir(dir.path().join("schemas.journal")).unwrap();
    assert_eq!(register(&process, "b", "long").1["id"], 1);
    assert_eq!(get(&process, "/subjects").1, json!(["b"]));
}

#[test]
fn recording_replays_the_schemas_and_the_faults() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("run.klamm");
    let process = serve(&["--http", "0", "--record", file.to_str().unwrap()]);
    control(
        &process,
        "POST /v1/faults",
        r#"schema-registry-fault status=503 method=post path="/subjects/a/" first=2"#,
    );
    control(&process, "POST /v1/faults", "schema-registry-fault down=#true method=GET nth=2");
    let statuses = ["b", "a", "a", "a"].map(|subject| register(&process, subject, "int").0);
    assert_eq!(statuses, [200, 503, 503, 200]);
    assert_eq!(["/subjects"; 3].map(|path| get(&process, path).0), [200, 0, 200]);
    process.signal("TERM");

    let mut replay = Replay::start(RecordingReader::start(fs::File::open(file).unwrap()).unwrap());
    while replay.step().unwrap() {}
    let (world, fidelity) = replay.finish();
    assert_eq!(fidelity, Fidelity::Same);
    assert_eq!(Vec::from_iter(world.faults().iter().map(|fault| fault.fired)), [2, 1]);
    assert!(world.schema_changes().last().unwrap().contains(r#""a""#), "{:?}", world.schema_changes());
}

#[test]
fn invalid_faults_are_rejected() {
    let process = serve(&["--http", "0"]);
    for (properties, message) in [
        ("nth=1", "exactly one action"),
        ("status=503 down=#true", "exactly one action"),
        ("status=200", "between 400 and 599"),
        ("status=503 nth=0", "counted from 1"),
        ("status=503 nth=1 first=2", "cannot be combined"),
        ("status=503 path=subjects", "a prefix such as"),
        ("status=503 method=FETCH", "GET, POST, PUT or DELETE"),
    ] {
        let response = control(&process, "POST /v1/faults", &format!("schema-registry-fault {properties}"));
        assert!(response.starts_with("HTTP/1.1 4") && response.contains(message), "{response}");
    }
}

const COMPOSE: &str = "
services:
  kafka:
    image: apache/kafka
    ports: ['9092']
  registry:
    image: confluentinc/cp-schema-registry:7.6.0
    ports: ['PORT:8085']
    volumes: ['.:/etc/secrets']
    environment:
      SCHEMA_REGISTRY_LISTENERS: http://0.0.0.0:8085
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: kafka:9092
";

/// Writes a compose file whose registry is published on `port` and has further variables.
fn compose(dir: &Path, port: u16, variables: &[&str]) -> String {
    let variables = Vec::from_iter(variables.iter().map(|line| format!("      SCHEMA_REGISTRY_{line}\n")));
    write(dir, "compose.yml", &(COMPOSE.replace("PORT", &port.to_string()) + &variables.concat()))
}

#[test]
fn compose_service_sets_the_port_and_the_compatibility_level() {
    let dir = tempfile::tempdir().unwrap();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    let file = compose(dir.path(), port, &["SCHEMA_COMPATIBILITY_LEVEL: full", "UNKNOWN: 1"]);
    let process = KlammProcess::start(&["--compose", &file]);
    assert_eq!(get(&process, "/config").1["compatibilityLevel"], "FULL");
    let warnings = process.line["warnings"].to_string();
    assert!(warnings.contains("ignored in service registry: SCHEMA_REGISTRY_UNKNOWN\""), "{warnings}");
    assert!(!warnings.contains("skipped"), "{warnings}");

    let error = start_error(&["--compose", &file]);
    assert!(error.contains(&format!("port {port} of service registry is already in use")), "{error}");

    let error = start_error(&["--compose", &compose(dir.path(), 0, &["SCHEMA_COMPATIBILITY_LEVEL: most"])]);
    assert!(error.contains("compatibility level \"MOST\""), "{error}");
}

#[test]
fn compose_service_is_served_only_with_its_security() {
    let dir = tempfile::tempdir().unwrap();
    let jaas = r#"Realm { org.eclipse.jetty.jaas.spi.PropertyFileLoginModule required file="/etc/secrets/users"; };"#;
    write(dir.path(), "jaas.conf", jaas);
    write(dir.path(), "users", "alice: secret,admin\nbob: secret,guest\n");
    let basic = [
        "AUTHENTICATION_METHOD: BASIC",
        "AUTHENTICATION_REALM: Realm",
        "AUTHENTICATION_ROLES: admin,developer",
        "OPTS: -Djava.security.auth.login.config=/etc/secrets/jaas.conf",
    ];
    let process = KlammProcess::start(&["--compose", &compose(dir.path(), 8081, &basic)]);
    assert_eq!(["alice:secret", "alice:x", "bob:secret"].map(|it| status_as(&process, it)), [200, 401, 401]);

    let secured = KlammProcess::start(&["--compose", &compose(dir.path(), 8081, &[]), "--user", "a:b"]);
    assert_eq!(["a:b", "a:c"].map(|it| status_as(&secured, it)), [200, 401]);

    let file = compose(dir.path(), 8081, &["AUTHENTICATION_METHOD: BEARER"]);
    let message = "cannot start service registry: klamm cannot enforce BEARER";
    let skipped = KlammProcess::start(&["--compose", &file]);
    assert!(
        skipped.line["schema_registry"].is_null() && skipped.line["warnings"].to_string().contains(message)
    );
    assert!(start_error(&["--compose", &file, "--schema-registry", "0"]).contains(message));
}

#[cfg(unix)]
mod commands {
    use std::process::Command;

    use super::*;

    /// Runs `klamm` with a bash script as its command, and returns its stdout. The script's
    /// function `fetch` succeeds if the registry responds with a schema.
    fn with_script(arguments: &[&str], script: &str) -> String {
        let dir = tempfile::tempdir().unwrap();
        write(dir.path(), "a.avsc", r#""int""#);
        let fetch = r#"fetch() {
            exec 3<>"/dev/tcp/127.0.0.1/${SCHEMA_REGISTRY_URL##*:}"
            printf 'GET /schemas/ids/1 HTTP/1.0\r\n\r\n' >&3
            grep -q ' 200 ' <&3
        }"#;
        write(dir.path(), "fetch.sh", fetch);
        let mut command = Command::new(env!("CARGO_BIN_EXE_klamm"));
        command.current_dir(dir.path()).env("KLAMM_REPORT", "0").env("SCHEMA_REGISTRY_URL", "inherited");
        command.args(arguments).args([
            "--brokers",
            "1",
            "--",
            "bash",
            "-c",
            &format!(". ./fetch.sh; {script}"),
        ]);
        let output = command.output().unwrap();
        eprintln!("{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    /// Returns the token and the verdict of each run of an exploration.
    fn explore(options: &[&str], script: &str) -> Vec<String> {
        let faults = "registry-down,registry-error,registry-rate-limit";
        let arguments = [&["explore", "--json", "--schemas", ".", "--faults", faults], options].concat();
        let json: Value = serde_json::from_str(&with_script(&arguments, script)).unwrap();
        let runs = json["runs"].as_array().unwrap().iter();
        runs.map(|run| format!("{} {}", run["token"].as_str().unwrap(), run["verdict"].as_str().unwrap()))
            .collect()
    }

    #[test]
    fn run_exports_the_registry_only_if_there_is_one() {
        let print = "echo $SCHEMA_REGISTRY_URL $SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO";
        assert_eq!(with_script(&["run"], print), "inherited\n");
        assert_eq!(with_script(&["run", "--schemas", "."], "fetch && echo found"), "found\n");
        let printed = with_script(&["run", "--schemas", ".", "--user", "a:b"], print);
        assert!(printed.starts_with("http://127.0.0.1:") && printed.ends_with(" a:b\n"), "{printed}");
    }

    #[test]
    fn explore_finds_that_one_retry_does_not_outlast_an_outage() {
        let expected = [
            "registry-down@FetchSchema::1 failed",
            "registry-error@FetchSchema::1 passed",
            "registry-rate-limit@FetchSchema::1 passed",
        ];
        assert_eq!(explore(&[], "fetch || fetch"), expected);
        let replay = ["explore", "--schemas", ".", "--replay", "registry-down@FetchSchema::1"];
        let printed = with_script(&replay, "n=0; until fetch; do n=$((n + 1)); done; echo $n failures");
        assert!(printed.contains("8 failures"), "{printed}");
    }

    #[test]
    fn explore_injects_faults_only_into_the_requests_of_the_service() {
        let service =
            r#"bash -c '. ./fetch.sh; until fetch; do :; done; touch "$KLAMM_RUN_DIR/done"; sleep 60'"#;
        let test = r#"until [ -e "$KLAMM_RUN_DIR/done" ]; do fetch || exit 1; done"#;
        let runs = explore(&["--service", service], test);
        assert_eq!(runs.len(), 3, "{runs:?}");
        assert!(runs.iter().all(|run| run.ends_with("@FetchSchema:service:1 passed")), "{runs:?}");
    }
}
