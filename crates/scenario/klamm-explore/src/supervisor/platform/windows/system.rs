//! Safe wrappers for the Win32 functions that the standard library does not provide.

use std::os::windows::ffi::OsStrExt as _;
use std::os::windows::io::{AsRawHandle as _, FromRawHandle as _, OwnedHandle};
use std::os::windows::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command};
use std::{io, ptr};

use windows_sys::Win32::Foundation::{ERROR_INVALID_PARAMETER, HANDLE, INVALID_HANDLE_VALUE, WAIT_TIMEOUT};
use windows_sys::Win32::System::Diagnostics::ToolHelp::{
    CreateToolhelp32Snapshot, PROCESSENTRY32W, Process32FirstW, Process32NextW, TH32CS_SNAPPROCESS,
    TH32CS_SNAPTHREAD, THREADENTRY32, Thread32First, Thread32Next,
};
use windows_sys::Win32::System::JobObjects::{
    AssignProcessToJobObject, CreateJobObjectW, JOB_OBJECT_LIMIT_BREAKAWAY_OK,
    JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE, JOBOBJECT_BASIC_ACCOUNTING_INFORMATION,
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION, JobObjectBasicAccountingInformation,
    JobObjectExtendedLimitInformation, QueryInformationJobObject, SetInformationJobObject,
    TerminateJobObject,
};
use windows_sys::Win32::System::Threading::{
    CREATE_SUSPENDED, OpenProcess, OpenThread, PROCESS_SYNCHRONIZE, ResumeThread, THREAD_SUSPEND_RESUME,
    WaitForSingleObject,
};
use windows_sys::Win32::UI::Shell::ShellExecuteW;
use windows_sys::Win32::UI::WindowsAndMessaging::SW_SHOWNORMAL;
use windows_sys::core::BOOL;

/// The process that started this one, or `None` if it had already exited.
pub struct Parent(Option<OwnedHandle>);

impl Parent {
    pub fn current() -> io::Result<Self> {
        let first = PROCESSENTRY32W { dwSize: size::<PROCESSENTRY32W>(), ..Default::default() };
        let processes = snapshot(TH32CS_SNAPPROCESS, first, Process32FirstW, Process32NextW)?;
        let own = processes.iter().find(|process| process.th32ProcessID == std::process::id());
        let parent = own.ok_or_else(|| io::Error::other("cannot find the parent process"))?;
        // SAFETY: the call takes no pointers, and returns a new handle.
        match unsafe { owned(OpenProcess(PROCESS_SYNCHRONIZE, 0, parent.th32ParentProcessID)) } {
            Ok(handle) => Ok(Self(Some(handle))),
            Err(error) if error.raw_os_error() == Some(ERROR_INVALID_PARAMETER.cast_signed()) => {
                Ok(Self(None))
            }
            Err(error) => Err(io::Error::other(format!("cannot watch the parent process: {error}"))),
        }
    }

    pub fn has_exited(&self) -> bool {
        // SAFETY: the handle is open.
        self.0.as_ref().is_none_or(|it| unsafe { WaitForSingleObject(it.as_raw_handle(), 0) } != WAIT_TIMEOUT)
    }

    /// Waits until the parent may have exited.
    pub async fn wait(&self, poll_interval: std::time::Duration) {
        tokio::time::sleep(poll_interval).await;
    }
}

/// A set of processes that includes their descendants. Windows terminates them when the job is
/// dropped, or when klamm is killed.
pub(super) struct JobObject(OwnedHandle);

impl JobObject {
    pub(super) fn new() -> io::Result<Self> {
        let mut limits = JOBOBJECT_EXTENDED_LIMIT_INFORMATION::default();
        // A daemon can leave the job explicitly, as it can leave a process group on Unix.
        limits.BasicLimitInformation.LimitFlags =
            JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | JOB_OBJECT_LIMIT_BREAKAWAY_OK;
        // SAFETY: the attributes and the name are optional, and `limits` has the given size.
        unsafe {
            let job = owned(CreateJobObjectW(ptr::null(), ptr::null()))?;
            check(SetInformationJobObject(
                job.as_raw_handle(),
                JobObjectExtendedLimitInformation,
                (&raw const limits).cast(),
                size::<JOBOBJECT_EXTENDED_LIMIT_INFORMATION>(),
            ))?;
            Ok(Self(job))
        }
    }

    /// Starts a command in the job. It is suspended until then, so that no descendant escapes.
    pub(super) fn spawn(&self, command: &mut Command) -> io::Result<Child> {
        let mut child = command.creation_flags(CREATE_SUSPENDED).spawn()?;
        // SAFETY: both handles are open.
        let assigned =
            check(unsafe { AssignProcessToJobObject(self.0.as_raw_handle(), child.as_raw_handle()) });
        if let Err(error) = assigned.and_then(|()| resume(&child)) {
            let _ = child.kill();
            return Err(error);
        }
        Ok(child)
    }

    /// Starts terminating all processes of the job.
    pub(super) fn terminate(&self) {
        // SAFETY: the handle is open.
        unsafe { TerminateJobObject(self.0.as_raw_handle(), 1) };
    }

    pub(super) fn is_empty(&self) -> bool {
        let mut accounting = JOBOBJECT_BASIC_ACCOUNTING_INFORMATION::default();
        // SAFETY: the handle is open, and `accounting` has the given size.
        unsafe {
            QueryInformationJobObject(
                self.0.as_raw_handle(),
                JobObjectBasicAccountingInformation,
                (&raw mut accounting).cast(),
                size::<JOBOBJECT_BASIC_ACCOUNTING_INFORMATION>(),
                ptr::null_mut(),
            )
        };
        accounting.ActiveProcesses == 0
    }
}

/// Opens a file with its default application, and returns whether that succeeded.
pub(super) fn shell_open(file: &Path) -> bool {
    let file: Vec<u16> = file.as_os_str().encode_wide().chain([0]).collect();
    let none = ptr::null();
    // SAFETY: `file` ends with a null character, and the other pointers are optional.
    let result = unsafe { ShellExecuteW(ptr::null_mut(), none, file.as_ptr(), none, none, SW_SHOWNORMAL) };
    // Values up to 32 are error codes.
    result.addr() > 32
}

/// Resumes a process that was created suspended. The standard library does not expose its thread.
fn resume(child: &Child) -> io::Result<()> {
    let first = THREADENTRY32 { dwSize: size::<THREADENTRY32>(), ..Default::default() };
    let threads = snapshot(TH32CS_SNAPTHREAD, first, Thread32First, Thread32Next)?;
    for thread in threads.iter().filter(|thread| thread.th32OwnerProcessID == child.id()) {
        // SAFETY: the calls take no pointers, and the first returns a new handle.
        unsafe {
            let thread = owned(OpenThread(THREAD_SUSPEND_RESUME, 0, thread.th32ThreadID))?;
            check(BOOL::from(ResumeThread(thread.as_raw_handle()) != u32::MAX))?;
        }
    }
    Ok(())
}

/// A Tool Help function that writes the first or the next entry of a snapshot.
type ReadEntry<T> = unsafe extern "system" fn(HANDLE, *mut T) -> BOOL;

/// Lists the system's processes or threads. `entry` must contain its own size.
fn snapshot<T: Copy>(kind: u32, mut entry: T, first: ReadEntry<T>, next: ReadEntry<T>) -> io::Result<Vec<T>> {
    // SAFETY: the call takes no pointers, and returns a new handle.
    let snapshot = unsafe { owned(CreateToolhelp32Snapshot(kind, 0)) }?;
    let (mut entries, mut read) = (Vec::new(), first);
    // SAFETY: the handle is open, and `entry` is valid for writes.
    while unsafe { read(snapshot.as_raw_handle(), &raw mut entry) } != 0 {
        entries.push(entry);
        read = next;
    }
    Ok(entries)
}

/// Takes ownership of the result of a function that opens a handle.
///
/// # Safety
///
/// `handle` must be a new handle, or one of the two values that indicate an error.
unsafe fn owned(handle: HANDLE) -> io::Result<OwnedHandle> {
    check(BOOL::from(!handle.is_null() && handle != INVALID_HANDLE_VALUE))?;
    // SAFETY: the handle is open, and has no other owner.
    Ok(unsafe { OwnedHandle::from_raw_handle(handle) })
}

fn check(result: BOOL) -> io::Result<()> {
    if result == 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

const fn size<T>() -> u32 {
    size_of::<T>() as u32
}
