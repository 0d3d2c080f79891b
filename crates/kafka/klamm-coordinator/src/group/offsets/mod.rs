//! Committing and fetching group offsets, with or without a transaction.

pub(crate) mod commit;
pub(crate) mod fetch;
pub(crate) mod pending;
pub(crate) mod store;
pub mod txn;
