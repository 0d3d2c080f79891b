//! Decides whether a thread sleeps, from the system call in which it is blocked.
//!
//! Only listed calls count as sleep. Any other may depend on something that runs in real time.

use std::fs::{self, Metadata};
use std::io::{self, IsTerminal as _};
use std::os::fd::{AsFd as _, RawFd};
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _};

use libc::c_long;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::unistd::{Pid, getpid};

use super::calls::Call;
use super::holds::Hold;
use super::sockets::{Direction, Sockets};
use super::tracee::{Memory, SystemCall, descriptor_path};
use super::tree::Thread;
use super::waits::SYS_FUTEX_WAIT;

/// The calls that wait for another thread or process, a signal or a timer.
const SLEEPS: [c_long; 17] = [
    libc::SYS_futex,
    libc::SYS_futex_waitv,
    SYS_FUTEX_WAIT,
    libc::SYS_nanosleep,
    libc::SYS_clock_nanosleep,
    libc::SYS_restart_syscall,
    libc::SYS_pause,
    libc::SYS_rt_sigsuspend,
    libc::SYS_rt_sigtimedwait,
    libc::SYS_wait4,
    libc::SYS_waitid,
    libc::SYS_semop,
    libc::SYS_semtimedop,
    libc::SYS_msgsnd,
    libc::SYS_msgrcv,
    libc::SYS_mq_timedsend,
    libc::SYS_mq_timedreceive,
];
/// The calls that wait for any of several file descriptors.
const POLLS: [c_long; 7] = [
    libc::SYS_poll,
    libc::SYS_ppoll,
    libc::SYS_select,
    libc::SYS_pselect6,
    libc::SYS_epoll_wait,
    libc::SYS_epoll_pwait,
    libc::SYS_epoll_pwait2,
];
/// The calls that wait to receive from their first argument.
const RECEIVES: [c_long; 8] = [
    libc::SYS_read,
    libc::SYS_readv,
    libc::SYS_recvfrom,
    libc::SYS_recvmsg,
    libc::SYS_recvmmsg,
    libc::SYS_accept,
    libc::SYS_accept4,
    libc::SYS_splice,
];
/// The calls that wait to send to their first argument.
const SENDS: [c_long; 7] = [
    libc::SYS_write,
    libc::SYS_writev,
    libc::SYS_sendto,
    libc::SYS_sendmsg,
    libc::SYS_sendmmsg,
    libc::SYS_sendfile,
    libc::SYS_connect,
];

/// The device number of `/dev/tty`.
const CONTROLLING_TERMINAL: u64 = libc::makedev(5, 0);
/// The number of a `poll`'s descriptors among which standard input is looked for.
const MAX_POLLED: usize = 64;

/// The reason why time is not skipped now.
#[derive(Debug)]
pub(super) enum Busy {
    /// A thread or the kernel has work to do.
    Running,
    Held(Hold),
}

impl From<Hold> for Busy {
    fn from(hold: Hold) -> Self {
        Self::Held(hold)
    }
}

/// The pipes, sockets and terminals that the tree has inherited, whose other end is outside.
#[derive(Debug)]
pub(super) struct InheritedFiles {
    files: Vec<FileId>,
    has_standard_input: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct FileId {
    device: u64,
    inode: u64,
}

impl FileId {
    fn of(metadata: &Metadata) -> Self {
        Self { device: metadata.dev(), inode: metadata.ino() }
    }
}

impl InheritedFiles {
    /// Lists them among the supervisor's own descriptors, before it opens any.
    pub(super) fn find() -> io::Result<Self> {
        let mut inherited = Self { files: Vec::new(), has_standard_input: false };
        for entry in fs::read_dir(format!("/proc/{}/fd", getpid()))? {
            let entry = entry?;
            let Ok(metadata) = fs::metadata(entry.path()) else { continue };
            let is_standard_input = entry.file_name() == "0";
            let is_terminal = is_standard_input && io::stdin().is_terminal();
            if metadata.file_type().is_fifo() || metadata.file_type().is_socket() || is_terminal {
                inherited.files.push(FileId::of(&metadata));
                inherited.has_standard_input |= is_standard_input;
            }
        }
        Ok(inherited)
    }

    fn contains(&self, file: &Metadata) -> bool {
        self.files.contains(&FileId::of(file)) || file.rdev() == CONTROLLING_TERMINAL
    }

    fn has_descriptor(&self, thread: Pid, descriptor: RawFd) -> bool {
        fs::metadata(descriptor_path(thread, descriptor)).is_ok_and(|file| self.contains(&file))
    }

    /// Returns whether a thread has any of these files open for reading.
    fn is_readable_by(&self, thread: Pid) -> bool {
        let Ok(descriptors) = fs::read_dir(format!("/proc/{thread}/fd")) else { return true };
        descriptors.flatten().any(|entry| {
            // The mode of the link is that in which the file was opened.
            let is_readable = entry.metadata().is_ok_and(|link| link.mode() & libc::S_IRUSR != 0);
            is_readable && fs::metadata(entry.path()).is_ok_and(|file| self.contains(&file))
        })
    }

    /// Returns whether a call of [`POLLS`] waits for the tree's standard input.
    fn is_polled_by(&self, thread: Pid, state: &mut Thread, call: &SystemCall) -> bool {
        // Reading an epoll instance takes time for each of its files, and a server has hundreds.
        self.has_standard_input
            && *state.has_inherited_input.get_or_insert_with(|| self.is_readable_by(thread))
            && self.is_among_polled_files(thread, call)
    }

    /// Checks that a thread without the tree's standard input has not received it since, as
    /// through a Unix socket.
    pub(super) fn check_late_input(&self, id: Pid, thread: &mut Thread) -> Result<(), Busy> {
        if thread.has_inherited_input == Some(false)
            && let Ok(Blocked::In(call)) = blocking_call(thread)
            && POLLS.contains(&call.number)
            && self.is_among_polled_files(id, &call)
        {
            thread.has_inherited_input = Some(true);
            return Err(Busy::Running);
        }
        Ok(())
    }

    fn is_among_polled_files(&self, thread: Pid, call: &SystemCall) -> bool {
        let ([first, second, ..], memory) = (call.arguments, Memory(thread));
        let includes_descriptor_0 = match call.number {
            libc::SYS_poll | libc::SYS_ppoll => {
                // Each entry has a descriptor of four bytes, and then its events.
                let mut entries = vec![[0; 8]; (second as u32 as usize).min(MAX_POLLED)];
                memory.read(first, entries.as_flattened_mut()).is_ok()
                    && entries.iter().any(|entry| entry[..4] == [0; 4])
            }
            libc::SYS_select | libc::SYS_pselect6 => {
                call.int(0) > 0 && memory.read_words(second).is_ok_and(|[readable]| readable & 1 != 0)
            }
            _ => return self.is_registered_with(thread, call.int(0)),
        };
        includes_descriptor_0 && self.has_descriptor(thread, 0)
    }

    /// Returns whether an epoll instance waits for one of these files to be readable.
    fn is_registered_with(&self, thread: Pid, epoll: RawFd) -> bool {
        let info = fs::read_to_string(format!("/proc/{thread}/fdinfo/{epoll}")).unwrap_or_default();
        for line in info.lines() {
            let words = Vec::from_iter(line.split_whitespace());
            let ["tfd:", descriptor, "events:", events, .., inode, _] = words[..] else { continue };
            let hexadecimal =
                |text: &str| u64::from_str_radix(text.trim_start_matches("ino:"), 16).unwrap_or(0);
            let is_input = hexadecimal(events) & libc::EPOLLIN as u64 != 0;
            let has_same_inode = self.files.iter().any(|file| file.inode == hexadecimal(inode));
            if is_input
                && has_same_inode
                && descriptor.parse().is_ok_and(|number| self.has_descriptor(thread, number))
            {
                return true;
            }
        }
        false
    }
}

/// Checks that the reader of the tree's output has kept up, so that no thread can be waiting for
/// it.
pub(super) fn check_output() -> Result<(), Hold> {
    let (output, errors) = (io::stdout(), io::stderr());
    let mut streams = [output.as_fd(), errors.as_fd()].map(|stream| PollFd::new(stream, PollFlags::POLLOUT));
    match poll(&mut streams, PollTimeout::ZERO) {
        Ok(0 | 1) => Err(Hold::of_tree("the reader of standard output or standard error has not kept up")),
        _ => Ok(()),
    }
}

/// Checks that a thread sleeps, and that only the tree or its timers can wake it.
pub(super) fn check_thread(
    id: Pid,
    thread: &mut Thread,
    inherited: &InheritedFiles,
    sockets: &Sockets,
) -> Result<(), Busy> {
    if thread.is_suspended {
        return Ok(());
    }
    let process = thread.process;
    let held = |predicate: &str| Err(Busy::Held(Hold::of(process, predicate)));
    let call = match blocking_call(thread) {
        Ok(Blocked::In(call)) => call,
        Ok(Blocked::AsZombie) => return Ok(()),
        Ok(Blocked::Not) => return Err(Busy::Running),
        // It has exited.
        Err(error) if matches!(error.raw_os_error(), Some(libc::ESRCH | libc::ENOENT)) => {
            return Err(Busy::Running);
        }
        Err(error) => return held(&format!("cannot be inspected: {error}")),
    };
    let awaits_input = || held("is waiting for input from outside");
    if SLEEPS.contains(&call.number) {
        return Ok(());
    }
    if POLLS.contains(&call.number) {
        return if inherited.is_polled_by(id, thread, &call) { awaits_input() } else { Ok(()) };
    }
    let direction = match call.number {
        number if RECEIVES.contains(&number) => Direction::Receive,
        number if SENDS.contains(&number) => Direction::Send,
        libc::SYS_flock | libc::SYS_fcntl => return held("is waiting for a file lock"),
        number => return held(&format!("is blocked in system call {number}")),
    };
    let Ok(file) = fs::metadata(descriptor_path(id, call.int(0))) else { return Ok(()) };
    if inherited.contains(&file) {
        return if direction == Direction::Receive {
            awaits_input()
        } else {
            held("is writing to a reader outside")
        };
    }
    if file.file_type().is_socket() && sockets.has_timeout(file.ino(), direction) {
        return held("is blocked on a socket with SO_RCVTIMEO or SO_SNDTIMEO");
    }
    Ok(())
}

enum Blocked {
    /// The thread can run, or waits for a disk.
    Not,
    /// A process's first thread stays a zombie if it exits before the others.
    AsZombie,
    In(SystemCall),
}

fn blocking_call(thread: &mut Thread) -> io::Result<Blocked> {
    let mut buffer = [0; 256];
    // The state follows the program's name, which can contain any character. Only this file shows
    // a thread as running from the moment at which it is woken.
    let stat = thread.stat_file.read(&mut buffer[..64])?;
    match stat.iter().rposition(|byte| *byte == b')').and_then(|name_end| stat.get(name_end + 2)) {
        Some(b'S') => {}
        Some(b'Z') => return Ok(Blocked::AsZombie),
        _ => return Ok(Blocked::Not),
    }
    if let Some(Call::Wait(wait)) = &thread.call {
        return Ok(Blocked::In(wait.call));
    }
    let text = str::from_utf8(thread.syscall_file.read(&mut buffer)?).unwrap_or_default();
    let mut words = text.split_ascii_whitespace();
    // The file has "running" or a negative number for a thread that is in no call.
    let Some(Ok(number @ 0..)) = words.next().map(str::parse::<c_long>) else { return Ok(Blocked::Not) };
    let mut arguments = [0; 6];
    for (argument, word) in arguments.iter_mut().zip(words) {
        *argument = u64::from_str_radix(word.trim_start_matches("0x"), 16).unwrap_or(0);
    }
    Ok(Blocked::In(SystemCall { number, arguments }))
}
