//! Access to a traced thread's memory, and to the system call in which it has stopped.

use std::fs::File;
use std::io::{self, IoSlice, IoSliceMut};
use std::os::fd::RawFd;
use std::os::unix::fs::FileExt as _;
use std::rc::Rc;
use std::time::Duration;

use libc::{c_int, c_long, user_regs_struct};
use nix::errno::Errno;
use nix::sys::ptrace;
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
use nix::unistd::Pid;

/// The unit of the second field of a time structure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unit {
    /// A `timespec`.
    Nanoseconds,
    /// A `timeval`.
    Microseconds,
}

impl Unit {
    const fn nanoseconds(self) -> u64 {
        match self {
            Self::Nanoseconds => 1,
            Self::Microseconds => 1_000,
        }
    }

    /// Returns the duration of a structure's fields, or `None` if the kernel would reject them.
    pub(super) fn decode(self, [seconds, fraction]: [u64; 2]) -> Option<Duration> {
        let nanoseconds = fraction.checked_mul(self.nanoseconds())?;
        let is_valid = seconds.cast_signed() >= 0 && nanoseconds < 1_000_000_000;
        is_valid.then(|| Duration::from_secs(seconds) + Duration::from_nanos(nanoseconds))
    }

    pub(super) fn encode(self, duration: Duration) -> [u64; 2] {
        [duration.as_secs(), u64::from(duration.subsec_nanos()) / self.nanoseconds()]
    }
}

/// The memory of a thread's process.
#[derive(Debug, Clone, Copy)]
pub(super) struct Memory<'a> {
    thread: Pid,
    /// The result of [`open_memory`], which still works after the process has changed its user.
    file: Option<&'a File>,
}

impl Memory<'_> {
    pub(super) const fn of(thread: Pid) -> Self {
        Self { thread, file: None }
    }

    pub(super) fn read(self, address: u64, bytes: &mut [u8]) -> io::Result<()> {
        let remote = RemoteIoVec { base: address as usize, len: bytes.len() };
        let read = match process_vm_readv(self.thread, &mut [IoSliceMut::new(bytes)], &[remote]) {
            Err(Errno::EPERM) if let Some(file) = self.file => file.read_at(bytes, address).unwrap_or(0),
            result => result?,
        };
        if read == remote.len { Ok(()) } else { Err(io::Error::from_raw_os_error(libc::EFAULT)) }
    }

    pub(super) fn read_words<const N: usize>(self, address: u64) -> io::Result<[u64; N]> {
        let mut words = [[0; 8]; N];
        self.read(address, words.as_flattened_mut())?;
        Ok(words.map(u64::from_ne_bytes))
    }

    pub(super) fn write(self, address: u64, bytes: &[u8]) -> io::Result<()> {
        let remote = RemoteIoVec { base: address as usize, len: bytes.len() };
        let written = match process_vm_writev(self.thread, &[IoSlice::new(bytes)], &[remote]) {
            Err(Errno::EPERM) if let Some(file) = self.file => file.write_at(bytes, address).unwrap_or(0),
            result => result?,
        };
        if written == remote.len { Ok(()) } else { Err(io::Error::from_raw_os_error(libc::EFAULT)) }
    }

    pub(super) fn write_words<const N: usize>(self, address: u64, words: [u64; N]) -> io::Result<()> {
        self.write(address, words.map(u64::to_ne_bytes).as_flattened())
    }
}

/// Opens a process's memory. Unlike other ways, this can write to read-only pages.
pub(super) fn open_memory(process: Pid) -> io::Result<File> {
    File::options().read(true).write(true).open(format!("/proc/{process}/mem"))
}

/// The number and the arguments of a system call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SystemCall {
    pub(super) number: c_long,
    pub(super) arguments: [u64; 6],
}

impl SystemCall {
    /// Returns an argument of type `int`, whose upper half is undefined.
    pub(super) const fn int(&self, index: usize) -> c_int {
        self.arguments[index] as c_int
    }
}

/// A thread that has stopped at the start or the end of a system call.
#[derive(Debug)]
pub(super) struct Stopped {
    pub(super) thread: Pid,
    pub(super) registers: user_regs_struct,
    memory_file: Option<Rc<File>>,
}

impl Stopped {
    pub(super) fn at(thread: Pid, memory_file: Option<Rc<File>>) -> io::Result<Self> {
        Ok(Self { thread, registers: ptrace::getregs(thread)?, memory_file })
    }

    pub(super) fn memory(&self) -> Memory<'_> {
        Memory { thread: self.thread, file: self.memory_file.as_deref() }
    }

    pub(super) const fn call(&self) -> SystemCall {
        let user_regs_struct { orig_rax, rdi, rsi, rdx, r10, r8, r9, .. } = self.registers;
        SystemCall { number: orig_rax.cast_signed(), arguments: [rdi, rsi, rdx, r10, r8, r9] }
    }

    /// Returns the result of the call that has ended. An error is negative.
    pub(super) const fn result(&self) -> i64 {
        self.registers.rax.cast_signed()
    }

    /// Makes the call return `result`. At its start, this keeps the kernel from running it. At its
    /// end, it keeps the kernel from restarting it.
    pub(super) fn return_with(&mut self, result: i64) -> io::Result<()> {
        self.registers.orig_rax = u64::MAX;
        self.registers.rax = result.cast_unsigned();
        self.store()
    }

    /// Gives the thread the changed registers.
    pub(super) fn store(&self) -> io::Result<()> {
        Ok(ptrace::setregs(self.thread, self.registers)?)
    }
}

/// Returns the result of a call that fails with an error code.
pub(super) const fn failure(code: c_int) -> i64 {
    -(code as i64)
}

/// Returns the path of a thread's file descriptor.
pub(super) fn descriptor_path(thread: Pid, descriptor: RawFd) -> String {
    format!("/proc/{thread}/fd/{descriptor}")
}

/// A thread's file in `/proc` that is read often, and so is kept open.
#[derive(Debug)]
pub(super) struct ProcFile {
    path: String,
    file: Option<File>,
}

impl ProcFile {
    pub(super) fn new(process: Pid, thread: Pid, name: &str) -> Self {
        Self { path: format!("/proc/{process}/task/{thread}/{name}"), file: None }
    }

    /// Reads as much of the current contents as fits into `buffer`.
    pub(super) fn read<'a>(&mut self, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
        let file = match &self.file {
            Some(file) => file,
            None => self.file.insert(File::open(&self.path)?),
        };
        let length = file.read_at(buffer, 0)?;
        Ok(&buffer[..length])
    }
}

/// Returns the value of a line such as `Tgid: 12` in a file of `/proc`.
pub(super) fn field<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':')).map(str::trim)
}

/// Returns whether a set in a thread's `status` file, such as `SigPnd`, contains a signal.
pub(super) fn has_signal(thread: Pid, set: &str, signal: c_int) -> bool {
    let status = std::fs::read(format!("/proc/{thread}/status")).unwrap_or_default();
    let status = String::from_utf8_lossy(&status);
    let mask = field(&status, set).and_then(|mask| u64::from_str_radix(mask, 16).ok()).unwrap_or(0);
    mask >> (signal - 1) & 1 != 0
}

/// Returns whether an error means that the thread has exited.
pub(super) fn is_gone(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(libc::ESRCH | libc::ENOENT))
}

/// Returns the name of a process's program.
pub(super) fn program_name(process: Pid) -> String {
    let name = std::fs::read(format!("/proc/{process}/comm")).unwrap_or_else(|_| b"a process".to_vec());
    String::from_utf8_lossy(&name).trim_end().to_owned()
}
