package klamm

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"strings"
)

// Client holds a user's connection settings, in the types that Go Kafka clients accept.
type Client struct {
	// Username and Password are the SASL/PLAIN credentials. They are empty if SASL is disabled.
	Username, Password string
	// TLS trusts the cluster's CA and has the user's client certificate. It is nil if TLS is disabled.
	TLS *tls.Config
}

// Client returns the connection settings of a user added with [User], or of the first user if user is empty.
// They are empty for a plaintext cluster.
//
//	alice := cluster.Client("alice")
//	kgo.NewClient(
//		kgo.SeedBrokers(cluster.Addresses()...),
//		kgo.DialTLSConfig(alice.TLS),
//		kgo.SASL(plain.Auth{User: alice.Username, Pass: alice.Password}.AsMechanism()),
//	)
func (c *Cluster) Client(user string) Client {
	c.api.Helper()
	c.api.takeTurn()
	client, err := c.api.process.client(user)
	if err != nil {
		c.api.Fatal(err)
	}
	return client
}

func (s *klammProcess) client(user string) (Client, error) {
	if user == "" && s.ready.Client == nil {
		return Client{}, nil
	}
	if s.ready.Client != nil && s.ready.ClientFiles == nil {
		message := fmt.Sprintf("the cluster uses %s with your own settings, so klamm has no client settings; combine Addresses with your credentials", s.ready.Client["security.protocol"])
		return Client{}, &Error{Name: "UNKNOWN_USER", Message: message}
	}
	if user == "" && len(s.ready.Users) > 0 {
		user = s.ready.Users[0]
	}
	files, isKnown := s.ready.ClientFiles[user]
	if !isKnown {
		message := fmt.Sprintf("unknown user %q; known users: [%s]; add one with klamm.User(name, password)", user, strings.Join(s.ready.Users, ", "))
		return Client{}, &Error{Name: "UNKNOWN_USER", Message: message}
	}
	text, err := os.ReadFile(files + "-librdkafka.json")
	if err != nil {
		return Client{}, err
	}
	var config map[string]string
	if err := json.Unmarshal(text, &config); err != nil {
		return Client{}, err
	}
	client := Client{Username: config["sasl.username"], Password: config["sasl.password"]}
	caPEM, hasTLS := config["ssl.ca.pem"]
	if !hasTLS {
		return client, nil
	}
	certificate, err := tls.X509KeyPair([]byte(config["ssl.certificate.pem"]), []byte(config["ssl.key.pem"]))
	if err != nil {
		return Client{}, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(caPEM))
	client.TLS = &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{certificate}}
	return client, nil
}
