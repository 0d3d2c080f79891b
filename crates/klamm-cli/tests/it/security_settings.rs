//! Tests that `klamm serve` enforces each security setting or does not start.

use std::net::{TcpListener, TcpStream};

use rcgen::date_time_ymd;

use crate::process::{KlammProcess, klamm_ok, klamm_with_stdin};
use crate::sasl::{ConfigFiles, klamm_err};
use crate::version1_ca::{Holder, named};

const BOB: &str =
    "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=bob\nsasl.password=b\n";
const PLAIN_USERS: &str = "sasl.enabled.mechanisms=PLAIN\nlistener.name.sasl_plaintext.plain.sasl.jaas.config=\
    org.apache.kafka.common.security.plain.PlainLoginModule required user_bob=\"b\";\n";

/// Returns the first of four consecutive free ports at or above `from`.
fn free_ports(from: u16) -> u16 {
    let is_free = |port: &u16| (0..4).all(|i| TcpListener::bind(("127.0.0.1", port + i)).is_ok());
    (from..from + 500).step_by(5).find(is_free).unwrap()
}

/// Returns the error of a start with these properties and options, which must fail.
fn start_error(properties: &str, options: &[&str]) -> String {
    let files = ConfigFiles::new();
    let file = files.write("server.properties", properties);
    // This invalid path ends a start that the settings should have stopped, with another error.
    let recording = format!("{file}/recording");
    let serve = ["serve", "--brokers", "1", "--record", &recording, "--properties", &file];
    klamm_err(&[&serve, options].concat())
}

#[test]
fn older_authorizers_enforce_acls() {
    let files = ConfigFiles::new();
    let (bob, admin) = (files.write("bob", BOB), files.write("admin", &BOB.replace("bob", "admin")));
    for (class, is_open) in [
        ("kafka.security.authorizer.AclAuthorizer", false),
        ("kafka.security.auth.SimpleAclAuthorizer", false),
        ("kafka.security.authorizer.AclAuthorizer", true),
    ] {
        let properties = format!(
            "authorizer.class.name={class}\nsuper.users=User:ops; User:admin\n\
             allow.everyone.if.no.acl.found={is_open}\nauthorizer.zookeeper.url=localhost:2181\n"
        );
        let file = files.write("server", &properties);
        let served = KlammProcess::start(&[
            "--brokers=1",
            "--topic=t:1:1",
            "--user=bob:b",
            "--user=admin:b",
            "--kafka-version=3.6",
            "--properties",
            &file,
        ]);
        let may_write = |user: &str| {
            let produce =
                ["produce", "t", "--bootstrap-server", served.bootstrap(), "--command-config", user];
            klamm_with_stdin(&produce, b"x\n").status.success()
        };
        assert_eq!((may_write(&admin), may_write(&bob)), (true, is_open), "{properties}");
    }
}

#[test]
fn unenforceable_security_setting_stops_the_start() {
    for (properties, expected) in [
        ("authorizer.class.name=com.example.Opa", "set it to org.apache.kafka.metadata.authorizer.Standard"),
        ("principal.builder.class=${env:BUILDER}", "principal.builder.class=${env:BUILDER}: klamm cannot"),
        ("create.topic.policy.class.name=com.example.Policy", "remove it, or set it to an empty value"),
        ("listener.name.a.plain.sasl.server.callback.handler.class=com.example.Ldap", "klamm cannot load"),
        ("listeners=A://:9093\nlistener.security.protocol.map=A:SASL-SSL", "unknown security protocol"),
        (
            "listeners=OUT://:9093\nssl.client.auth=required",
            "no security protocol is defined for listener OUT",
        ),
        ("listeners=TLS://:9093", "no security protocol is defined for listener TLS"),
        ("listeners=SSL://:9093", "listener SSL uses TLS: ssl.keystore.location: TLS requires a private key"),
        ("listeners=PLAINTEXT://:9092,SSL://:0", "generate certificates with the secure option"),
        ("listeners=SSL://:9093\nssl.keystore.password=${env:P}", "cannot resolve ${env:P}"),
        ("listeners=SASL_PLAINTEXT://:9093", "GSSAPI contains no supported mechanism"),
        ("ssl.client.auth=${env:AUTH}", "set ssl.client.auth to the actual value"),
        ("ssl.principal.mapping.rules=RULE:^CN=(?!admin)(.*)$/$1/", "does not support look-ahead"),
    ] {
        let error = start_error(properties, &["--port", "0"]);
        assert!(error.contains(expected), "{properties}: {error}");
    }
    let error = start_error("listeners=SASL_SSL://:9093", &["--port", "0", "--secure", "ssl"]);
    assert!(error.contains("listener SASL_SSL is configured for SASL_SSL and would lose"), "{error}");
    let error = start_error("listeners=SSL://:9093", &["--port", "0", "--user", "bob:b"]);
    assert!(error.contains("listener SSL uses SSL and does not authenticate clients"), "{error}");
    let error = start_error("listeners=PLAINTEXT://:9092,SASL_PLAINTEXT://:9093", &["--port", "9093"]);
    assert!(error.contains("port 9093, which listeners assigns to SASL_PLAINTEXT"), "{error}");
}

#[test]
fn neighboring_listeners_keep_their_ports_and_security() {
    let (files, port) = (ConfigFiles::new(), free_ports(28_000));
    let [open, sasl] = [port, port + 1].map(|port| format!("127.0.0.1:{port}"));
    let file = files
        .write("server", &format!("listeners=PLAINTEXT://{open},SASL_PLAINTEXT://{sasl}\n{PLAIN_USERS}"));
    let bob = files.write("bob", BOB);
    let served = KlammProcess::run(&["serve", "--json", "--topic", "t:3:3", "--properties", &file]);
    assert!(served.bootstrap().starts_with(&open), "{}", served.line);
    klamm_ok(&["produce", "t", "--bootstrap-server", &open], "x\n");
    klamm_err(&["topics", "--bootstrap-server", &sasl]);
    let read = klamm_ok(
        &["consume", "t", "--exit", "--raw", "--bootstrap-server", &sasl, "--command-config", &bob],
        "",
    );
    assert_eq!(read, "x\n");
    let warning = served.line["warnings"][0].as_str().unwrap();
    assert!(warning.contains(&format!("port {} belongs to SASL_PLAINTEXT", port + 1)), "{warning}");

    // With free ports, a second cluster from the same file runs alongside the first.
    let second = KlammProcess::start(&["--properties", &file]);
    let sasl = second.line["listeners"]["SASL_PLAINTEXT"].as_str().unwrap();
    klamm_err(&["topics", "--bootstrap-server", sasl]);
    klamm_ok(&["topics", "--bootstrap-server", sasl, "--command-config", &bob], "");
}

#[test]
fn every_plaintext_listener_is_opened() {
    let (files, port) = (ConfigFiles::new(), free_ports(28_500));
    let properties = format!(
        "listeners=PLAINTEXT://127.0.0.1:{port},HOST://127.0.0.1:{host}\ninter.broker.listener.name=PLAINTEXT\n\
         advertised.listeners=PLAINTEXT://localhost:{port},HOST://localhost:{host}\n\
         listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT\n",
        host = port + 2
    );
    let file = files.write("server", &properties);
    let served = KlammProcess::run(&["serve", "--json", "--brokers", "2", "--properties", &file]);
    let addresses = |first: u16| format!("localhost:{first},localhost:{}", first + 1);
    assert_eq!(served.bootstrap(), addresses(port + 2));
    assert_eq!(served.line["listeners"]["PLAINTEXT"], addresses(port));
    klamm_ok(&["topics", "--bootstrap-server", &addresses(port)], "");

    let secured = KlammProcess::start(&["--brokers=1", "--user=bob:b", "--properties", &file]);
    let warnings = secured.line["warnings"].to_string();
    assert!(warnings.contains("listener PLAINTEXT accepts unauthenticated clients"), "{warnings}");
    secured.signal("TERM");
}

#[test]
fn secure_option_keeps_the_settings_of_a_secured_listener() {
    let files = ConfigFiles::new();
    let properties = "listeners=OUT://:9093\nlistener.security.protocol.map=OUT:SSL\n\
        listener.name.out.ssl.client.auth=required\nlistener.name.out.ssl.keystore.location=/missing.jks\n";
    let served = KlammProcess::start(&[
        "--brokers=1",
        "--secure=ssl",
        "--properties",
        &files.write("server", properties),
    ]);
    let own = format!("{}.properties", served.line["client_files"]["client"].as_str().unwrap());
    klamm_ok(&["topics", "--bootstrap-server", served.bootstrap(), "--command-config", &own], "");
    let ca = format!(
        "security.protocol=SSL\nssl.ca.location={}/ca.pem\n",
        served.line["folder"].as_str().unwrap()
    );
    let error = klamm_err(&[
        "topics",
        "--bootstrap-server",
        served.bootstrap(),
        "--command-config",
        &files.write("ca", &ca),
    ]);
    assert!(error.contains("the broker requires a client certificate"), "{error}");
    // A signal lets it delete its temporary directory.
    served.signal("TERM");
}

#[test]
fn secured_controller_listener_is_not_opened_as_plaintext() {
    let files = ConfigFiles::new();
    let properties = "listeners=PLAINTEXT://:9092,C://:9093\ncontroller.listener.names=C\n\
        listener.security.protocol.map=PLAINTEXT:PLAINTEXT,C:SASL_SSL\n";
    let served = KlammProcess::start(&["--topic=t:1:3", "--properties", &files.write("server", properties)]);
    assert_eq!(served.line["bootstrap_controllers"], "");
    assert!(
        served.line["warnings"].to_string().contains("controller listener C uses SASL_SSL"),
        "{}",
        served.line
    );
    klamm_ok(&["produce", "t", "--bootstrap-server", served.bootstrap()], "x\n");
    let error = start_error(properties, &["--port", "0", "--controller-port", "29093"]);
    assert!(error.contains("remove the controller port option, or map C to PLAINTEXT"), "{error}");
}

#[test]
fn secured_cluster_opens_a_plaintext_controller_listener_only_on_request() {
    let files = ConfigFiles::new();
    let names = files.write("names", "controller.listener.names=C\n");
    let listener =
        files.write("listener", "listeners=PLAINTEXT://:9092,C://:9093\ncontroller.listener.names=C\n");
    for (options, is_open) in [
        (&[][..], false),
        (&["--properties", &names], false),
        (&["--properties", &listener], true),
        (&["--controller-port", "0"], true),
    ] {
        let served = KlammProcess::start(&[&["--brokers=1", "--user=bob:b"], options].concat());
        let address = served.line["bootstrap_controllers"].as_str().unwrap();
        assert_eq!(!address.is_empty(), is_open, "{options:?}");
        assert!(!is_open || TcpStream::connect(address).is_ok(), "{options:?}");
        // A signal lets it delete its temporary directory.
        served.signal("TERM");
    }
}

#[test]
fn version1_certificates_work_for_brokers_clients_doctor_and_proxy() {
    let (files, ca) = (ConfigFiles::new(), Holder::root("ca"));
    let trusted = files.write("ca.pem", &ca.pem());
    let stores = |name: &str, holder: &Holder, more: &str| {
        let keystore = files.write(&format!("{name}.pem"), &(holder.key.serialize_pem() + &holder.pem()));
        let properties = format!(
            "ssl.keystore.type=PEM\nssl.keystore.location={keystore}\nssl.truststore.type=PEM\n\
             ssl.truststore.location={trusted}\n{more}"
        );
        files.write(name, &properties)
    };
    let server = "listeners=SSL://:9093\nssl.client.auth=required\nsuper.users=User:alice\n\
        ssl.principal.mapping.rules=RULE:^CN=(?<user>.*)$/${user}/L\n\
        authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n";
    let server = stores("broker", &ca.issue(named("localhost")), server);
    let served = KlammProcess::start(&[
        "--brokers=1",
        "--topic=t:1:1",
        "--advertise=localhost",
        "--properties",
        &server,
    ]);
    let (at, client) = (served.bootstrap(), "security.protocol=SSL\n");

    let alice = stores("alice", &ca.issue(named("Alice")), client);
    klamm_ok(&["produce", "t", "--bootstrap-server", at, "--command-config", &alice], "x\n");
    klamm_ok(&["lag", "--for", "0s", "--bootstrap-server", at, "--command-config", &alice], "");
    let doctor =
        klamm_with_stdin(&["doctor", "--json", "--bootstrap-server", at, "--command-config", &alice], b"");
    assert!(doctor.stdout.starts_with(b"{"), "{}", String::from_utf8_lossy(&doctor.stderr));
    let proxy = KlammProcess::run(&["proxy", "--json", "--upstream", at, "--command-config", &alice]);
    assert_eq!(
        klamm_ok(&["consume", "t", "--exit", "--raw", "--bootstrap-server", proxy.bootstrap()], ""),
        "x\n"
    );

    let mut expired = named("Alice");
    expired.not_after = date_time_ymd(2001, 1, 1);
    let expired = stores("expired", &ca.issue(expired), client);
    klamm_err(&["topics", "--bootstrap-server", at, "--command-config", &expired]);
    let log = served.log();
    assert!(log.contains("invalid peer certificate: it expired at 2001-01-01T00:00:00Z"), "{log}");
}
