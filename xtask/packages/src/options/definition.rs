//! The cluster options that all packages have.

/// A package that has a method for each option. Python and JavaScript have a field instead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Builder {
    Go,
    Java,
    Rust,
}

/// An option that a package passes to `klamm serve`.
pub(super) struct ClusterOption {
    /// The option of `klamm serve`. Each package handles `published-ports` itself.
    pub(super) name: &'static str,
    pub(super) value: Value,
    /// The doc comment, in which `<name>` refers to another option.
    pub(super) doc: &'static str,
    /// The packages whose method is not generated, because it has another signature or more to do.
    pub(super) handwritten: &'static [Builder],
}

/// The type of an option's value. The first string of a variant names a method's parameter.
#[derive(Clone, Copy)]
pub(super) enum Value {
    /// No value. The string follows the flag in the argument.
    Switch(&'static str),
    /// An integer with its type in Rust. Python does not pass its default to klamm.
    Number {
        parameter: &'static str,
        rust: &'static str,
        default: Option<u16>,
    },
    Text(&'static str),
    OneOf(&'static str, &'static [&'static str]),
    Path(&'static str),
    /// A path or a name, which is a string in Java.
    PathOrId(&'static str),
    /// A list of integers in one argument.
    Numbers(&'static str),
    /// A list of strings in one argument.
    Texts(&'static str),
    /// An argument for each call of the method, or for each element of the field.
    Repeated {
        field: &'static str,
        parameter: &'static str,
    },
    /// Like `Repeated`, with a map as the field.
    Pairs {
        field: &'static str,
        key: &'static str,
        separator: char,
        value: PairValue,
    },
    /// Complete arguments.
    Verbatim,
}

/// The type of the values in a map.
#[derive(Clone, Copy)]
pub(super) enum PairValue {
    Text(&'static str),
    /// A string in a method, and also a number or a boolean in a field.
    Scalar,
    Path,
}

const fn option(name: &'static str, value: Value, doc: &'static str) -> ClusterOption {
    ClusterOption { name, value, doc, handwritten: &[] }
}

/// The options, in the order of the parameters of Python's `Cluster`. Add a new one at the end.
pub(super) const OPTIONS: &[ClusterOption] = &[
    option(
        "brokers",
        Value::Number { parameter: "count", rust: "u16", default: Some(3) },
        "Sets the number of brokers, which get IDs 1, 2, 3, ... The default is 3.",
    ),
    option(
        "controllers",
        Value::Number { parameter: "count", rust: "u16", default: Some(1) },
        "Sets the number of controllers, which get IDs 100, 101, ... The default is 1. Use 3 for a \
         quorum that survives the loss of one.",
    ),
    ClusterOption {
        name: "topic",
        value: Value::Repeated { field: "topics", parameter: "spec" },
        doc: "Creates topics at startup: `orders`, `orders:6` (partitions) or `orders:6:3` (replicas).",
        handwritten: &[Builder::Go, Builder::Java, Builder::Rust],
    },
    option(
        "config",
        Value::Pairs { field: "config", key: "key", separator: '=', value: PairValue::Scalar },
        "Sets Kafka server properties, such as `min.insync.replicas`, on every node.",
    ),
    option(
        "kafka-version",
        Value::Text("release"),
        "Sets the Kafka release to emulate, such as `3.6`, including its APIs, features, defaults and \
         behavior. The default is the latest release.",
    ),
    option(
        "legacy-behavior",
        Value::Repeated { field: "legacy-behavior", parameter: "rule" },
        "Toggles a behavior of older Kafka releases: `NAME`, `NAME=on` or `NAME=off`.",
    ),
    option("racks", Value::Texts("racks"), "Sets the rack of each broker, in order."),
    option(
        "properties",
        Value::Path("file"),
        "Loads a Kafka `server.properties` file. The other options override it.",
    ),
    option(
        "first-broker-id",
        Value::Number { parameter: "id", rust: "i32", default: None },
        "Sets the first broker's ID. The others are numbered consecutively. The default is 1.",
    ),
    ClusterOption {
        name: "port",
        value: Value::Number { parameter: "first", rust: "u16", default: Some(0) },
        doc: "Sets the first broker's port. The other brokers use the following ports. The default is 0, \
         which picks free ports.",
        handwritten: &[Builder::Rust],
    },
    option("host", Value::Text("address"), "Sets the address to listen on. The default is 127.0.0.1."),
    option(
        "advertise",
        Value::Text("host"),
        "Sets the host that brokers advertise to clients, for example for a service in a container. \
         The default is the listen address.",
    ),
    option(
        "user",
        Value::Pairs { field: "users", key: "name", separator: ':', value: PairValue::Text("password") },
        "Adds a user with a password, and makes authentication mandatory. The security protocol is \
         `sasl_plaintext`, unless <secure> sets another. The cluster returns the matching client \
         configuration.",
    ),
    ClusterOption {
        name: "secure",
        value: Value::OneOf("protocol", &["ssl", "sasl_plaintext", "sasl_ssl"]),
        doc: "Sets the security protocol: `ssl`, `sasl_plaintext` or `sasl_ssl`. klamm generates the \
         certificates.",
        handwritten: &[Builder::Rust],
    },
    option(
        "data-dir",
        Value::Path("directory"),
        "Stores the logs in a directory, in Kafka's layout. By default, they are kept in memory.",
    ),
    option("record", Value::Path("file"), "Writes a recording to a file, for `klamm replay`."),
    option("trace-file", Value::Path("file"), "Writes a trace to a file, for `klamm trace`."),
    ClusterOption {
        name: "upstream",
        value: Value::Text("bootstrap-servers"),
        doc: "Runs a fault-injection proxy in front of the existing Kafka cluster with these bootstrap \
         servers. It can be combined only with <port>, <host> and <advertise>.",
        handwritten: &[Builder::Rust],
    },
    option(
        "compose",
        Value::Path("file"),
        "Starts the Kafka services of a Docker Compose file, without Docker: their brokers, settings \
         and topics. They listen on free ports, unless <published-ports> is set.",
    ),
    ClusterOption {
        name: "published-ports",
        value: Value::Switch(""),
        doc: "Listens on the ports that <compose> or <properties> specify, instead of free ports.",
        handwritten: &[Builder::Go, Builder::Java, Builder::Rust],
    },
    option(
        "listener",
        Value::Repeated { field: "listeners", parameter: "spec" },
        "Adds a listener to every broker: `NAME=HOST:PORT`, or `NAME=HOST:PORT@HOST[:PORT]` to \
         advertise another address. Port 0 picks free ports. The cluster returns the addresses of its \
         listeners.",
    ),
    ClusterOption {
        name: "args",
        value: Value::Verbatim,
        doc: "Passes further arguments to `klamm serve`, such as `--max-memory=1G`.",
        handwritten: &[Builder::Go, Builder::Java, Builder::Rust],
    },
    option(
        "schema-registry",
        Value::Switch("=0"),
        "Starts a Schema Registry on a free port. The cluster returns its URL.",
    ),
    option(
        "schemas",
        Value::Path("directory"),
        "Starts a Schema Registry, and registers the `.avsc`, `.proto` and `.json` files in a \
         directory at startup and after each reset.",
    ),
    option(
        "records",
        Value::Pairs { field: "records", key: "topic", separator: '=', value: PairValue::Path },
        "Loads a file's records into a topic at startup and after each reset. The file has plain \
         lines, or the JSON of `klamm consume --json`. `orders:values` or `orders:dump` as the topic \
         states the format.",
    ),
    option(
        "fast",
        Value::Switch(""),
        "Shortens the clients' waits for pending fetches, heartbeats and members that were never \
         closed, which can hide bugs that depend on them. `KLAMM_FAST` overrides this, and \
         explorations ignore it.",
    ),
    option(
        "scenario",
        Value::PathOrId("file"),
        "Takes the brokers, settings and topics from the header of a scenario, which is a file or the \
         id of an included one. The cluster can then play its steps.",
    ),
    option("variant", Value::Text("name"), "Selects a variant of <scenario>. The default is its first."),
    option(
        "combined",
        Value::Switch(""),
        "Makes the first brokers the controllers too, so that a crash ends both roles. Up to five \
         brokers are voters, unless <controllers> sets their number.",
    ),
    option(
        "broker-ids",
        Value::Numbers("ids"),
        "Sets the brokers' IDs, and with them the number of brokers.",
    ),
    option(
        "rename-topic",
        Value::Text("name"),
        "Renames the only topic of <scenario>. If it has several topics, pass `OLD=NEW,OLD=NEW`.",
    ),
    option("rename-group", Value::Text("name"), "Renames the only group of <scenario>."),
    option(
        "accept",
        Value::Repeated { field: "accept", parameter: "name" },
        "Starts the cluster despite a difference from its configuration, such as a plugin or an init \
         script that klamm cannot run. The error of the start has the name to pass.",
    ),
    option(
        "expire-by-timestamp",
        Value::Switch(""),
        "Counts the age of <records> from their timestamps, as Kafka does, so that retention deletes \
         old ones. By default, their age counts from the first start.",
    ),
];
