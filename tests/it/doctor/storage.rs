//! Findings about log directories.

use klamm_remote::doctor::Thresholds;
use klamm_world::fault::{DiskFault, DiskScope};

use super::client::{produce, try_produce};
use super::{diagnose, find, find_with, healthy, kinds, limits, names};

#[test]
fn failed_log_directory_is_reported() {
    let cluster = healthy().log_dirs(["/d0", "/d1"]).start_blocking().unwrap();
    let lost = DiskFault::LostDirectory { scope: DiskScope::Path("d1".to_owned()) };
    let fault = cluster.broker(2).unwrap().disk(lost).unwrap();
    // The broker detects the failure on its next write, and then rejects requests for the
    // partitions it leads there.
    for partition in 0..6 {
        let _ = try_produce(&cluster.bootstrap_servers(), "orders", partition, 1);
    }
    assert!(fault.fired() > 0);
    let failed = find(&cluster, "log-dir-failed");
    assert_eq!(names(&failed), ["/d1 of broker 2"]);
    assert_eq!(failed.subjects[0].detail, "KAFKA_STORAGE_ERROR");
}

#[test]
fn size_skew_is_reported() {
    let cluster = healthy().topic("alone", 1, 1).log_dirs(["/d0", "/d1"]).start_blocking().unwrap();
    produce(&cluster.bootstrap_servers(), "alone", 0, 8_000);
    let limits = Thresholds { size_skew_mib: 0, size_skew_percent: 50, ..limits() };
    let holder = cluster.partition("alone", 0).unwrap().leader.unwrap();
    let uneven = find_with(&cluster, "sizes-uneven", &limits);
    assert_eq!(names(&uneven)[0], format!("broker {holder}"));
    assert_eq!(names(&find_with(&cluster, "log-dirs-differ", &limits)), [format!("broker {holder}")]);
}

#[test]
fn nearly_full_disk_is_reported() {
    let cluster = healthy().log_dirs(["/d0", "/d1"]).start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    let limits = Thresholds::default();
    let full = DiskFault::Full { scope: DiskScope::Path("d1".to_owned()), after_bytes: 1_000_000 };
    let fault = cluster.broker(2).unwrap().disk(full).unwrap().may_not_fire();
    // With 1 MB free, usage stays below the threshold up to 9 MB of data.
    assert_eq!(kinds(&diagnose(&at, &limits)), [""; 0]);
    (0..6).for_each(|partition| produce(&at, "orders", partition, 2_000));
    let finding = find_with(&cluster, "disk-full", &Thresholds { disk_percent: 40, ..limits });
    assert_eq!(names(&finding), ["/d1 of broker 2"]);
    let detail = &finding.subjects[0].detail;
    assert!(detail.contains("% used, ") && detail.ends_with(" KiB free"), "{detail}");
    // Healing is like installing a larger disk.
    fault.heal();
    assert_eq!(kinds(&diagnose(&at, &Thresholds { disk_percent: 0, ..limits })), [""; 0]);
}
