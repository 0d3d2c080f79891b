package common

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"os"
)

// Login holds the TLS and SASL settings for a secured cluster. It is empty for an unsecured one.
type Login struct {
	User, Password string
	TLS            *tls.Config
}

// ReadLogin reads the librdkafka settings written by `klamm serve --secure`. The generated Go files would
// have to be compiled in, so they are not used.
func ReadLogin() Login {
	files := os.Getenv("KLAMM_CLIENT_SETTINGS")
	if files == "" {
		return Login{}
	}
	text, err := os.ReadFile(files + "-librdkafka.json")
	Must(err, "settings")
	var written map[string]string
	Must(json.Unmarshal(text, &written), "settings")
	login := Login{User: written["sasl.username"], Password: written["sasl.password"]}
	if authority := written["ssl.ca.pem"]; authority != "" {
		certificate, err := tls.X509KeyPair([]byte(written["ssl.certificate.pem"]), []byte(written["ssl.key.pem"]))
		Must(err, "certificate")
		authorities := x509.NewCertPool()
		Check(authorities.AppendCertsFromPEM([]byte(authority)), "no authority in %s", authority)
		login.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: authorities}
	}
	return login
}
