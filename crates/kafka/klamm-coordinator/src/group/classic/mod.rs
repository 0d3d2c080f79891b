//! Groups that use the classic protocol, in which one member is the leader and assigns the
//! partitions.

pub(crate) mod assignment;
pub(crate) mod group;
pub(crate) mod join;
pub(crate) mod leave;
pub(crate) mod member;
mod rebalance;
mod sessions;
pub(crate) mod state;
pub(crate) mod sync;
pub(crate) mod trace;
