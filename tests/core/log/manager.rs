//! `LogManager` and its log directory across restarts.

use klamm_log::{Disk, FileDisk, LoadedLog, LogManager, LogManagerSettings, MemoryDisk, MetaProperties};
use klamm_wire::Uuid;

use crate::support::*;

fn boot(disk: &mut dyn Disk) -> (LogManager, Vec<LoadedLog>) {
    LogManager::open(disk, LogManagerSettings::new("data"), NOW, &mut |_| config(&[])).unwrap()
}

fn names(logs: &[LoadedLog]) -> Vec<String> {
    logs.iter().map(|l| format!("{}-{}", l.topic, l.partition)).collect()
}

fn on_both_disks(check: impl Fn(&mut dyn Disk)) {
    check(&mut MemoryDisk::new());
    let dir = tempfile::tempdir().unwrap();
    check(&mut FileDisk::open(dir.path()).unwrap());
}

#[test]
fn reopened_logs_keep_offsets_and_topic_ids() {
    on_both_disks(|disk| {
        let (mut manager, logs) = boot(disk);
        assert!(logs.is_empty() && !manager.had_clean_shutdown());
        let (a, b) = (Uuid::from_u128(1 << 77), Uuid::from_u128(u128::MAX));
        let mut first = manager.create_log(disk, "topic.with-dashes", 12, Some(a), config(&[]), NOW).unwrap();
        let mut second = manager.create_log(disk, "b", 0, Some(b), config(&[]), NOW).unwrap();
        for _ in 0..5 {
            append(&mut first, disk, &["x", "y"]);
        }
        append(&mut second, disk, &["z"]);
        first.update_high_watermark(8);
        first.maybe_increment_log_start_offset(disk, 3).unwrap();
        let high_watermarks = [(("topic.with-dashes".to_owned(), 12), 8)].into();
        manager.checkpoint_high_watermarks(disk, &high_watermarks).unwrap();
        manager.close(disk, &mut [&mut first, &mut second], Some(41), NOW).unwrap();
        disk.crash();

        let (manager, logs) = boot(disk);
        assert!(manager.had_clean_shutdown());
        assert_eq!(manager.previous_broker_epoch(), Some(41));
        assert_eq!(names(&logs), ["b-0", "topic.with-dashes-12"]);
        assert_eq!(logs.iter().map(|l| l.topic_id).collect::<Vec<_>>(), [Some(b), Some(a)]);
        let log = &logs[1].log;
        assert_eq!((log.log_start_offset(), log.high_watermark(), log.log_end_offset()), (3, 8, 10));
        assert_eq!(logs[0].log.high_watermark(), 0);
        disk.crash();

        let (manager, logs) = boot(disk);
        assert!(!manager.had_clean_shutdown(), "the clean shutdown marker is valid for one startup only");
        assert_eq!(manager.previous_broker_epoch(), None);
        assert_eq!(logs[1].log.log_end_offset(), 10);
    });
}

#[test]
fn index_files_are_created_on_first_entry_or_close() {
    const INDEXES: [&str; 2] = ["00000000000000000000.index", "00000000000000000000.timeindex"];
    let has_indexes = |disk: &dyn Disk, dir: &str| {
        INDEXES.map(|name| disk.list(dir).unwrap().iter().any(|entry| entry.name == name))
    };
    on_both_disks(|disk| {
        let (mut manager, _) = boot(disk);
        let config = || config(&[("index.interval.bytes", "50")]);
        let mut small = manager.create_log(disk, "small", 0, None, config(), NOW).unwrap();
        let mut large = manager.create_log(disk, "large", 0, None, config(), NOW).unwrap();
        append(&mut small, disk, &["one"]);
        for n in 0..20 {
            append(&mut large, disk, &[&format!("value {n}")]);
        }
        assert_eq!(has_indexes(disk, "data/small-0"), [false; 2]);
        assert_eq!(has_indexes(disk, "data/large-0"), [true; 2]);
        disk.crash();

        let (_, logs) = boot(disk);
        assert_eq!(logs[0].log.log_end_offset(), 20);
        assert_eq!(values(&logs[1].log, disk), ["one"]);
        assert_eq!(has_indexes(disk, "data/small-0"), [true; 2], "missing indexes are rebuilt on load");
        disk.crash();

        let (mut manager, _) = boot(disk);
        let mut log = manager.create_log(disk, "closed", 0, None, config(), NOW).unwrap();
        append(&mut log, disk, &["one"]);
        manager.close(disk, &mut [&mut log], None, NOW).unwrap();
        assert_eq!(has_indexes(disk, "data/closed-0"), [true; 2]);
    });
}

#[test]
fn power_loss_discards_unflushed_data() {
    on_both_disks(|disk| {
        let (mut manager, _) = boot(disk);
        let mut log = manager.create_log(disk, "t", 0, None, config(&[]), NOW).unwrap();
        append(&mut log, disk, &["kept"]);
        log.flush(disk, NOW).unwrap();
        for job in disk.take_flush_jobs() {
            let outcome = job.run();
            disk.complete_flush(&outcome);
            log.on_flushed(&outcome, NOW);
        }
        assert_eq!(log.recovery_point(), 1);
        manager.checkpoint_logs(disk, &mut std::iter::once(&log)).unwrap();
        append(&mut log, disk, &["lost"]);
        append(&mut log, disk, &["torn"]);
        disk.power_loss(&mut |_, unflushed| unflushed / 4);
        let (_, logs) = boot(disk);
        assert_eq!(values(&logs[0].log, disk), ["kept"]);
        assert_eq!(logs[0].log.recovery_point(), 1);
    });
}

#[test]
fn deleted_log_is_renamed_immediately_and_removed_later() {
    on_both_disks(|disk| {
        let (mut manager, _) = boot(disk);
        let topic = "t".repeat(249);
        let mut log = manager.create_log(disk, &topic, 7, None, config(&[]), NOW).unwrap();
        append(&mut log, disk, &["gone"]);
        manager.delete_log(disk, log, NOW).unwrap();
        let entries = |disk: &dyn Disk| {
            disk.list("data").unwrap().into_iter().filter(|e| e.is_dir).map(|e| e.name).collect::<Vec<_>>()
        };
        let left = entries(disk);
        assert!(left.len() == 1 && left[0].len() <= 255 && left[0].ends_with("-delete"), "{left:?}");
        // The directory name can be reused.
        let log = manager.create_log(disk, &topic, 7, None, config(&[]), NOW).unwrap();
        assert!(log.is_empty());
        assert_eq!(manager.on_time(disk, NOW + 59_999, 60_000).unwrap(), Some(NOW + 60_000));
        assert_eq!(entries(disk).len(), 2);
        assert_eq!(manager.on_time(disk, NOW + 60_000, 60_000).unwrap(), None);
        assert_eq!(entries(disk).len(), 1);
        // Deletions interrupted by a crash complete at the next startup.
        manager.delete_log(disk, log, NOW).unwrap();
        disk.crash();
        assert!(boot(disk).1.is_empty());
        assert!(entries(disk).is_empty());
    });
}

#[test]
fn meta_properties_round_trip() {
    on_both_disks(|disk| {
        let (manager, _) = boot(disk);
        assert_eq!(manager.meta_properties(disk).unwrap(), None);
        let meta =
            MetaProperties { cluster_id: "a-b_c".into(), node_id: 3, directory_id: Uuid::from_u128(99) };
        manager.write_meta_properties(disk, &meta).unwrap();
        assert_eq!(manager.meta_properties(disk).unwrap(), Some(meta));
        disk.write_file("data/meta.properties", b"cluster.id=x\n").unwrap();
        assert!(manager.meta_properties(disk).is_err());
    });
}

#[test]
fn locked_directory_cannot_be_opened() {
    let dir = tempfile::tempdir().unwrap();
    let disk = FileDisk::open(dir.path()).unwrap();
    let error = FileDisk::open(dir.path()).unwrap_err();
    assert!(error.to_string().contains("in use"), "{error}");
    drop(disk);
    FileDisk::open(dir.path()).unwrap();
}

#[test]
fn forked_memory_disk_is_independent() {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, config(&[]));
    append(&mut log, &mut disk, &["both"]);
    let (mut fork, mut forked) = (disk.fork().unwrap(), log.clone());
    append(&mut log, &mut disk, &["one"]);
    append(&mut forked, &mut *fork, &["other"]);
    assert_eq!(values(&log, &disk), ["both", "one"]);
    assert_eq!(values(&forked, &*fork), ["both", "other"]);
}

#[test]
fn log_directories_are_created_in_background() {
    const LOG: &str = "00000000000000000000.log";
    let root = tempfile::tempdir().unwrap();
    let is_created = |n: i32| {
        let dir = root.path().join(format!("data/t-{n}"));
        let files = [LOG, "partition.metadata"].map(|name| dir.join(name).is_file());
        assert_eq!(files[0], files[1], "a directory is created together with its files");
        files[0]
    };
    let mut disk = FileDisk::open(root.path()).unwrap();
    let (mut manager, _) = boot(&mut disk);
    let id = Some(Uuid::from_u128(7));
    let mut create = |disk: &mut FileDisk, n| manager.create_log(disk, "t", n, id, config(&[]), NOW).unwrap();

    let mut logs: Vec<_> = (0..100).map(|n| create(&mut disk, n)).collect();
    assert!(!(0..100).any(is_created));
    append(&mut logs[50], &mut disk, &["an append does not block"]);
    let mut jobs = disk.take_flush_jobs();
    assert_eq!(jobs.iter().map(|job| job.writes.is_some()).collect::<Vec<_>>(), [true, false]);
    disk.complete_flush(&jobs.remove(0).run());
    assert_eq!((0..100).filter(|n| is_created(*n)).collect::<Vec<_>>(), [50]);

    let mut rounds = 0;
    while let Some(job) = jobs.pop() {
        assert!(
            disk.take_flush_jobs().iter().all(|job| job.writes.is_some()),
            "only one job creates directories at a time"
        );
        disk.complete_flush(&job.run());
        rounds += 1;
        jobs = disk.take_flush_jobs();
    }
    assert!(rounds > 1 && (0..100).all(is_created));

    create(&mut disk, 100);
    assert!(!is_created(100));
    drop(disk);
    assert!(is_created(100), "dropping the disk creates the remaining directories");
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the test creates a conflicting file")]
fn failed_directory_creation_fails_later_writes() {
    let root = tempfile::tempdir().unwrap();
    let mut disk = FileDisk::open(root.path()).unwrap();
    let (mut manager, _) = boot(&mut disk);
    run_disk_jobs(&mut disk);
    let mut log = manager.create_log(&mut disk, "t", 0, None, config(&[]), NOW).unwrap();
    std::fs::write(root.path().join("data/t-0"), "in the way").unwrap();
    // Each job reports at most one error, for the directory or for a file in it.
    let failed_paths = |disk: &mut FileDisk| {
        let outcomes: Vec<_> = disk.take_flush_jobs().into_iter().map(|job| job.run()).collect();
        outcomes.iter().for_each(|outcome| disk.complete_flush(outcome));
        let errors = outcomes.into_iter().filter_map(|outcome| outcome.result.err());
        errors.map(|error| error.path).collect::<Vec<_>>()
    };
    assert_eq!(failed_paths(&mut disk), ["data/t-0"]);
    assert!(failed_paths(&mut disk).is_empty(), "the creation is not retried");
    append(&mut log, &mut disk, &["lost"]);
    assert_eq!(failed_paths(&mut disk), ["data/t-0/00000000000000000000.log"]);
}
