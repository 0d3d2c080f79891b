//! Everything in the server that depends on the operating system: ports, limits and paths.

use std::io;
use std::time::Duration;

use socket2::Socket;
use tokio::net::TcpListener;

/// Whether a socket can listen on an address to which another socket is bound.
pub(crate) const CAN_SHARE_BOUND_PORT: bool = cfg!(target_os = "linux");

/// Whether the kernel rejects connections to a port that is bound but not listening. macOS drops
/// the packets, so clients of a crashed broker would time out.
pub(crate) const BOUND_PORT_REJECTS_CONNECTIONS: bool = !cfg!(target_os = "macos");

/// Lets a socket bind a port that has connections in TIME_WAIT. That is the default on Windows,
/// where `SO_REUSEADDR` would let the socket take a port that is in use.
pub(crate) fn allow_rebinding(socket: &Socket) -> io::Result<()> {
    if cfg!(windows) { Ok(()) } else { socket.set_reuse_address(true) }
}

/// Makes connection attempts time out, by filling the listener's backlog. A socket filter would
/// need privileges on recent kernels. Outside of Linux, a full backlog may reject the attempts, so
/// they are left to complete, and then get no response.
pub(crate) fn drop_incoming_packets(listener: &TcpListener) {
    /// The connection to fill the backlog times out only if a client has already filled it.
    const TIMEOUT: Duration = Duration::from_millis(100);
    let fill = || {
        // Virtual time recognizes this call, and does not wait for the attempts to complete.
        socket2::SockRef::from(listener).listen(0)?;
        // The connection stays in the backlog after it is closed.
        std::net::TcpStream::connect_timeout(&listener.local_addr()?, TIMEOUT)
    };
    if cfg!(target_os = "linux")
        && let Err(error) = fill()
    {
        tracing::debug!(%error, "cannot fill the listener's backlog");
    }
}

/// Raises the process's soft limit on file descriptors to its hard limit. Many clusters or clients
/// need more than the common default of 1,024. Starting a server does this automatically. Windows
/// has no such limit.
pub fn raise_file_limit() {
    // On failure the limit is unchanged. An `accept` that hits it logs a warning and retries.
    let _ = rlimit::increase_nofile_limit(u64::MAX);
}

/// Returns whether the error is `EMFILE`, for which `ErrorKind` has no variant.
pub(crate) fn is_too_many_open_files(error: &io::Error) -> bool {
    cfg!(unix) && error.raw_os_error() == Some(24)
}
