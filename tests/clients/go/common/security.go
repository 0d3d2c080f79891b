package common

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"os"
)

// SecurityConfig holds the TLS and SASL settings for a secured cluster. It is empty for an unsecured one.
type SecurityConfig struct {
	User, Password string
	TLS            *tls.Config
}

// ReadSecurityConfig reads the librdkafka settings written by `klamm serve --secure`. The generated Go files would
// have to be compiled in, so they are not used.
func ReadSecurityConfig() SecurityConfig {
	files := os.Getenv("KLAMM_CLIENT_SETTINGS")
	if files == "" {
		return SecurityConfig{}
	}
	text, err := os.ReadFile(files + "-librdkafka.json")
	Must(err, "settings")
	var written map[string]string
	Must(json.Unmarshal(text, &written), "settings")
	security := SecurityConfig{User: written["sasl.username"], Password: written["sasl.password"]}
	if caPEM := written["ssl.ca.pem"]; caPEM != "" {
		certificate, err := tls.X509KeyPair([]byte(written["ssl.certificate.pem"]), []byte(written["ssl.key.pem"]))
		Must(err, "certificate")
		rootCAs := x509.NewCertPool()
		Check(rootCAs.AppendCertsFromPEM([]byte(caPEM)), "no authority in %s", caPEM)
		security.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: rootCAs}
	}
	return security
}
