//! Tests of the interpreter for init containers, hooks and health checks.

use klamm_import::compose::{Cluster, Outcome, ToolError, from_compose_file};

use crate::{directory, options, translate};

const KAFKA: &str = "services:\n  kafka: {image: apache/kafka, ports: ['9092:9092']}\n";

/// Runs the scripts. Returns the calls that change something, with their input, and the warnings.
pub(crate) fn calls(cluster: &Cluster) -> (Vec<String>, Vec<String>) {
    let (calls, outcomes) = outcomes(cluster);
    (calls, outcomes.into_iter().flat_map(|outcome| outcome.warnings).collect())
}

/// Runs the scripts with tools for which only the topic `old` exists, that reject the topic
/// `invalid`, and that do not support `--unknown`.
fn outcomes(cluster: &Cluster) -> (Vec<String>, Vec<Outcome>) {
    let mut calls = Vec::new();
    let mut tools = |words: &[String], input: &str| {
        let has = |expected: &str| words.iter().any(|word| word == expected);
        if !has("--list") && !has("--describe") {
            calls.push(words.join("|") + input);
        }
        let is_old = words.windows(2).any(|pair| pair == ["--topic", "old"]);
        if words[0] == "kafka-configs" && has("--describe") || has("--unknown") {
            Err(ToolError::Other("not supported".to_owned()))
        } else if has("--create") && is_old {
            Err(ToolError::Redundant("rejected".to_owned()))
        } else if has("invalid") {
            Err(ToolError::Rejected("invalid".to_owned()))
        } else if (has("--describe") || has("absent")) && !is_old {
            Err(ToolError::MissingTopic("Topic does not exist as expected".to_owned()))
        } else {
            Ok(if has("--list") { "old\n" } else { "" }.to_owned())
        }
    };
    let outcomes = cluster.scripts.iter().map(|script| script.run(&mut tools)).collect();
    (calls, outcomes)
}

/// Runs a script that is mounted into an init container, in which `new NAME` creates a topic.
fn run(script: &str) -> (Vec<String>, Vec<String>) {
    let init =
        "  init: {image: apache/kafka, volumes: ['.:/setup'], working_dir: /setup, command: bash ./init.sh}";
    let script = format!("{NEW}\n{script}");
    // A script reads the mounted files when it runs.
    let directory = directory(&format!("{KAFKA}{init}"), &[("init.sh", &script), DATA]);
    calls(&from_compose_file(&directory.path().join("compose.yml"), &options(&[])).unwrap())
}

const NEW: &str = r#"new() { kafka-topics --create --topic "$@"; }"#;
const DATA: (&str, &str) = ("topics.txt", "a:1\n\n# comment\nb:2\n");

/// Scripts, and the arguments of their calls after `--topic`.
const SCRIPTS: &[(&str, &str)] = &[
    (
        "new a --partitions 3 # --partitions 1\necho 'kafka-topics --create --topic b'\n#new c",
        "a|--partitions|3",
    ),
    ("if false; then new a; elif true; then new b; else new c; fi; false && new d; false || new e", "b e"),
    ("new a \\\n  --config 'x=1 2' \"--config\" y=\\$z\\ \"\\\"\" ''", "a|--config|x=1 2|--config|y=$z \"|"),
    (
        "TOOL='kafka-topics --create'; $TOOL --topic a; N=b; new ${N}c \"$N\"d '$N' ${M:-e} ${N:+f} $M",
        "a bc|bd|$N|e|f",
    ),
    ("for t in a 'b c' d-{1..2} {e,f}x $(seq 2); do new \"$t\"; done", "a b c d-1 d-2 ex fx 1 2"),
    (
        "T=(a:1 'b:2'); T+=(c:3); for t in \"${T[@]}\"; do new ${t%%:*} ${t#*:}; done; new ${#T[@]} ${T[1]/:/-}",
        "a|1 b|2 c|3 3|b-2",
    ),
    ("declare -A T=([a]=1); T[a]=2; for t in \"${!T[@]}\"; do new $t ${T[$t]}; done", "a|2"),
    (
        "while IFS=: read -r t p; do [[ -z $t || $t == \\#* ]] && continue; new $t $p; done < topics.txt",
        "a|1 b|2",
    ),
    ("IFS=, read -ra T <<< 'a, b'; for t in \"${T[@]}\"; do new \"$(echo $t | xargs)\"; done", "a b"),
    ("for t in $(echo a:1,b:2 | tr , ' '); do new $(echo $t | cut -d: -f1); done", "a b"),
    ("for t in old a; do if ! kafka-topics --list | grep -qx $t; then new $t; fi; done", "a"),
    ("for t in old a; do kafka-topics --describe --topic $t > /dev/null 2>&1 || new $t; done", "a"),
    (
        "until kafka-topics --list; do sleep 1; done; kafka-topics --list; if [ $? -eq 0 ]; then new a; fi",
        "a",
    ),
    (
        "i=0; while [ $i -lt 2 ]; do i=$((i + 1)); new a$i; done; for ((j = 0; j < 2; j++)); do new b$j; done",
        "a1 a2 b0 b1",
    ),
    (
        "t=a; f() { local t=$1; shift; new $t \"$@\"; return 1; new c; }; f b 1 || new $t; (t=d); new $t",
        "b|1 a a",
    ),
    (
        "case ab in x | a?) new a ;; *) new b ;; esac; [ a != b -a -n x ] && new c; [[ ab =~ ^a ]] && new d",
        "a c d",
    ),
    ("A=1; export B=2; C=3 bash -c 'kafka-topics --create --topic a$A$B$C'; new b$C; exit; new c", "a23 b"),
    ("set -euo pipefail; false || true; if false; then :; fi; ! true; new a; eval 'new b'", "a b"),
    ("printf '%s:%s\\n' k 1 l 2 | kafka-console-producer --topic a", "ak:1\nl:2\n"),
    (
        "A=1\nkafka-console-producer --topic a <<-EOF\n\t{\"a\": $A, \"b\": \"\\$\\n\"}\n\tEOF\nnew b",
        "a{\"a\": 1, \"b\": \"$\\n\"}\n b",
    ),
    (
        "cat <<'EOF' | kafka-console-producer --topic a\n$A\nEOF\nkafka-console-producer --topic b < topics.txt",
        "a$A\n ba:1\n\n# comment\nb:2\n",
    ),
    ("for n in 1 2 3; do if kafka-topics --list; then break; fi; [ $n -eq 3 ] && exit 1; done; new a", "a"),
    ("for f in *.txt ./*.absent; do [ -f $f ] || continue; new $(basename $f .txt); done", "topics"),
    ("set -- a b c; while [ $# -gt 0 ]; do new $1; shift; done", "a b c"),
    ("T=(x y z); i=1; new ${T[i-1]} ${T[$i+1]} ${T[-1]}; IFS=.; new \"${T[*]}\"", "x|z|z x.y.z"),
    ("f() { return 2; }; f; new $?; set -o pipefail; false | cat; new $?", "2 1"),
    ("set -e; x=$(false; echo a); set +o errexit; false; new $x", "a"),
    ("trap 'new a' EXIT; n=5; f() { local n; new b$n; }; f", "b a"),
    ("for i in 1 2; do for j in 1 2; do new $i$j; break 2; done; done; for i in; do new $i; done", "11"),
    ("set -a; N=4; bash -c 'kafka-topics --create --topic a$N'; new \"${M:-a  b}\"", "a4 a  b"),
    ("declare -A T=([orders]=1 [a]=2 [payments]=3); new ${!T[@]}", "payments|a|orders"),
];

fn after_topic(calls: &[String]) -> String {
    Vec::from_iter(calls.iter().map(|call| call.split_once("--topic|").unwrap().1)).join(" ")
}

#[test]
fn scripts_are_interpreted_without_warnings() {
    for (script, expected) in SCRIPTS {
        let (calls, warnings) = run(script);
        assert_eq!((&*after_topic(&calls), warnings), (*expected, Vec::new()), "{script}");
    }
}

#[cfg(unix)]
#[test]
fn bash_makes_the_same_calls() {
    const TOOLS: &str = r#"
        record() { local IFS='|'; printf '%s' "$*" >&3; }
        kafka-topics() {
            case "$*" in *--list*) echo old ;; *--describe*) [[ $* == *old* ]] ;; *) record "$@"; printf '\0' >&3 ;; esac
        }
        kafka-console-producer() { record "$@"; cat >&3; printf '\0' >&3; }
        export -f record kafka-topics; exec 3>&1 > /dev/null"#;
    // macOS has a bash without associative arrays.
    if cfg!(target_os = "macos") || klamm_tests::toolchain::skip("bash_makes_the_same_calls", &["bash"]) {
        return;
    }
    let directory = crate::directory("", &[DATA]);
    for (script, expected) in SCRIPTS {
        let mut bash = std::process::Command::new("bash");
        let output =
            bash.args(["-c", &format!("{TOOLS}\n{NEW}\n{script}")]).current_dir(&directory).output().unwrap();
        let calls = Vec::from_iter(
            String::from_utf8(output.stdout).unwrap().split_terminator('\0').map(str::to_owned),
        );
        assert_eq!(after_topic(&calls), *expected, "{script}");
    }
}

#[test]
fn commands_that_are_not_applied_are_listed() {
    for (script, applied, warning) in [
        ("curl -u a:b http://x && new a", "a", "klamm does not run curl: `curl -u *** http://x`"),
        ("curl -H 'Authorization: Basic YTpi' x && new a", "a", "Authorization: Basic REDACTED"),
        (
            "if [ -d /data ]; then new a --partitions 3; fi; new b",
            "b",
            "cannot evaluate: `kafka-topics --create --topic a --partitions 3`; use --topic a:3 instead",
        ),
        ("if [ -d / ]; then exit 0; fi; new a", "", "a condition that klamm cannot evaluate"),
        ("for t in a b; do [ -d / ] && continue; new $t; done; new c", "c", "use --topic b instead"),
        ("[ -d / ] || exit 1; new a", "a", "assuming that the script does not fail because of `test -d /`"),
        (
            "T=a; if [ -d /data ]; then T=b; fi; new $T",
            "",
            "a part of it is not known: `kafka-topics --create --topic …`",
        ),
        ("new a-$(date +%s)", "", "a part of it is not known: `kafka-topics --create --topic a-…`"),
        ("for f in /data/*.json; do new a; done", "", "use --topic a instead"),
        ("kafka-console-producer --topic a < /absent", "", "its input is not known"),
        ("kafka-console-producer --topic a < /absent", "", "use --records a=FILE instead"),
        ("kafka-configs --describe || new a", "", "a condition that klamm cannot evaluate"),
        ("new a; declare -i n=1; new b", "a", "klamm cannot interpret this command: `declare -i`"),
        ("(set -k; new a); new b", "b", "it follows a command that klamm cannot interpret"),
        ("set -u; new a$ABSENT", "", "the variable is not set, which is an error with set -u: `ABSENT`"),
        ("(sleep 1; new a) & new b", "a b", "assuming that a background job ends before the next command"),
        ("cd /absent && new a", "a", "assuming that the container has the directory `/absent`"),
        ("(exec > f; echo x); kafka-console-producer --topic a < f", "", "its input is not known"),
        ("cat topics.txt f > f || new a", "", "a condition that klamm cannot evaluate"),
        ("[ -d / ] && { timeout 1 sleep 5 || new a; }", "", "assuming that `timeout 1 sleep 5` ends in time"),
        ("new a; set -eo pipefail; false | curl x; new b", "a", "the script exits with an error"),
        ("/opt/topics.sh", "", "the script is not mounted from this machine: `/opt/topics.sh`"),
        ("sh -c 'T=(a); kafka-topics --create --topic $T'", "a", "assuming that sh is bash"),
        ("new a\r\nnew b\r\n", "a b", "was converted to UTF-8 with LF line endings"),
        ("new old; new a", "old a", "`kafka-topics --create --topic old` failed: rejected"),
        ("new old && new a", "old", "an earlier command failed: `kafka-topics --create --topic a`"),
        ("set -e; new old; new a", "old", "an earlier command failed: `kafka-topics --create --topic a`"),
        ("new b; set -e; false; new a", "b", "the script exits with an error"),
        ("new old --config 'SCRAM=[password=a]'", "old|--config|SCRAM=[password=a]", "--config ***` failed"),
        ("while true; do new a; sleep 1; done", "a a", "a loop or a wait that does not end"),
        (
            "until kafka-topics --list | grep a; do sleep 1; done; new b",
            "",
            "a loop or a wait that does not end",
        ),
        ("new a\nnew 'b", "a", "line 3 has invalid or unsupported syntax"),
    ] {
        let (calls, warnings) = run(script);
        assert_eq!(after_topic(&calls), applied, "{script}");
        assert!(
            warnings.iter().any(|text| text.starts_with("service init: ") && text.contains(warning)),
            "{script}: {warnings:?}"
        );
    }
}

#[test]
fn only_a_lost_change_of_a_kafka_tool_is_a_difference() {
    let difference = |script: &str| {
        let init = "  init: {image: apache/kafka, volumes: ['.:/setup'], command: bash /setup/init.sh}";
        let directory = directory(&format!("{KAFKA}{init}"), &[("init.sh", &format!("{NEW}\n{script}"))]);
        let cluster = from_compose_file(&directory.path().join("compose.yml"), &options(&[])).unwrap();
        outcomes(&cluster).1.into_iter().find_map(|outcome| Some(outcome.difference?.name))
    };
    for script in [
        "new $(date)",
        "[ -d /data ] && new a",
        "declare -i n; new a",
        "new 'a; kafka-acls --add",
        "echo a | xargs -n1 kafka-topics --create --topic",
        "$(locate tool) --create --topic a",
        "kafka-reassign-partitions.sh --execute",
        "kafka-avro-console-producer --topic a",
        "kcat -P -t a",
        "dockerize -wait tcp://kafka:9092 /setup/init.sh",
        "rpk cluster config set a b",
        "new invalid",
        "new invalid && echo done",
        "new invalid || exit 1",
        "new a --unknown || true",
        "kafka-topics --alter --topic absent",
        "for n in $(seq 200); do curl $n; done; new $(date)",
    ] {
        assert_eq!(difference(script).as_deref(), Some("init"), "{script}");
    }
    for script in [
        "curl -X POST http://kafka-connect:8083/connectors && new a",
        "./kafka-producer --topic a; python load.py --create --topic a",
        "/opt/topics.sh",
        "kafka-reassign-partitions.sh --verify; kafka-console-consumer --topic a; rpk profile create a",
        "kafka-topics --describe --topic $(date)",
        "new old",
        "kafka-topics --delete --topic absent; new a",
        "new invalid || true",
        "if new invalid; then echo created; fi",
    ] {
        assert_eq!(difference(script), None, "{script}");
    }
}

#[test]
fn kafka_tool_in_a_script_that_never_runs_is_a_difference() {
    let hook = "kafka: {image: bitnami/kafka, volumes: ['./init:/docker-entrypoint-initdb.d']}";
    let skipped = |command: &str| {
        format!("{KAFKA}  init: {{image: apache/kafka, env_file: absent.env, command: {command}}}")
    };
    for (compose, script, expected) in [
        (hook, "kafka-topics.sh --create --topic a &", &["kafka"][..]),
        (hook, "# kafka-topics.sh --create --topic a\necho starting", &[]),
        (&skipped("kafka-topics --create --topic a"), "", &["init"]),
        (&skipped("curl kafka"), "", &[]),
    ] {
        let differences = translate(compose, &[("init/a.sh", script)]).differences;
        assert_eq!(
            Vec::from_iter(differences.iter().map(|difference| &*difference.name)),
            expected,
            "{compose}"
        );
    }
}

#[test]
fn nothing_runs_after_a_command_that_never_ends() {
    for script in ["sleep infinity; new b", "tail -f /dev/null; new b", "while :; do sleep 9; done"] {
        let (calls, warnings) = run(&format!("sleep infinity & new a; {script}"));
        assert_eq!((&*after_topic(&calls), warnings), ("a", Vec::new()), "{script}");
    }
}

#[test]
fn long_scripts_fit_into_the_budget() {
    const SEND: &str = "kafka-console-producer --topic a";
    let line = "x".repeat(200);
    for (script, records) in [
        (format!("for ((i = 0; i < 5000; i++)); do echo $i; done | {SEND}"), 5000),
        (format!("for i in $(seq 20000); do echo $i; done | {SEND}"), 20_000),
        (format!("for i in $(seq 10000); do echo $i-{line} >> /tmp/seed; done; {SEND} < /tmp/seed"), 10_000),
        (format!("seq 300000 > seed; {SEND} < seed"), 300_000),
        (format!("# Wait, then send.\necho a | {SEND}\n").repeat(100), 100),
    ] {
        let (calls, warnings) = run(&script);
        assert_eq!((calls.concat().matches('\n').count(), warnings), (records, Vec::new()), "{script}");
    }
}

#[test]
#[ignore = "slow: spends the whole budget of several init scripts"]
fn script_that_exceeds_a_limit_ends_with_a_warning() {
    const BUDGET: &str = "exceeds the limit for time and memory; use --topic or --records instead";
    const SYNTAX: &str = "invalid or unsupported syntax";
    let nested = |open: &str, close: &str| format!("{}true{}", open.repeat(5000), close.repeat(5000));
    for (script, warning) in [
        (nested("( ", " )"), SYNTAX),
        (nested("if ", "; then :; fi"), SYNTAX),
        (nested("case a in a) ", "\nesac"), SYNTAX),
        (nested("${a[", "]}"), SYNTAX),
        (nested("\"$(", ")\""), SYNTAX),
        ("f() { f; }; f".to_owned(), "its calls are nested too deeply"),
        ("for a in {1..999999999}; do :; done".to_owned(), BUDGET),
        ("for a in $(seq 999999999999); do :; done".to_owned(), BUDGET),
        ("A=aa; for a in {1..64}; do A=$A$A; done".to_owned(), BUDGET),
        ("set -- $(seq 99); while true; do set -- \"$@\" \"$@\"; done".to_owned(), BUDGET),
        ("x=a; for i in {1..20}; do x=$x$x; done; echo \"$x\"{1..5000}".to_owned(), BUDGET),
        ("x=a; for i in {1..16}; do x=$x$x; done; echo ${x//a/$x}".to_owned(), BUDGET),
    ] {
        let (calls, warnings) = run(&format!("{script}; new a"));
        assert!(calls.is_empty() && warnings.concat().contains(warning), "{script:.60}: {warnings:?}");
    }
}

#[test]
fn file_that_is_too_large_is_left_to_the_records_option() {
    let init = "  init: {image: apache/kafka, volumes: ['.:/s'], command: sh -c 'kafka-console-producer --topic a < /s/f'}";
    let directory = directory(&format!("{KAFKA}{init}"), &[]);
    std::fs::File::create(directory.path().join("f")).unwrap().set_len(17 << 20).unwrap();
    let (calls, warnings) =
        calls(&from_compose_file(&directory.path().join("compose.yml"), &options(&[])).unwrap());
    assert!(
        calls.is_empty()
            && warnings[0].ends_with("larger than 16 MiB; load a large file with --records instead"),
        "{warnings:?}"
    );
}

#[cfg(unix)]
#[test]
fn symbolic_links_refer_to_the_files_of_the_container() {
    let init = "  init: {image: apache/kafka, volumes: [./a:/a, ./b:/b], command: bash /a/init.sh}";
    let script =
        "for f in near far host up loop directory/secret; do kafka-console-producer --topic $f < /a/$f; done";
    let files = [("a/init.sh", script), ("a/own", ":1"), ("b/other", ":2"), ("secret", ":3")];
    let directory = directory(&format!("{KAFKA}{init}"), &files);
    let root = directory.path();
    for (link, target) in [
        ("near", "own".into()),
        ("far", "/b/other".into()),
        ("host", root.join("secret")),
        ("up", "../secret".into()),
        ("loop", "loop".into()),
        ("directory", root.to_owned()),
    ] {
        std::os::unix::fs::symlink(target, root.join("a").join(link)).unwrap();
    }
    let (calls, warnings) = calls(&from_compose_file(&root.join("compose.yml"), &options(&[])).unwrap());
    assert_eq!((&*after_topic(&calls), warnings.len()), ("near:1 far:2", 4), "{warnings:?}");
}

#[test]
fn directory_that_another_service_writes_to_may_have_further_files() {
    let warnings = |mode: &str| {
        let compose = format!(
            "{KAFKA}  other: {{image: other, volumes: ['./a:/a:{mode}']}}\n  \
             init: {{image: apache/kafka, volumes: [./a:/a], command: bash /a/init.sh}}"
        );
        let directory =
            directory(&compose, &[("a/init.sh", "[ -f /a/flag ] && kafka-topics --create --topic a; :")]);
        calls(&from_compose_file(&directory.path().join("compose.yml"), &options(&[])).unwrap()).1.len()
    };
    assert_eq!((warnings("ro"), warnings("rw")), (0, 1));
}

#[test]
fn tool_name_that_the_image_does_not_have_is_reported() {
    let warnings = |image: &str, script: &str| {
        let init = format!("  init: {{image: {image}, command: [bash, -c, '{script} --create --topic a']}}");
        let (calls, warnings) = calls(&translate(&format!("{KAFKA}{init}"), &[]));
        assert_eq!(after_topic(&calls), "a");
        warnings.concat()
    };
    let either = "$$(command -v kafka-topics.sh || which kafka-topics)";
    assert!(warnings("confluentinc/cp-kafka", "kafka-topics.sh").contains("means kafka-topics,"));
    assert!(warnings("bitnami/kafka", "kafka-topics").contains("means kafka-topics.sh,"));
    assert_eq!(warnings("confluentinc/cp-kafka", either) + &warnings("bitnami/kafka", either), "");
}

#[test]
fn hooks_run_first_and_services_follow_their_dependencies() {
    let compose = "
services:
  a: {image: apache/kafka, depends_on: [b], command: kafka-topics --zookeeper z --create --topic last}
  app: {image: app, command: npm start, healthcheck: {test: curl localhost}}
  b: {image: tools, entrypoint: [sh, -c], command: ['cub kafka-ready 1 9 && /bin/kafka-topics.sh --create --topic init']}
  kafka:
    image: apache/kafka
    ports: ['9092:9092']
    command: sh -c 'kafka-topics --create --topic own & /etc/kafka/docker/run'
    post_start: [{command: kafka-topics --bootstrap-server=kafka:9092 --create --topic hook}]
    healthcheck: {test: [CMD-SHELL, 'curl localhost; kafka-topics --create --topic check']}
";
    let cluster = translate(compose, &[]);
    let (calls, warnings) = calls(&cluster);
    assert_eq!((&*after_topic(&calls), warnings), ("own hook check init last", Vec::new()));
    assert_eq!(
        (&*calls[4], cluster.warnings),
        ("kafka-topics|--create|--topic|last", vec!["skipped services: app".to_owned()])
    );
}

#[test]
fn text_that_compose_or_the_shell_ignores_is_listed() {
    for (command, warning) in [
        ("command: kafka-topics --list && kafka-topics --create --topic a", "Compose drops the text"),
        (
            "entrypoint: [sh, -c], command: kafka-topics --create --topic a",
            "sh -c runs only its first argument",
        ),
    ] {
        let (calls, warnings) =
            calls(&translate(&format!("{KAFKA}  init: {{image: apache/kafka, {command}}}"), &[]));
        assert!(
            !calls.concat().contains("--create") && warnings.concat().contains(warning),
            "{calls:?} {warnings:?}"
        );
    }
}

#[test]
fn init_container_with_the_variables_of_the_broker_is_not_a_broker() {
    for command in ["kafka-topics --create --topic a", "sleep infinity", "/absent.sh"] {
        let compose = format!(
            "kafka: {{image: apache/kafka, env_file: a.env}}\n\
             init: {{image: apache/kafka, env_file: a.env, depends_on: [kafka], command: {command}}}"
        );
        let cluster = translate(&compose, &[("a.env", "KAFKA_LISTENERS=PLAINTEXT://:9092")]);
        assert_eq!(cluster.topology.unwrap().services, ["kafka"], "{command}");
    }
}
