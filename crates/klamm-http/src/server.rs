//! The HTTP server.

use std::convert::Infallible;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use klamm_proxy::Proxy;
use klamm_server::{Server, ServerSettings};
use tokio::sync::watch;

use crate::dispatch::{Api, handle_request};
use crate::hosted::{ApiBackend, HostedCluster};
use crate::platform;
use crate::routes::{Proxied, routes};

/// The socket of a [`ControlServer`], and the host names under which clients may address it.
#[derive(Debug)]
pub struct ControlListener {
    socket: TcpListener,
    allowed_hosts: Vec<String>,
}

impl ControlListener {
    /// Accepts requests whose `Host` header has one of these names, such as `host.docker.internal`.
    /// IP addresses, `localhost` and names without dots are always accepted.
    #[must_use]
    pub fn allow_hosts(mut self, names: impl IntoIterator<Item = String>) -> Self {
        self.allowed_hosts.extend(names);
        self
    }
}

impl From<TcpListener> for ControlListener {
    fn from(socket: TcpListener) -> Self {
        Self { socket, allowed_hosts: Vec::new() }
    }
}

/// The HTTP server for a cluster's control API. Dropping it closes the listener, and the cluster
/// keeps running.
pub struct ControlServer {
    address: SocketAddr,
    api: Arc<Api>,
    stop: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

impl ControlServer {
    /// Serves the API on `listener` for a cluster that was started with `settings`.
    ///
    /// # Errors
    ///
    /// Returns an error if the server's thread or async runtime cannot be created.
    pub fn open(
        listener: impl Into<ControlListener>,
        server: impl Into<Arc<Server>>,
        settings: ServerSettings,
    ) -> io::Result<Self> {
        Self::spawn(
            listener.into(),
            ApiBackend::Hosted(Box::new(HostedCluster::new(server.into(), settings))),
        )
    }

    /// Serves the API on `listener` for an external cluster behind a proxy.
    ///
    /// # Errors
    ///
    /// See [`ControlServer::open`]. Also returns an error if the cluster does not respond.
    pub fn open_for_proxy(listener: impl Into<ControlListener>, proxy: Arc<Proxy>) -> io::Result<Self> {
        let proxied = Proxied::new(proxy).map_err(io::Error::other)?;
        Self::spawn(listener.into(), ApiBackend::Proxied(Box::new(proxied)))
    }

    fn spawn(listener: ControlListener, backend: ApiBackend) -> io::Result<Self> {
        let ControlListener { socket: listener, allowed_hosts } = listener;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (stop, mut stopped) = watch::channel(false);
        let api = Arc::new(Api { backend, routes: routes(), allowed_hosts });
        let thread_api = api.clone();
        let thread = std::thread::Builder::new().name("klamm http".to_owned()).spawn(move || {
            runtime.block_on(async {
                let listener = match tokio::net::TcpListener::from_std(listener) {
                    Ok(listener) => listener,
                    Err(error) => return tracing::error!(%error, "the control API failed to listen"),
                };
                tokio::select! {
                    () = accept(&listener, &thread_api) => {}
                    _ = stopped.wait_for(|stopped| *stopped) => {}
                }
            });
            // Abandon running handlers, so that they do not delay the shutdown.
            runtime.shutdown_background();
        })?;
        Ok(Self { address, api, stop, thread: Some(thread) })
    }

    /// Returns the address that the server listens on.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Closes the listener and stops the cluster.
    pub fn stop(mut self) {
        self.close();
        self.api.backend.stop();
    }

    fn close(&mut self) {
        self.stop.send_replace(true);
        if let Some(thread) = self.thread.take() {
            // An error means that the thread panicked, which has already been reported.
            let _ = thread.join();
        }
    }
}

impl Drop for ControlServer {
    fn drop(&mut self) {
        self.close();
    }
}

async fn accept(listener: &tokio::net::TcpListener, api: &Arc<Api>) {
    loop {
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::warn!(%error, "the control API failed to accept a connection");
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
        };
        let _ = stream.set_nodelay(true);
        let api = api.clone();
        // Duplicate the socket, so that handlers can check whether the client is still connected.
        // The duplicate is closed with the connection.
        let socket = platform::duplicate(&stream).map(Arc::new);
        let service = service_fn(move |request| {
            let (api, socket) = (api.clone(), socket.as_ref().map(Arc::downgrade).unwrap_or_default());
            async move { Ok::<_, Infallible>(handle_request(api, socket, request).await) }
        });
        tokio::spawn(async move {
            // Disable the header timeout, because clients keep their connection open between
            // requests for as long as a test takes.
            let connection = hyper::server::conn::http1::Builder::new()
                .header_read_timeout(None)
                .serve_connection(TokioIo::new(stream), service);
            // A client disconnect is not worth logging.
            let _ = connection.await;
        });
    }
}
