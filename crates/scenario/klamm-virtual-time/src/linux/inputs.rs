//! Finds the threads that wait for input from outside: on a file that the tree has inherited, or on
//! a UDP socket.

use std::fs::{self, File, Metadata};
use std::io::{self, Read as _};
use std::os::fd::RawFd;
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _};

use libc::c_long;
use nix::unistd::{Pid, getpid};

use super::notes::Hold;
use super::sockets::Sockets;
use super::system;
use super::tracee::{Memory, SystemCall, descriptor_path, field};

/// The device number of `/dev/tty`.
const CONTROLLING_TERMINAL: u64 = libc::makedev(5, 0);
/// The kernel's default limit on a process's descriptors (`fs.nr_open`).
const MAX_DESCRIPTORS: usize = 1 << 20;
/// The kernel's limit on epoll instances within each other (`EP_MAX_NESTS`), and the outermost.
const MAX_EPOLL_DEPTH: usize = 5;

/// The pipes, sockets and terminals that the tree has inherited, whose other end is outside.
#[derive(Debug, Default)]
pub(super) struct InheritedFiles {
    all: Vec<FileId>,
    /// The files that are open for reading, apart from standard output and standard error.
    inputs: Vec<FileId>,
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
    /// Lists them among the supervisor's own descriptors, while it is still in the tree's session.
    pub(super) fn find() -> io::Result<Self> {
        let (mut inherited, own) = (Self::default(), getpid());
        for descriptor in descriptors(own)? {
            let Ok(file) = fs::metadata(descriptor_path(own, descriptor)) else { continue };
            let info = descriptor_info(own, descriptor);
            let flags =
                field(&info, "flags").and_then(|flags| i32::from_str_radix(flags, 8).ok()).unwrap_or(0);
            let is_output = matches!(descriptor, 1 | 2);
            let is_terminal = !is_output && system::is_terminal(descriptor);
            let has_other_end = file.file_type().is_fifo() || file.file_type().is_socket() || is_terminal;
            if has_other_end && flags & libc::O_CLOEXEC == 0 {
                inherited.all.push(FileId::of(&file));
                if flags & libc::O_ACCMODE != libc::O_WRONLY && !is_output {
                    inherited.inputs.push(FileId::of(&file));
                }
            }
        }
        if let Ok(terminal) = File::open("/dev/tty") {
            inherited.inputs.push(FileId::of(&terminal.metadata()?));
        }
        Ok(inherited)
    }

    pub(super) fn contains(&self, file: &Metadata) -> bool {
        self.all.contains(&FileId::of(file)) || file.rdev() == CONTROLLING_TERMINAL
    }
}

/// A kind of file on which input from outside can arrive.
#[derive(Debug, Clone, Copy)]
pub(super) enum Input {
    Inherited,
    Udp,
}

impl Input {
    /// Returns the hold of a process that waits for this input.
    pub(super) fn hold(self, process: Pid) -> Hold {
        match self {
            Self::Inherited => Hold::of(process, "is waiting for input from outside")
                .with_remedy("if it needs none, redirect the input from /dev/null"),
            Self::Udp => Hold::of(process, "is waiting on a UDP socket")
                .with_remedy("if it expects no datagram from outside, pass --ignore-udp"),
        }
    }
}

/// The files on which input from outside can arrive.
#[derive(Clone, Copy)]
pub(super) struct Inputs<'a> {
    pub(super) inherited: &'a InheritedFiles,
    pub(super) sockets: &'a Sockets,
}

impl Inputs<'_> {
    pub(super) fn is_empty(self) -> bool {
        self.inherited.inputs.is_empty() && self.sockets.outside_udp().is_empty()
    }

    pub(super) fn find(self, file: &Metadata) -> Option<Input> {
        if self.inherited.inputs.contains(&FileId::of(file)) {
            return Some(Input::Inherited);
        }
        (file.file_type().is_socket() && self.sockets.outside_udp().contains(&file.ino()))
            .then_some(Input::Udp)
    }

    /// Returns whether a thread has any of these files open for reading.
    pub(super) fn are_readable_by(self, thread: Pid) -> bool {
        let Ok(descriptors) = descriptors(thread) else { return true };
        descriptors.into_iter().map(|descriptor| descriptor_path(thread, descriptor)).any(|path| {
            // The mode of the link is that in which the file was opened.
            fs::metadata(&path).is_ok_and(|file| self.find(&file).is_some())
                && fs::symlink_metadata(&path).is_ok_and(|link| link.mode() & libc::S_IRUSR != 0)
        })
    }

    /// Returns an input for which a call of the `poll`, `select` or `epoll_wait` family waits.
    pub(super) fn find_polled(self, thread: Pid, call: &SystemCall) -> Option<Input> {
        let mut polled = polled_descriptors(thread, call);
        for _ in 0..=MAX_EPOLL_DEPTH {
            for descriptor in std::mem::take(&mut polled) {
                let path = descriptor_path(thread, descriptor);
                let Ok(link) = fs::read_link(&path) else { continue };
                let link = link.as_os_str().as_encoded_bytes();
                if link == b"anon_inode:[eventpoll]" {
                    self.add_registered(&descriptor_info(thread, descriptor), &mut polled);
                } else if !link.starts_with(b"anon_inode:")
                    && let Some(input) = fs::metadata(&path).ok().and_then(|file| self.find(&file))
                {
                    return Some(input);
                }
            }
        }
        None
    }

    /// Adds the descriptors of an epoll instance that may be inputs or further instances. All
    /// instances have the same inode.
    fn add_registered(self, info: &str, polled: &mut Vec<RawFd>) {
        // Kernels before 5.14 omit this field.
        let epoll_inode = field(info, "ino").and_then(|inode| inode.parse::<u64>().ok());
        let hexadecimal = |text: &str| u64::from_str_radix(text, 16).unwrap_or(0);
        for line in info.lines() {
            let Some(line) = line.strip_prefix("tfd:") else { continue };
            let inode = line.rsplit(' ').find_map(|word| word.strip_prefix("ino:")).map_or(0, hexadecimal);
            let is_candidate = epoll_inode.is_none_or(|epoll| epoll == inode)
                || self.inherited.inputs.iter().any(|file| file.inode == inode)
                || self.sockets.outside_udp().contains(&inode);
            if is_candidate
                && let [descriptor, "events:", events] =
                    Vec::from_iter(line.split_ascii_whitespace().take(3))[..]
                && hexadecimal(events) & (libc::EPOLLIN | libc::EPOLLRDNORM) as u64 != 0
            {
                polled.extend(descriptor.parse::<RawFd>());
            }
        }
    }
}

pub(super) const fn is_epoll(call: c_long) -> bool {
    matches!(call, libc::SYS_epoll_wait | libc::SYS_epoll_pwait | libc::SYS_epoll_pwait2)
}

/// Returns the descriptors that end a call when they become readable.
fn polled_descriptors(thread: Pid, call: &SystemCall) -> Vec<RawFd> {
    let count = |argument| (call.int(argument).cast_unsigned() as usize).min(MAX_DESCRIPTORS);
    let mut polled = Vec::new();
    if is_epoll(call.number) {
        polled.push(call.int(0));
    } else if matches!(call.number, libc::SYS_select | libc::SYS_pselect6) {
        let mut set = vec![0; count(0).div_ceil(8)];
        if Memory::of(thread).read(call.arguments[1], &mut set).is_ok() {
            let bits = (0..count(0)).filter(|bit| set[bit / 8] >> (bit % 8) & 1 != 0);
            polled.extend(bits.map(|bit| bit as RawFd));
        }
    } else {
        // Each `pollfd` has a descriptor of four bytes, and then its events.
        let mut entries = vec![[0; 8]; count(1)];
        if Memory::of(thread).read(call.arguments[0], entries.as_flattened_mut()).is_ok() {
            for entry in entries.into_iter().map(u64::from_le_bytes) {
                if (entry >> 32) as i16 & (libc::POLLIN | libc::POLLRDNORM) != 0 {
                    polled.push(entry as RawFd);
                }
            }
        }
    }
    polled
}

fn descriptors(thread: Pid) -> io::Result<Vec<RawFd>> {
    let entries = fs::read_dir(format!("/proc/{thread}/fd"))?.flatten();
    Ok(entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect())
}

fn descriptor_info(thread: Pid, descriptor: RawFd) -> String {
    // `fs::read_to_string` would query the size, which is zero, and then read in small steps.
    let mut info = String::with_capacity(4096);
    if let Ok(file) = File::open(format!("/proc/{thread}/fdinfo/{descriptor}")) {
        let _ = file.take(u64::MAX).read_to_string(&mut info);
    }
    info
}
