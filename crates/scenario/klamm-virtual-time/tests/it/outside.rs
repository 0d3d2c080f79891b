//! Tests that time is not skipped while the tree may be waiting for something outside.

use std::fs::File;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::os::fd::{AsRawFd as _, RawFd};
use std::os::unix::net::{UnixListener, UnixStream};
use std::os::unix::process::CommandExt as _;
use std::process::Stdio;
use std::thread;
use std::time::Duration;

use libc::{
    POLLIN, SYS_close, SYS_dup2, SYS_epoll_create1, SYS_epoll_ctl, SYS_epoll_wait, SYS_poll, SYS_select,
    pollfd,
};

use crate::support::{HOUR, IGNORE_UDP, Subprocess, again, call, in_virtual_time, inside, skipped, takes};

/// Asserts that nothing is skipped during `wait`, although a timer is pending, and that skipping
/// continues afterwards.
#[track_caller]
fn runs_in_real_time(wait: impl FnOnce()) {
    thread::spawn(|| thread::sleep(HOUR));
    let before = skipped();
    wait();
    assert_eq!(skipped(), before);
    takes(HOUR, || thread::sleep(HOUR));
}

fn read_byte(mut source: impl Read) {
    source.read_exact(&mut [0]).unwrap();
}

const METHODS: [&str; 5] = ["read", "poll", "select", "epoll", "nested epoll"];

/// Waits until a descriptor is readable, with one of [`METHODS`].
fn wait_for_input(method: &str, descriptor: RawFd) {
    let mut polled = [pollfd { fd: -1, events: POLLIN, revents: 0 }; 100];
    polled[99].fd = descriptor;
    let mut readable = 1_u128 << descriptor;
    let (epoll, mut event) = (call!(SYS_epoll_create1, 0), [libc::EPOLLIN, 0, 0]);
    call!(SYS_epoll_ctl, epoll, libc::EPOLL_CTL_ADD, descriptor, &raw const event);
    let count = match method {
        "poll" => call!(SYS_poll, &raw mut polled, polled.len(), 600_000),
        "select" => call!(SYS_select, descriptor + 1, &raw mut readable, 0, 0, 0),
        "epoll" => call!(SYS_epoll_wait, epoll, &raw mut event, 1, u32::MAX),
        "nested epoll" => return wait_for_input("epoll", epoll as RawFd),
        _ => call!(libc::SYS_read, descriptor, &raw mut event, 1),
    };
    assert_eq!(count, 1);
}

/// Waits for the supervisor's report of a hold, and then ends the hold.
#[track_caller]
fn is_reported<T>(mut subprocess: Subprocess, expected: &str, release: impl FnOnce(&mut Subprocess) -> T) {
    let line = subprocess.line();
    assert!(line.starts_with("hold: ") && line.contains(expected), "{line}");
    let _released = release(&mut subprocess);
    subprocess.passes();
}

#[test]
fn connection_to_an_outside_server_prevents_skipping() {
    if let Some(address) = inside() {
        return runs_in_real_time(|| read_byte(TcpStream::connect(address).unwrap()));
    }
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let expected = format!("has a connection to {address}, which is outside");
    is_reported(Subprocess::start(&mut again(&address)), &expected, |_| {
        listener.accept().unwrap().0.write_all(b"x").unwrap();
    });
}

#[test]
fn connection_from_an_outside_client_prevents_skipping() {
    if inside().is_some() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        eprintln!("{}", listener.local_addr().unwrap());
        let (connection, _) = listener.accept().unwrap();
        return runs_in_real_time(|| read_byte(connection));
    }
    let mut subprocess = Subprocess::start(&mut again(""));
    let address = subprocess.line();
    let mut connection = TcpStream::connect(&address).unwrap();
    let expected = format!("has accepted a connection from outside on {address}");
    is_reported(subprocess, &expected, |_| connection.write_all(b"x").unwrap());
}

#[test]
fn unix_connection_to_an_outside_server_prevents_skipping() {
    if let Some(path) = inside() {
        return runs_in_real_time(|| read_byte(UnixStream::connect(path).unwrap()));
    }
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("docker.sock").display().to_string();
    let listener = UnixListener::bind(&path).unwrap();
    let subprocess = Subprocess::start(&mut again(&path));
    let (mut connection, _) = listener.accept().unwrap();
    is_reported(subprocess, &path, |_| connection.write_all(b"x").unwrap());
}

#[test]
fn udp_query_prevents_skipping() {
    if let Some(argument) = inside() {
        let (address, method) = argument.split_once(' ').unwrap();
        return runs_in_real_time(|| {
            let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
            socket.send_to(b"x", address).unwrap();
            wait_for_input(method, socket.as_raw_fd());
        });
    }
    let server = UdpSocket::bind("127.0.0.1:0").unwrap();
    for method in METHODS {
        let subprocess = Subprocess::start(&mut again(&format!("{} {method}", server.local_addr().unwrap())));
        let (_, client) = server.recv_from(&mut [0]).unwrap();
        is_reported(subprocess, "--ignore-udp", |_| server.send_to(b"x", client).unwrap());
    }
}

#[test]
fn udp_socket_that_only_sends_does_not_prevent_skipping() {
    in_virtual_time(|| {
        let [agent, connected, unconnected] = [(); 3].map(|()| UdpSocket::bind("127.0.0.1:0").unwrap());
        connected.connect(agent.local_addr().unwrap()).and_then(|()| connected.send(b"x")).unwrap();
        unconnected.send_to(b"x", agent.local_addr().unwrap()).unwrap();
        takes(HOUR, || call!(SYS_poll, 0, 0, HOUR.as_millis()));
    });
}

#[test]
fn wait_on_a_udp_socket_is_ignored_on_request() {
    if inside().is_some() {
        thread::spawn(|| UdpSocket::bind("127.0.0.1:0").unwrap().recv(&mut [0]));
        return takes(HOUR, || thread::sleep(HOUR));
    }
    Subprocess::start(again("").env(IGNORE_UDP, "1")).passes();
}

#[test]
fn connection_that_overflows_an_accept_queue_does_not_time_out() {
    in_virtual_time(|| {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        call!(libc::SYS_listen, listener.as_raw_fd(), 1);
        let _queued = [(); 2].map(|()| TcpStream::connect(address).unwrap());
        thread::spawn(move || {
            thread::sleep(Duration::from_millis(200));
            listener.incoming().count()
        });
        TcpStream::connect_timeout(&address, HOUR).unwrap();
        takes(HOUR, || thread::sleep(HOUR));
    });
}

#[test]
fn listener_that_has_made_itself_unreachable_does_not_prevent_skipping() {
    in_virtual_time(|| {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        call!(libc::SYS_listen, listener.as_raw_fd(), 0);
        TcpStream::connect(address).unwrap();
        TcpStream::connect_timeout(&address, HOUR).unwrap_err();
    });
}

#[test]
fn waiting_for_an_inherited_pipe_prevents_skipping() {
    const DESCRIPTOR: RawFd = 100;
    if let Some(method) = inside() {
        return runs_in_real_time(|| wait_for_input(&method, DESCRIPTOR));
    }
    for method in METHODS {
        let ((reader, mut writer), mut command) = (std::io::pipe().unwrap(), again(method));
        let inherit = move || {
            call!(SYS_dup2, reader.as_raw_fd(), DESCRIPTOR);
            Ok(())
        };
        // SAFETY: between `fork` and `exec`, the closure only makes a system call.
        let subprocess = Subprocess::start(unsafe { command.pre_exec(inherit) });
        is_reported(subprocess, "is waiting for input from outside", |_| writer.write_all(b"x").unwrap());
    }
}

#[test]
fn connections_inside_the_tree_do_not_prevent_skipping() {
    in_virtual_time(|| {
        let dir = tempfile::tempdir().unwrap();
        let unix = UnixListener::bind(dir.path().join("socket")).unwrap();
        let _unix = (UnixStream::connect(dir.path().join("socket")).unwrap(), unix.accept().unwrap());
        // Java connects to IPv4 addresses with IPv6 sockets.
        let listener = TcpListener::bind("0.0.0.0:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let _accepted =
            (TcpStream::connect(("::ffff:127.0.0.1", port)).map(|socket| (socket, listener.accept())), 0);
        let _not_accepted = TcpStream::connect(("127.0.0.1", port)).unwrap();
        let closed_port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let _ = TcpStream::connect(closed_port);
        takes(HOUR, || thread::sleep(HOUR));
    });
}

#[test]
fn data_that_nagles_algorithm_delays_is_not_overtaken() {
    in_virtual_time(|| {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (mut server, _) = listener.accept().unwrap();
        thread::spawn(move || {
            while server.read_exact(&mut [0; 2]).is_ok() {
                server.write_all(b"x").unwrap();
            }
        });
        thread::spawn(|| thread::sleep(HOUR));
        let before = skipped();
        // The receiver delays its acknowledgements once the connection looks interactive.
        for _ in 0..20 {
            client.write_all(b"a").and_then(|()| client.write_all(b"b")).unwrap();
            read_byte(&client);
        }
        assert!(skipped() - before < Duration::from_secs(3));
    });
}

#[test]
fn waiting_for_standard_input_prevents_skipping() {
    if let Some(method) = inside() {
        return runs_in_real_time(|| wait_for_input(&method, 0));
    }
    let subprocesses = METHODS.map(|method| Subprocess::start(again(method).stdin(Stdio::piped())));
    for subprocess in subprocesses {
        is_reported(subprocess, "is waiting for input from outside", |subprocess| {
            subprocess.child.stdin.as_mut().unwrap().write_all(b"x").unwrap();
        });
    }
}

#[test]
fn waiting_for_standard_input_that_was_opened_again_prevents_skipping() {
    if inside().is_some() {
        let writer = File::options().write(true).open("/proc/self/fd/0").unwrap();
        call!(SYS_close, 0);
        let _placeholder = File::open("/dev/null").unwrap();
        takes(HOUR, || call!(SYS_poll, 0, 0, HOUR.as_millis()));
        let input = File::open(format!("/proc/self/fd/{}", writer.as_raw_fd())).unwrap();
        call!(SYS_dup2, input.as_raw_fd(), 0);
        let mut polled = pollfd { fd: 0, events: POLLIN, revents: 0 };
        return runs_in_real_time(|| assert_eq!(call!(SYS_poll, &raw mut polled, 1, 600_000), 1));
    }
    let subprocess = Subprocess::start(again("").stdin(Stdio::piped()));
    is_reported(subprocess, "is waiting for input from outside", |subprocess| {
        subprocess.child.stdin.as_mut().unwrap().write_all(b"x").unwrap();
    });
}

#[test]
fn slow_reader_of_the_output_prevents_skipping() {
    if inside().is_some() {
        return runs_in_real_time(|| std::io::stdout().write_all(&[b'\n'; 1 << 20]).unwrap());
    }
    is_reported(Subprocess::start(again("").stdout(Stdio::piped())), "reader", |subprocess| {
        let mut output = subprocess.child.stdout.take().unwrap();
        thread::spawn(move || std::io::copy(&mut output, &mut std::io::sink()));
    });
}

#[test]
fn waiting_for_a_file_lock_prevents_skipping() {
    if let Some(path) = inside() {
        return runs_in_real_time(|| File::open(path).unwrap().lock().unwrap());
    }
    let file = tempfile::NamedTempFile::new().unwrap();
    file.as_file().lock().unwrap();
    let subprocess = Subprocess::start(&mut again(file.path().to_str().unwrap()));
    is_reported(subprocess, "is waiting for a file lock", |_| file.as_file().unlock().unwrap());
}
