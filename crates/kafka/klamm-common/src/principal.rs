//! The authenticated identity of a client.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};

use klamm_wire::StrBytes;

/// The principal of a connection (`KafkaPrincipal`). Comparisons ignore whether a delegation token
/// was used.
#[derive(Debug, Clone)]
pub struct Principal {
    /// The principal type, such as `User`.
    pub kind: StrBytes,
    /// The principal name.
    pub name: StrBytes,
    /// Whether the client authenticated with a delegation token.
    pub by_token: bool,
}

impl Principal {
    /// The principal of unauthenticated connections.
    pub const ANONYMOUS: Self = Self::user(StrBytes::from_static_str("ANONYMOUS"));
    /// The principal type of all authenticated clients.
    pub const USER: &str = "User";

    /// Creates a principal of type `User`.
    pub const fn user(name: StrBytes) -> Self {
        Self { kind: StrBytes::from_static_str(Self::USER), name, by_token: false }
    }

    /// Parses a principal such as `User:alice`. Returns `None` if there is no colon.
    pub fn parse(text: &str) -> Option<Self> {
        let (kind, name) = text.split_once(':')?;
        Some(Self { kind: kind.to_owned().into(), name: name.to_owned().into(), by_token: false })
    }

    const fn identity(&self) -> (&StrBytes, &StrBytes) {
        (&self.kind, &self.name)
    }
}

impl PartialEq for Principal {
    fn eq(&self, other: &Self) -> bool {
        self.identity() == other.identity()
    }
}

impl Eq for Principal {}

impl PartialOrd for Principal {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Principal {
    fn cmp(&self, other: &Self) -> Ordering {
        self.identity().cmp(&other.identity())
    }
}

impl Hash for Principal {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.identity().hash(state);
    }
}

/// Formats the principal as Kafka does: `User:alice`.
impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.kind, self.name)
    }
}
