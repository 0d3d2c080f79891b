//! Runs one suite against `klamm` and `klamm-process`, so that their APIs do not drift apart.

#[path = "."]
mod in_process {
    use klamm as api;

    fn builder() -> api::Builder {
        api::Cluster::builder()
    }

    mod attribute;
    mod failures;
    mod records;
    mod requests;
    mod services;
    mod shared;
    mod subprocess;
    mod suite;
    mod unfired;
    mod waits;
    mod wildcards;
}

#[path = "."]
mod child_process {
    use klamm_process as api;

    use crate::local_binary::cluster as builder;

    mod attribute;
    mod failures;
    mod records;
    mod requests;
    mod services;
    mod shared;
    mod subprocess;
    mod suite;
    mod unfired;
    mod waits;
    mod wildcards;
}
