//! Invalid certificates, which a broker presents because of a fault.

use std::sync::{Arc, Once};
use std::time::SystemTime;

use klamm_tls::authority::{Authority, AuthorityError, Issued, Validity};
use klamm_tls::rustls::ServerConfig;
use klamm_tls::rustls::server::{ClientHello, ResolvesServerCert};
use klamm_tls::rustls::sign::CertifiedKey;
use klamm_world::fault::WrongCertificate;
use klamm_world::{FaultId, Input};
use parking_lot::Mutex;

use super::keys::Key;
use super::own::with;
use crate::certificates::OwnAuthority;
use crate::driver::Driver;

/// A host name that is guaranteed not to exist (RFC 6761, section 6.4).
const OTHER_HOST: &str = "other-host.invalid";

/// A cache of invalid certificates, one per kind.
#[derive(Default)]
pub(super) struct Made(Mutex<Vec<(WrongCertificate, Issued)>>);

impl Made {
    /// Returns the TLS configuration for one client, in place of that of `key`. It is not shared,
    /// because a client that resumed a session would not be sent a certificate.
    pub(super) fn instead_of(
        &self,
        key: &Key,
        own: &OwnAuthority,
        (fault, wrong): (FaultId, WrongCertificate),
        driver: &Arc<Driver>,
    ) -> Result<Arc<ServerConfig>, String> {
        let issued = self.issued(own, wrong).map_err(|error| error.to_string())?;
        let mut config = with(key, issued)?;
        let certificate = config.cert_resolver.clone();
        config.cert_resolver =
            Arc::new(Told { certificate, fault, driver: driver.clone(), once: Once::new() });
        Ok(Arc::new(config))
    }

    fn issued(&self, own: &OwnAuthority, wrong: WrongCertificate) -> Result<Issued, AuthorityError> {
        let mut made = self.0.lock();
        if let Some((_, issued)) = made.iter().find(|(kind, _)| *kind == wrong) {
            return Ok(issued.clone());
        }
        let issued = issue(own, wrong)?;
        made.push((wrong, issued.clone()));
        Ok(issued)
    }
}

fn issue(own: &OwnAuthority, wrong: WrongCertificate) -> Result<Issued, AuthorityError> {
    let now = SystemTime::now();
    let validity = Validity::days(now, own.days);
    match wrong {
        WrongCertificate::UnknownAuthority => Authority::new(now)?.server(&own.hosts, validity),
        WrongCertificate::OtherHost => own.authority.server(&[OTHER_HOST.to_owned()], validity),
    }
}

/// Reports to the world when a client is sent the certificate. A client that only opens a TCP
/// connection does not count.
#[derive(Debug)]
struct Told {
    certificate: Arc<dyn ResolvesServerCert>,
    fault: FaultId,
    driver: Arc<Driver>,
    /// A handshake may resolve the certificate twice.
    once: Once,
}

impl ResolvesServerCert for Told {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let fault = self.fault;
        self.once.call_once(|| {
            self.driver.with("certificate", |state| state.input(Input::WrongCertificate { fault }));
        });
        self.certificate.resolve(client)
    }
}
