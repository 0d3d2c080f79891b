//! The errors for the nodes and users that a cluster does not have.

use klamm_types::{Error, ErrorKind};

/// Returns the error for an unknown node. `role` is `broker` or `controller`.
pub fn unknown_node(role: &str, id: i32, all: impl Iterator<Item = i32>) -> Error {
    let all = Vec::from_iter(all.map(|id| id.to_string())).join(", ");
    Error::new(ErrorKind::NotFound, format!("{role} {id} does not exist; the {role}s are {all}"))
}

/// Returns the error for an unknown user.
pub fn unknown_user(user: &str) -> Error {
    Error::new(ErrorKind::NotFound, format!("user {user} does not exist; add users with Builder::user"))
}
