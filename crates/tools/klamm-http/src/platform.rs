//! Everything in the control API that depends on the operating system.

use std::fs::File;
use std::io;
use std::net::TcpStream;

/// Returns a second, non-blocking handle of a connection.
pub(crate) fn duplicate(stream: &tokio::net::TcpStream) -> io::Result<TcpStream> {
    #[cfg(unix)]
    let handle = std::os::fd::AsFd::as_fd(stream);
    #[cfg(windows)]
    let handle = std::os::windows::io::AsSocket::as_socket(stream);
    let duplicate = TcpStream::from(handle.try_clone_to_owned()?);
    duplicate.set_nonblocking(true)?;
    Ok(duplicate)
}

/// Fills `buffer` from a position in the file.
#[cfg(unix)]
pub(crate) fn read_exact_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<()> {
    std::os::unix::fs::FileExt::read_exact_at(file, buffer, offset)
}

/// Fills `buffer` from a position in the file. This moves the handle's cursor.
#[cfg(windows)]
pub(crate) fn read_exact_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<()> {
    // A read from a regular file is short only at its end.
    let read = std::os::windows::fs::FileExt::seek_read(file, buffer, offset)?;
    if read == buffer.len() { Ok(()) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}
