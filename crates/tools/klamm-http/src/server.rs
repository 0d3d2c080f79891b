//! The HTTP server.

use std::convert::Infallible;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use klamm_remote::proxy::Proxy;
use klamm_scenario::ApplicationScenario;
use klamm_server::{Server, ServerSettings};
use tokio::sync::watch;

use crate::dispatch::{Api, Content, Site, handle_request};
use crate::engine::{EngineCommand, EnginePool};
use crate::hosted::{ApiBackend, HostedCluster};
use crate::routes::{Proxied, routes};
use crate::{platform, web_ui};

/// The socket of a [`ControlServer`], and the host names under which clients may address it.
#[derive(Debug)]
pub struct ControlListener {
    socket: TcpListener,
    allowed_hosts: Vec<String>,
    engine: Option<EngineCommand>,
}

impl ControlListener {
    /// Accepts requests whose `Host` header has one of these names, such as `host.docker.internal`.
    /// IP addresses, `localhost` and names without dots are always accepted.
    #[must_use]
    pub fn allow_hosts(mut self, names: impl IntoIterator<Item = String>) -> Self {
        self.allowed_hosts.extend(names);
        self
    }

    /// Serves the course and free play, whose engines `command` starts.
    #[must_use]
    pub fn with_engine(self, command: EngineCommand) -> Self {
        Self { engine: Some(command), ..self }
    }
}

impl From<TcpListener> for ControlListener {
    fn from(socket: TcpListener) -> Self {
        Self { socket, allowed_hosts: Vec::new(), engine: None }
    }
}

/// The HTTP server for a cluster's control API. Dropping it closes the listener, and the cluster
/// keeps running.
pub struct ControlServer {
    thread: HttpThread,
    api: Arc<Api>,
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
        Self::open_with_scenario(listener.into(), server.into(), settings, None)
    }

    /// Like [`ControlServer::open`], with the scenario whose header the settings have.
    ///
    /// # Errors
    ///
    /// See [`ControlServer::open`].
    pub fn open_with_scenario(
        listener: ControlListener,
        server: Arc<Server>,
        settings: ServerSettings,
        scenario: Option<Arc<ApplicationScenario>>,
    ) -> io::Result<Self> {
        Self::spawn(listener, ApiBackend::Hosted(Box::new(HostedCluster::new(server, settings, scenario))))
    }

    /// Returns the current server, which a reset replaces. A proxy has none.
    pub fn server(&self) -> Option<Arc<Server>> {
        match &self.api.backend {
            ApiBackend::Hosted(hosted) => Some(hosted.server()),
            ApiBackend::Proxied(_) => None,
        }
    }

    /// Describes the faults that had to fire and did not, since the step session last ended. Only a
    /// cluster in this process is checked.
    pub fn unfired_faults_message(&self) -> Option<String> {
        match &self.api.backend {
            ApiBackend::Hosted(hosted) => hosted.unfired_faults_message(),
            ApiBackend::Proxied(_) => None,
        }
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
        let api = Arc::new(Api { backend, routes: routes() });
        Ok(Self { thread: HttpThread::spawn(listener, Content::Api(api.clone()))?, api })
    }

    /// Returns the address that the server listens on.
    pub const fn address(&self) -> SocketAddr {
        self.thread.address
    }

    /// Closes the listener and stops the cluster.
    pub fn stop(self) {
        drop(self.thread);
        self.api.backend.stop();
    }
}

/// The HTTP server for one page of the web UI, such as a report, and the engines that can continue
/// its run. Dropping it closes the listener.
pub struct PageServer {
    thread: HttpThread,
}

impl PageServer {
    /// Serves `html` at the root of `socket`.
    ///
    /// # Errors
    ///
    /// Returns an error of the kind `InvalidData` if an earlier release wrote the page. See also
    /// [`ControlServer::open`].
    pub fn open(socket: TcpListener, html: &str, engine: EngineCommand) -> io::Result<Self> {
        let html = web_ui::with_served_engine(html).ok_or_else(|| {
            io::Error::new(io::ErrorKind::InvalidData, "an earlier release of klamm wrote the page")
        })?;
        let listener = ControlListener::from(socket).with_engine(engine);
        Ok(Self { thread: HttpThread::spawn(listener, Content::Page(web_ui::allow_requests(&html)))? })
    }

    /// Returns the address that the server listens on.
    pub const fn address(&self) -> SocketAddr {
        self.thread.address
    }
}

/// The thread that serves a listener until this is dropped.
struct HttpThread {
    address: SocketAddr,
    stop: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

impl HttpThread {
    fn spawn(listener: ControlListener, content: Content) -> io::Result<Self> {
        let ControlListener { socket: listener, allowed_hosts, engine } = listener;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (stop, mut stopped) = watch::channel(false);
        let site = Arc::new(Site { content, engines: engine.map(EnginePool::new), allowed_hosts });
        let thread = std::thread::Builder::new().name("klamm http".to_owned()).spawn(move || {
            runtime.block_on(async {
                let listener = match tokio::net::TcpListener::from_std(listener) {
                    Ok(listener) => listener,
                    Err(error) => return tracing::error!(%error, "the control API failed to listen"),
                };
                tokio::select! {
                    () = accept(&listener, &site) => {}
                    () = expire_engines(&site) => {}
                    _ = stopped.wait_for(|stopped| *stopped) => {}
                }
            });
            // Abandon running handlers, so that they do not delay the shutdown.
            runtime.shutdown_background();
        })?;
        Ok(Self { address, stop, thread: Some(thread) })
    }
}

impl Drop for HttpThread {
    fn drop(&mut self) {
        self.stop.send_replace(true);
        if let Some(thread) = self.thread.take() {
            // An error means that the thread panicked, which has already been reported.
            let _ = thread.join();
        }
    }
}

async fn expire_engines(site: &Site) {
    match &site.engines {
        Some(engines) => engines.expire().await,
        None => std::future::pending().await,
    }
}

async fn accept(listener: &tokio::net::TcpListener, site: &Arc<Site>) {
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
        let site = site.clone();
        // Duplicate the socket, so that handlers can check whether the client is still connected.
        // The duplicate is closed with the connection.
        let socket = platform::duplicate(&stream).map(Arc::new);
        let service = service_fn(move |request| {
            let (site, socket) = (site.clone(), socket.as_ref().map(Arc::downgrade).unwrap_or_default());
            async move { Ok::<_, Infallible>(handle_request(&site, socket, request).await) }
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
