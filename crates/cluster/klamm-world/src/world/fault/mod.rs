//! Applies faults to a world: injection, healing, and the effect of each kind.

mod breakpoint;
mod check;
mod cluster;
mod coordinator_move;
mod disk;
mod fail_over;
mod heartbeats;
mod idle;
mod inject;
mod log_work;
mod names;
mod network;
mod node;
mod recipes;
mod request;
mod selection;

pub use self::recipes::Volume;
