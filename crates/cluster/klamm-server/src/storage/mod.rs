//! The data directory and write-behind file I/O.

pub(crate) mod data_dir;
pub(crate) mod data_dir_compatibility;
pub(crate) mod disk_errors;
pub(crate) mod initial_disks;
pub(crate) mod load_times;
pub(crate) mod write_barrier;
