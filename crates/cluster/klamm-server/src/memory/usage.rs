//! Reads the process's memory usage, and the memory that remains for it, from Linux's `/proc` and
//! cgroup files.

use std::fs;
use std::path::Path;

/// The mount point and file names of one cgroup version's memory controller.
struct CgroupLayout {
    /// The controller's name in `/proc/self/cgroup`.
    controller: &'static str,
    mount: &'static str,
    limit: &'static str,
    usage: &'static str,
    /// The keys in `memory.stat` of the page cache, which the kernel reclaims when it needs to.
    cache: [&'static str; 2],
}

const CGROUPS: [CgroupLayout; 2] = [
    CgroupLayout {
        controller: "",
        mount: "sys/fs/cgroup",
        limit: "memory.max",
        usage: "memory.current",
        cache: ["active_file", "inactive_file"],
    },
    CgroupLayout {
        controller: "memory",
        mount: "sys/fs/cgroup/memory",
        limit: "memory.limit_in_bytes",
        usage: "memory.usage_in_bytes",
        cache: ["total_active_file", "total_inactive_file"],
    },
];

/// Returns the bytes of this process that are resident or swapped out. `root` is the root of the
/// file system.
pub(super) fn used(root: &Path) -> Option<u64> {
    let status = fs::read_to_string(root.join("proc/self/status")).ok()?;
    Some((field(&status, "VmRSS:")? + field(&status, "VmSwap:").unwrap_or(0)) << 10)
}

/// Returns the bytes that this process can still allocate before the machine or one of its cgroups
/// runs out.
pub(super) fn available(root: &Path) -> Option<u64> {
    let read = |path| fs::read_to_string(root.join(path)).unwrap_or_default();
    let machine = field(&read("proc/meminfo"), "MemAvailable:").map(|kibibytes| kibibytes << 10);
    let memberships = read("proc/self/cgroup");
    CGROUPS.iter().filter_map(|layout| layout.available(root, &memberships)).chain(machine).min()
}

impl CgroupLayout {
    /// Returns the least memory that remains in the process's cgroup and its ancestors. In a
    /// container, only the root of the mount may exist.
    fn available(&self, root: &Path, memberships: &str) -> Option<u64> {
        let own = memberships.lines().find_map(|line| {
            let (controllers, path) = line.split_once(':')?.1.split_once(":/")?;
            controllers.split(',').any(|name| name == self.controller).then_some(path)
        })?;
        let mount = root.join(self.mount);
        Path::new(own).ancestors().filter_map(|cgroup| self.available_in(&mount.join(cgroup))).min()
    }

    /// Returns `None` if the cgroup has no limit.
    fn available_in(&self, cgroup: &Path) -> Option<u64> {
        let number = |name| fs::read_to_string(cgroup.join(name)).ok()?.trim().parse::<u64>().ok();
        let (limit, usage) = (number(self.limit)?, number(self.usage)?);
        let stat = fs::read_to_string(cgroup.join("memory.stat")).unwrap_or_default();
        let cache: u64 = self.cache.iter().filter_map(|key| field(&stat, key)).sum();
        Some(limit.saturating_sub(usage.saturating_sub(cache)))
    }
}

/// Returns the number that follows `key` at the start of a line.
fn field(text: &str, key: &str) -> Option<u64> {
    let mut lines = text.lines().map(str::split_whitespace);
    lines.find_map(|mut words| if words.next()? == key { words.next()?.parse().ok() } else { None })
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Writes files under `root`.
    pub(in crate::memory) fn write(root: &Path, files: &[(&str, &str)]) {
        for (path, contents) in files {
            let path = root.join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, contents).unwrap();
        }
    }

    #[test]
    fn available_memory_is_the_least_of_the_machine_and_all_cgroups() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path();
        assert_eq!((used(root), available(root)), (None, None));
        write(root, &[("proc/meminfo", "MemTotal:  99 kB\nMemAvailable:   50 kB\n")]);
        assert_eq!(available(root), Some(51_200));
        let version_2 = [
            ("proc/self/cgroup", "4:memory:/docker/abc\n0::/pod/app\n"),
            ("sys/fs/cgroup/pod/app/memory.max", "max\n"),
            ("sys/fs/cgroup/pod/app/memory.current", "100\n"),
            ("sys/fs/cgroup/pod/memory.max", "9000\n"),
            ("sys/fs/cgroup/pod/memory.current", "5000\n"),
            ("sys/fs/cgroup/pod/memory.stat", "anon 4700\ninactive_file 200\nactive_file 100\n"),
        ];
        write(root, &version_2);
        assert_eq!(available(root), Some(4300));
        let version_1 = [
            ("sys/fs/cgroup/memory/memory.limit_in_bytes", "3000\n"),
            ("sys/fs/cgroup/memory/memory.usage_in_bytes", "1000\n"),
        ];
        write(root, &version_1);
        assert_eq!(available(root), Some(2000));
    }
}
