//! Invalid certificates, which a broker presents because of a fault.

use std::sync::{Arc, Once};
use std::time::SystemTime;

use klamm_net::tls::ca::{CaError, CertificateAuthority, IssuedCertificate, Validity};
use klamm_net::tls::rustls::ServerConfig;
use klamm_net::tls::rustls::server::{ClientHello, ResolvesServerCert};
use klamm_net::tls::rustls::sign::CertifiedKey;
use klamm_world::fault::WrongCertificate;
use klamm_world::{FaultId, Input};
use parking_lot::Mutex;

use super::generated::config_with_certificate;
use super::keys::KeyMaterial;
use crate::config::certificates::GeneratedCa;
use crate::driver::Driver;

/// A host name that is guaranteed not to exist (RFC 6761, section 6.4).
const OTHER_HOST: &str = "other-host.invalid";

/// A cache of invalid certificates, one per kind.
#[derive(Default)]
pub(super) struct InvalidCertificates(Mutex<Vec<(WrongCertificate, IssuedCertificate)>>);

impl InvalidCertificates {
    /// Returns the TLS configuration for one client, in place of that of `key`. It is not shared,
    /// because a client that resumed a session would not be sent a certificate.
    pub(super) fn server_config(
        &self,
        key: &KeyMaterial,
        generated_ca: &GeneratedCa,
        (fault, invalid): (FaultId, WrongCertificate),
        driver: &Arc<Driver>,
    ) -> Result<Arc<ServerConfig>, String> {
        let issued = self.issued(generated_ca, invalid).map_err(|error| error.to_string())?;
        let mut config = config_with_certificate(key, issued)?;
        let certificate = config.cert_resolver.clone();
        config.cert_resolver =
            Arc::new(ReportingResolver { certificate, fault, driver: driver.clone(), once: Once::new() });
        Ok(Arc::new(config))
    }

    fn issued(
        &self,
        generated_ca: &GeneratedCa,
        invalid: WrongCertificate,
    ) -> Result<IssuedCertificate, CaError> {
        let mut cache = self.0.lock();
        if let Some((_, issued)) = cache.iter().find(|(kind, _)| *kind == invalid) {
            return Ok(issued.clone());
        }
        let issued = issue(generated_ca, invalid)?;
        cache.push((invalid, issued.clone()));
        Ok(issued)
    }
}

fn issue(generated_ca: &GeneratedCa, invalid: WrongCertificate) -> Result<IssuedCertificate, CaError> {
    let now = SystemTime::now();
    let validity = Validity::days(now, generated_ca.days);
    match invalid {
        WrongCertificate::UnknownAuthority => {
            CertificateAuthority::new(now)?.issue_server(&generated_ca.hosts, validity)
        }
        WrongCertificate::OtherHost => generated_ca.ca.issue_server(&[OTHER_HOST.to_owned()], validity),
    }
}

/// Reports to the world when a client is sent the certificate. A client that only opens a TCP
/// connection does not count.
#[derive(Debug)]
struct ReportingResolver {
    certificate: Arc<dyn ResolvesServerCert>,
    fault: FaultId,
    driver: Arc<Driver>,
    /// A handshake may resolve the certificate twice.
    once: Once,
}

impl ResolvesServerCert for ReportingResolver {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let fault = self.fault;
        self.once.call_once(|| {
            self.driver.with("certificate", |state| state.input(Input::WrongCertificate { fault }));
        });
        self.certificate.resolve(client)
    }
}
