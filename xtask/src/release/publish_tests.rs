//! Tests `.github/publish` with a small release and stand-ins for the registries.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::process::Command;
use std::sync::mpsc::{self, Receiver};
use std::thread;

use klamm_tests::{TIMEOUT, process, toolchain, workspace};
use tempfile::TempDir;

use super::{Home, Release, crates, go};

/// Defines `publish`, which neither waits nor reaches a real registry.
const PRELUDE: &str = r#"
    mkdir .github
    cp "$ROOT/.github/publish" .github/publish
    echo 'version = "1.0.0"' >Cargo.toml
    sleep() { :; }
    export -f sleep
    export GIT_ALLOW_PROTOCOL=file
    publish() {
        (cd dist && find . -type f ! -name SHA256SUMS -exec sha256sum {} + >SHA256SUMS)
        GITHUB_REF_NAME=v1.0.0 bash .github/publish "$1" --upload
    }
"#;

/// Publishes three crates, of which crates.io has `klamm-a`. Like crates.io after a burst, `cargo`
/// accepts only one crate for each call.
const CRATES: &str = r#"
    mkdir -p crates/diagnosis/klamm-diagnosis dist/crates published
    touch crates/engine.html.gz published/klamm-a
    for name in a b diagnosis; do tar -cf "dist/crates/klamm-$name-1.0.0.crate" crates/engine.html.gz; done

    curl() {
        local url=${*: -1} index=${*: -4:1}
        if [[ -e published/${url##*/} ]]; then echo '{"vers":"1.0.0"}' >"$index"; echo 200; else echo 404; fi
    }
    cargo() {
        local names=() word
        for word; do [[ $word != --package=* ]] || names+=("${word#*=}"); done
        for word in "${names[@]}"; do [[ ! -e published/$word ]] || return 101; done
        [[ " $* " != *" --dry-run "* ]] || return 0
        touch "published/${names[0]}"
        ((${#names[@]} == 1))
    }
    export -f curl cargo

    publish crates
    ls published
"#;

/// Publishes one POM to the server at `CENTRAL`.
const MAVEN: &str = r#"
    mkdir -p dist/maven/klamm/klamm-binary/1.0.0
    cp "$ROOT/xtask/src/release/klamm-binary.pom" dist/maven/klamm/klamm-binary/1.0.0/klamm-binary-1.0.0.pom
    curl() { command curl --proto =http --noproxy '*' "${@/#https:\/\/central.sonatype.com/$CENTRAL}"; }
    gpg() { [[ $* != *--detach-sign* ]] || touch "${*: -1}.asc"; }
    export -f curl gpg
    MAVEN_SIGNING_KEY=key MAVEN_TOKEN=token publish maven
"#;

/// Pushes the tag twice to a local repository, and prints the module's checksum from there and
/// from the module proxy.
const GO: &str = r#"
    git init --quiet
    git -c user.name=test -c user.email= commit --quiet --allow-empty --no-gpg-sign --message release
    git init --quiet --bare home
    export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$PWD/home.insteadOf" GIT_CONFIG_VALUE_0=https://github.com/Acme/klamm
    publish go
    publish go
    export GOSUMDB=off GONOPROXY=none GOFLAGS=-modcacherw
    for proxy in direct "file://$PWD/dist/go"; do
        GOPROXY=$proxy GOMODCACHE=$(mktemp -d -p "$PWD") go mod download -json github.com/Acme/klamm/packages/go@v1.0.0 >module
        grep '"Sum"' module
    done
"#;

/// Returns a directory whose `dist/` has the Go module, which names the release's home.
fn checkout() -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    let release = Release::without_binaries(&directory.path().join("dist"), &[]);
    go::pack(&release, &Home::parse("github.com/Acme/klamm").unwrap()).unwrap();
    directory
}

/// Runs a script after [`PRELUDE`], and returns its stdout.
fn run(script: &str) -> anyhow::Result<String> {
    let directory = checkout();
    let mut bash = Command::new("bash");
    bash.arg("-ec").arg([PRELUDE, script].concat()).env("ROOT", workspace::root()).current_dir(&directory);
    process::run("publish", bash, directory.path(), TIMEOUT)
}

/// Starts a server that sends these statuses and bodies in order. Returns its URL and its requests.
fn serve(responses: &'static [(u16, &'static str)]) -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (sender, requests) = mpsc::channel();
    thread::spawn(move || {
        for ((status, body), stream) in responses.iter().zip(listener.incoming()) {
            let mut stream = BufReader::new(stream.unwrap());
            let mut head = String::new();
            while stream.read_line(&mut head).unwrap() > "\r\n".len() {}
            let length = head.lines().find_map(|line| line.strip_prefix("Content-Length: "));
            let mut content = vec![0; length.map_or(0, |length| length.parse().unwrap())];
            stream.read_exact(&mut content).unwrap();
            sender.send(head + &String::from_utf8_lossy(&content)).unwrap();
            write!(stream.get_mut(), "HTTP/1.1 {status} \r\nContent-Length: {}\r\n\r\n{body}", body.len())
                .unwrap();
        }
    });
    (url, requests)
}

/// Publishes to a Maven Central that sends these responses. Returns the result and the requests.
fn publish_maven(responses: &'static [(u16, &'static str)]) -> (anyhow::Result<String>, Vec<String>) {
    let (url, requests) = serve(responses);
    (run(&format!("export CENTRAL={url}{MAVEN}")), requests.try_iter().collect())
}

#[test]
fn publication_skips_published_crates_and_outlasts_the_rate_limit() {
    assert_eq!(run(CRATES).unwrap(), "klamm-a\nklamm-b\nklamm-diagnosis\n");
}

#[test]
fn workflow_has_time_to_publish_every_crate_as_a_new_one() {
    let release = Release::without_binaries(&workspace::root(), &[]);
    let workflow = fs::read_to_string(release.root.join(".github/workflows/release.yml")).unwrap();
    let (_, timeout) = workflow.split_once("timeout-minutes: ${{ matrix.registry == 'crates' && ").unwrap();
    let timeout: usize = timeout.split(' ').next().unwrap().parse().unwrap();
    // After a burst of five, crates.io accepts one per ten minutes. Cargo first builds them all.
    let needed = (crates::published(&release).unwrap().len() - 5) * 10 + 30;
    assert!(needed <= timeout, "the crates need {needed} minutes, but their job has {timeout}");
}

#[test]
fn maven_publication_waits_until_central_has_published_the_bundle() {
    if toolchain::skip("the publication to Maven Central", &["curl", "jar"]) {
        return;
    }
    let (result, requests) = publish_maven(&[
        (201, "d1"),
        (200, r#"{"deploymentState":"VALIDATING"}"#),
        (503, "unavailable"),
        (200, r#"{"deploymentState":"PUBLISHING"}"#),
        (200, r#"{"deploymentState": "PUBLISHED"}"#),
    ]);
    assert!(result.unwrap().ends_with("deployment d1: PUBLISHED\n"));
    let (upload, polls) = requests.split_first().unwrap();
    assert!(upload.starts_with("POST /api/v1/publisher/upload?publishingType=AUTOMATIC "), "{upload}");
    assert!(upload.contains("io/github/acme/klamm-binary/1.0.0/klamm-binary-1.0.0.pom.asc"), "{upload}");
    assert!(polls.iter().all(|poll| poll.starts_with("POST /api/v1/publisher/status?id=d1 ")), "{polls:?}");
    assert!(requests.iter().all(|request| request.contains("Authorization: Bearer token\r\n")));
}

#[test]
fn maven_publication_fails_with_the_reason_of_a_rejection() {
    if toolchain::skip("the publication to Maven Central", &["curl", "jar"]) {
        return;
    }
    let invalid = &[(201, "d1"), (200, r#"{"deploymentState":"FAILED","errors":["Invalid signature"]}"#)];
    let error = publish_maven(invalid).0.unwrap_err().to_string();
    assert!(error.contains("rejected the bundle") && error.contains("Invalid signature"), "{error}");

    let error = publish_maven(&[(401, "Invalid token")]).0.unwrap_err().to_string();
    assert!(error.trim_end().ends_with("to Maven Central failed: Invalid token"), "{error}");
}

#[test]
fn go_tag_has_the_same_module_as_the_proxy() {
    if toolchain::skip("the tag of the Go module", &["git", "go", "unzip"]) {
        return;
    }
    let output = run(GO).unwrap();
    let (from_tag, from_proxy) = output.trim_end().split_once('\n').unwrap();
    assert_eq!(from_tag, from_proxy);
}
