//! Generates Go source with the connection settings for franz-go and sarama.

use klamm_server::ClientSettings;
use serde_json::json;

/// Generates the code for `kgo.NewClient(klammOptions()...)`.
pub(super) fn franz(client: &ClientSettings, bootstrap: &str) -> String {
    let ClientSettings { user, protocol, .. } = client;
    let mut imports = vec!["github.com/twmb/franz-go/pkg/kgo"];
    let mut options = format!("\t\tkgo.SeedBrokers({}),\n", servers(bootstrap));
    if protocol.has_sasl() {
        let (import, package, mechanism) = match scram_bits(client) {
            None => ("github.com/twmb/franz-go/pkg/sasl/plain", "plain", "AsMechanism".to_owned()),
            Some(bits) => {
                ("github.com/twmb/franz-go/pkg/sasl/scram", "scram", format!("AsSha{bits}Mechanism"))
            }
        };
        imports.push(import);
        let (user, password) = (json!(user.name), json!(user.password));
        let sasl = format!("{package}.Auth{{User: {user}, Pass: {password}}}.{mechanism}()");
        options += &format!("\t\tkgo.SASL({sasl}),\n");
    }
    if protocol.has_tls() {
        options += "\t\tkgo.DialTLSConfig(klammTLS()),\n";
    }
    let body = format!(
        "// klammOptions returns the options for the cluster: kgo.NewClient(klammOptions()...)\n\
         func klammOptions() []kgo.Opt {{\n\treturn []kgo.Opt{{\n{options}\t}}\n}}\n"
    );
    file(client, imports, &body)
}

/// Generates the code for `sarama.NewClient(klammBrokers, klammConfig())`.
pub(super) fn sarama(client: &ClientSettings, bootstrap: &str) -> String {
    let ClientSettings { user, protocol, .. } = client;
    let mut imports = vec!["github.com/IBM/sarama"];
    let (mut settings, mut conversation) = (String::new(), String::new());
    if protocol.has_sasl() {
        let (user, password) = (json!(user.name), json!(user.password));
        settings += &format!(
            "\tconfig.Net.SASL.Enable = true\n\tconfig.Net.SASL.User = {user}\n\tconfig.Net.SASL.Password = {password}\n"
        );
        if let Some(bits) = scram_bits(client) {
            imports.push("github.com/xdg-go/scram");
            settings += &format!(
                "\tconfig.Net.SASL.Mechanism = sarama.SASLTypeSCRAMSHA{bits}\n\
                 \tconfig.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient {{ return &klammSCRAM{{}} }}\n"
            );
            conversation = format!(
                "\n// klammSCRAM implements sarama.SCRAMClient, which sarama does not provide.\n\
                 type klammSCRAM struct{{ *scram.ClientConversation }}\n\n\
                 func (c *klammSCRAM) Begin(user, password, authorization string) error {{\n\
                 \tclient, err := scram.SHA{bits}.NewClient(user, password, authorization)\n\
                 \tif err == nil {{\n\t\tc.ClientConversation = client.NewConversation()\n\t}}\n\
                 \treturn err\n}}\n"
            );
        }
    }
    if protocol.has_tls() {
        settings += "\tconfig.Net.TLS.Enable = true\n\tconfig.Net.TLS.Config = klammTLS()\n";
    }
    let body = format!(
        "var klammBrokers = []string{{{}}}\n\n\
         // klammConfig returns the client config: sarama.NewClient(klammBrokers, klammConfig())\n\
         func klammConfig() *sarama.Config {{\n\tconfig := sarama.NewConfig()\n{settings}\treturn config\n}}\n{conversation}",
        servers(bootstrap)
    );
    file(client, imports, &body)
}

/// Returns the hash size of the client's SCRAM mechanism in bits, or `None` for PLAIN.
fn scram_bits(client: &ClientSettings) -> Option<&'static str> {
    client.mechanism.strip_prefix("SCRAM-SHA-")
}

fn servers(bootstrap: &str) -> String {
    bootstrap.split(',').map(|server| json!(server).to_string()).collect::<Vec<_>>().join(", ")
}

fn file(client: &ClientSettings, imports: Vec<&str>, body: &str) -> String {
    let mut std_imports: Vec<&str> = Vec::new();
    let mut tls = String::new();
    if let Some(certificates) = &client.certificates {
        std_imports.extend(["crypto/tls", "crypto/x509"]);
        // PEM contains no backquotes, so a Go raw string is safe.
        tls = format!(
            "\nfunc klammTLS() *tls.Config {{\n\
             \tcertificate, err := tls.X509KeyPair([]byte(`{}`), []byte(`{}`))\n\
             \tif err != nil {{\n\t\tpanic(err)\n\t}}\n\
             \tauthorities := x509.NewCertPool()\n\
             \tauthorities.AppendCertsFromPEM([]byte(`{}`))\n\
             \treturn &tls.Config{{Certificates: []tls.Certificate{{certificate}}, RootCAs: authorities}}\n}}\n",
            certificates.certificate, certificates.key, certificates.ca_certificate
        );
    }
    let group = |imports: &[&str]| imports.iter().map(|path| format!("\t\"{path}\"\n")).collect::<String>();
    let groups: Vec<String> =
        [std_imports, imports].iter().filter(|all| !all.is_empty()).map(|all| group(all)).collect();
    format!("package main\n\nimport (\n{})\n\n{body}{tls}", groups.join("\n"))
}
