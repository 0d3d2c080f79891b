//! The seccomp filter, which stops the system calls that the supervisor must see. All others run at
//! full speed.

use std::collections::BTreeMap;
use std::io;

use libc::c_long;
use seccompiler::{
    BackendError, BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule, TargetArch,
};

use super::clock::WALL_CLOCKS;
use super::context;
use super::sockets::TIMEOUT_OPTIONS;
use super::waits::{FUTEX_WAITS, TIMED_CALLS, Timeout};

/// A clock id that Linux does not have. The supervisor makes `clock_getres` return the offset for
/// it, which shows a process that it is in virtual time.
pub(super) const PROBE_CLOCK: u32 = 0x6b6c_6d6d;
/// The unused fourth argument that marks the stub's `shmat`.
pub(super) const ATTACH_MARKER: u32 = 0x6b6c_6d6d;

/// The calls that are stopped whatever their arguments.
const ALWAYS: [c_long; 18] = [
    libc::SYS_restart_syscall,
    libc::SYS_gettimeofday,
    libc::SYS_time,
    libc::SYS_alarm,
    libc::SYS_setitimer,
    libc::SYS_getitimer,
    libc::SYS_timer_create,
    libc::SYS_timer_settime,
    libc::SYS_timer_gettime,
    libc::SYS_timer_getoverrun,
    libc::SYS_timer_delete,
    libc::SYS_timerfd_settime,
    libc::SYS_io_uring_setup,
    libc::SYS_bind,
    libc::SYS_listen,
    libc::SYS_connect,
    libc::SYS_accept,
    libc::SYS_accept4,
];

/// Installs the filter for this process and its descendants.
pub(super) fn install() -> io::Result<()> {
    let program = program().map_err(|error| context("cannot compile the seccomp filter", error))?;
    super::system::install_filter(&program).map_err(|error| context("seccomp is not allowed", error))
}

fn program() -> Result<BpfProgram, BackendError> {
    let filter =
        SeccompFilter::new(rules()?, SeccompAction::Allow, SeccompAction::Trace(0), TargetArch::x86_64)?;
    let mut program = BpfProgram::try_from(filter)?;
    // seccompiler kills a 32-bit program. Instead it runs in real time, and prevents skipping.
    for instruction in &mut program {
        let is_return = u32::from(instruction.code) == libc::BPF_RET | libc::BPF_K;
        if is_return && instruction.k == libc::SECCOMP_RET_KILL_PROCESS {
            instruction.k = libc::SECCOMP_RET_ALLOW;
        }
    }
    Ok(program)
}

/// Returns the rules of each call. It is stopped if it has none, or if any of them matches.
fn rules() -> Result<BTreeMap<c_long, Vec<SeccompRule>>, BackendError> {
    let int = |index: usize, operator, value: u32| {
        SeccompCondition::new(index as u8, SeccompCmpArgLen::Dword, operator, value.into())
    };
    let equals = |index, value: i32| int(index, SeccompCmpOp::Eq, value.cast_unsigned());
    let is_set =
        |index: usize| SeccompCondition::new(index as u8, SeccompCmpArgLen::Qword, SeccompCmpOp::Ne, 0);

    let mut rules: BTreeMap<c_long, Vec<SeccompRule>> = ALWAYS.map(|number| (number, Vec::new())).into();
    let mut add = |number, conditions| {
        rules.entry(number).or_default().push(SeccompRule::new(conditions)?);
        Ok::<_, BackendError>(())
    };
    for call in &TIMED_CALLS {
        match call.timeout {
            Timeout::Milliseconds => {
                let is_not_negative = int(call.argument, SeccompCmpOp::Le, i32::MAX.cast_unsigned())?;
                add(call.number, vec![int(call.argument, SeccompCmpOp::Ne, 0)?, is_not_negative])?;
            }
            // For the other operations, the argument is not a timeout.
            Timeout::Pointer(_) if call.number == libc::SYS_futex => {
                for operation in FUTEX_WAITS {
                    let masked = SeccompCmpOp::MaskedEq(libc::FUTEX_CMD_MASK.cast_unsigned().into());
                    add(
                        call.number,
                        vec![is_set(call.argument)?, int(1, masked, operation.cast_unsigned())?],
                    )?;
                }
            }
            Timeout::Pointer(_) => add(call.number, vec![is_set(call.argument)?])?,
        }
    }
    for clock in WALL_CLOCKS {
        add(libc::SYS_clock_gettime, vec![equals(0, clock)?])?;
    }
    for option in TIMEOUT_OPTIONS {
        add(libc::SYS_setsockopt, vec![equals(1, libc::SOL_SOCKET)?, equals(2, option)?])?;
    }
    // With a destination, this can be the first use of a UDP socket.
    add(libc::SYS_sendto, vec![is_set(4)?])?;
    add(libc::SYS_clock_getres, vec![int(0, SeccompCmpOp::Eq, PROBE_CLOCK)?])?;
    add(libc::SYS_shmat, vec![int(3, SeccompCmpOp::Eq, ATTACH_MARKER)?])?;
    // These only get a note. LeakSanitizer calls `ptrace` from a process that is not traced.
    for request in [libc::PTRACE_TRACEME, libc::PTRACE_ATTACH, libc::PTRACE_SEIZE] {
        add(libc::SYS_ptrace, vec![equals(0, i64::from(request) as i32)?])?;
    }
    let untraced = libc::CLONE_UNTRACED.cast_unsigned();
    add(libc::SYS_clone, vec![int(0, SeccompCmpOp::MaskedEq(untraced.into()), untraced)?])?;
    Ok(rules)
}
