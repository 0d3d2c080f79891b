//! The processes that Linux lists in `/proc`.

use std::fs;
use std::ops::Range;
use std::time::Duration;

/// The positions of the fields of `/proc/PID/stat`, after the program's name.
const STATE: usize = 0;
const PARENT: usize = 1;
const GROUP: usize = 2;
const CPU_TIMES: Range<usize> = 11..15;
const THREADS: usize = 17;
const START_TIME: usize = 19;
/// The unit of the CPU times.
const TICK: Duration = Duration::from_millis(10);

#[derive(Clone, Copy)]
pub(super) struct Process {
    pub(super) id: u32,
    pub(super) group: u32,
    parent: u32,
    /// The time of its start in ticks, which distinguishes it from a later process with its id.
    start_time: u64,
    /// The CPU time of the process, and of the children that it has reaped.
    pub(super) cpu_time: Duration,
    /// Whether all of its threads have exited.
    pub(super) is_zombie: bool,
}

impl Process {
    /// Returns `None` if the process has been reaped.
    pub(super) fn read(id: u32) -> Option<Self> {
        let stat = fs::read(format!("/proc/{id}/stat")).ok()?;
        // The program's name can contain any character.
        let stat = String::from_utf8_lossy(&stat);
        let fields = Vec::from_iter(stat.rsplit(')').next()?.split_whitespace());
        let start_time = fields.get(START_TIME)?.parse().ok()?;
        let ticks: u32 = fields[CPU_TIMES].iter().filter_map(|field| field.parse::<u32>().ok()).sum();
        Some(Self {
            id,
            group: fields[GROUP].parse().ok()?,
            parent: fields[PARENT].parse().ok()?,
            start_time,
            cpu_time: TICK * ticks,
            is_zombie: fields[STATE] == "Z" && fields[THREADS] == "1",
        })
    }

    pub(super) const fn is(&self, other: &Self) -> bool {
        self.id == other.id && self.start_time == other.start_time
    }

    pub(super) const fn is_child_of(&self, other: &Self) -> bool {
        self.parent == other.id && self.start_time >= other.start_time
    }
}

/// Returns the ids of all processes. There are none if `/proc` belongs to another PID namespace,
/// whose ids mean other processes here.
pub(super) fn ids() -> Vec<u32> {
    let own_id = std::process::id().to_string();
    if !fs::read_link("/proc/self").is_ok_and(|link| link.as_os_str() == own_id.as_str()) {
        return Vec::new();
    }
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect()
}

/// Returns the processes of a group, or `None` if `/proc` shows none.
pub(super) fn members(group: u32) -> Option<Vec<Process>> {
    let all = ids().into_iter().filter_map(Process::read);
    let members = Vec::from_iter(all.filter(|process| process.group == group));
    (!members.is_empty()).then_some(members)
}
