//! The grammar table: for each keyword, its arguments, properties, allowed scope, description and
//! an example.
//!
//! The parser, the suggestions for misspelled keywords and the reference in
//! `docs/reference/scenario-steps.md` are all driven by this table.

mod expectations;
mod faults;
mod json;
mod load;
mod members;
pub mod recipes;
mod schema_registry;
mod setup;
mod share;
mod steps;
mod users;

pub use json::keywords_json;

/// The definition of a keyword.
#[derive(Debug)]
pub struct Keyword {
    /// The keyword as it is written.
    pub name: &'static str,
    /// The scope in which it may appear.
    pub scope: Scope,
    /// The arguments, in order.
    pub args: &'static [Arg],
    /// The properties.
    pub props: &'static [Prop],
    /// Whether it also accepts Kafka configuration keys, which are properties with a dot in their
    /// name.
    pub configs: bool,
    /// The scope of its block, if it can have one.
    pub block: Option<Scope>,
    /// The description, used in the reference and in API docs.
    pub doc: &'static str,
    /// An example line or block.
    pub example: &'static str,
}

impl Keyword {
    /// Looks up a property.
    pub fn prop(&self, name: &str) -> Option<&'static Prop> {
        self.props.iter().find(|prop| prop.name == name)
    }

    /// Returns `true` if the keyword can be sent to a running cluster. This excludes those that
    /// define the cluster or select among runs.
    pub fn is_live(&self) -> bool {
        match self.scope {
            Scope::Head => self.declares_client(),
            _ => !matches!(self.name, "for-versions" | "when"),
        }
    }

    /// Returns `true` if the keyword describes the scenario or its cluster, and not a client or a
    /// step.
    pub fn describes_cluster(&self) -> bool {
        self.scope == Scope::Head && !self.declares_client()
    }

    /// Returns the position of the argument that names a producer, a consumer or a group's member.
    pub fn client_position(&self) -> Option<usize> {
        if self.declares_client() {
            return Some(0);
        }
        self.args.iter().position(|arg| matches!(arg.name, "producer" | "consumer" | "member"))
    }

    fn declares_client(&self) -> bool {
        self.scope == Scope::Head && matches!(self.name, "producer" | "consumer" | "share-consumer")
    }
}

/// The definition of an argument.
#[derive(Debug)]
pub struct Arg {
    /// The name shown in documentation and error messages.
    pub name: &'static str,
    /// The type of the value.
    pub kind: Kind,
    /// The number of occurrences.
    pub count: Count,
}

/// The number of times that an argument may occur.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Count {
    /// Exactly once.
    One,
    /// At most once.
    Optional,
    /// One or more times.
    Some,
    /// Zero or more times.
    Any,
}

/// The definition of a property.
#[derive(Debug)]
pub struct Prop {
    /// The property name.
    pub name: &'static str,
    /// The type of the value.
    pub kind: Kind,
    /// The description.
    pub doc: &'static str,
}

/// The scope in which a keyword may appear.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// In the header, before the first step.
    Head,
    /// Among the steps.
    Step,
    /// In a `cluster` block.
    Cluster,
    /// In a `topic` block.
    Topic,
    /// In a `power-loss` block.
    PowerLoss,
    /// In a block of expectations.
    Expect,
}

/// The type of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A string.
    Text,
    /// The name of a client, topic or group.
    Name,
    /// A non-negative integer.
    Count,
    /// An integer.
    Int,
    /// A number between 0 and 1.
    Share,
    /// A duration with a unit.
    Time,
    /// An offset lookup: `earliest`, `latest`, `max-timestamp` or a duration.
    Moment,
    /// `#true` or `#false`.
    Flag,
    /// A node id.
    Node,
    /// Node ids: `2`, `"1,2,3"`, or `none`.
    Nodes,
    /// A node id, or `none`.
    NodeOrNone,
    /// A node id, `clients` or `anyone`.
    Peer,
    /// A partition, such as `t-0`.
    Partition,
    /// 0, 1 or `all`.
    Acks,
    /// A Kafka error name, such as `NOT_LEADER_OR_FOLLOWER`.
    Error,
    /// A Kafka version, such as `"3.6"`, or a version condition, such as `">=3.7"`.
    Version,
    /// Any string, number or boolean.
    Any,
}

impl Kind {
    /// Describes the type for documentation and error messages.
    pub const fn describe(self) -> &'static str {
        match self {
            Self::Text => "a string",
            Self::Name => "a name",
            Self::Count => "a non-negative integer",
            Self::Int => "an integer",
            Self::Share => "a number from 0 to 1",
            Self::Time => "a duration, such as 30s or 250ms",
            Self::Moment => "earliest, latest, max-timestamp, or an age, such as 30s",
            Self::Flag => "#true or #false",
            Self::Node => "a node id",
            Self::Nodes => "node ids, such as \"1,2,3\", or none",
            Self::NodeOrNone => "a node id, or none",
            Self::Peer => "a node id, clients or anyone",
            Self::Partition => "a partition, such as t-0",
            Self::Acks => "0, 1 or all",
            Self::Error => "a Kafka error name, such as NOT_LEADER_OR_FOLLOWER",
            Self::Version => "a Kafka version in quotes, such as \"3.6\"",
            Self::Any => "a string, a number, #true or #false",
        }
    }
}

/// Returns all keywords, in the order of the reference.
pub fn keywords() -> impl Iterator<Item = &'static Keyword> {
    setup::KEYWORDS
        .iter()
        .chain(users::KEYWORDS)
        .chain(steps::KEYWORDS)
        .chain(load::KEYWORDS)
        .chain(members::KEYWORDS)
        .chain(share::KEYWORDS)
        .chain(recipes::KEYWORDS)
        .chain(faults::KEYWORDS)
        .chain(schema_registry::KEYWORDS)
        .chain(expectations::KEYWORDS)
}

/// Looks up a keyword that is allowed in a scope.
pub fn keyword(scope: Scope, name: &str) -> Option<&'static Keyword> {
    keywords().find(|keyword| keyword.name == name && is_allowed_in(keyword.scope, scope))
}

/// Returns `true` if a keyword of the first scope may appear in the second. The top level of a file
/// contains both header lines and steps.
pub(crate) fn is_allowed_in(scope: Scope, at: Scope) -> bool {
    scope == at || (scope == Scope::Head && at == Scope::Step)
}

const fn arg(name: &'static str, kind: Kind) -> Arg {
    Arg { name, kind, count: Count::One }
}

const fn optional(name: &'static str, kind: Kind) -> Arg {
    Arg { name, kind, count: Count::Optional }
}

const fn some(name: &'static str, kind: Kind) -> Arg {
    Arg { name, kind, count: Count::Some }
}

const fn any(name: &'static str, kind: Kind) -> Arg {
    Arg { name, kind, count: Count::Any }
}

const fn prop(name: &'static str, kind: Kind, doc: &'static str) -> Prop {
    Prop { name, kind, doc }
}

/// The defaults for a keyword's definition.
const DEFAULTS: Keyword = Keyword {
    name: "",
    scope: Scope::Step,
    args: &[],
    props: &[],
    configs: false,
    block: None,
    doc: "",
    example: "",
};
