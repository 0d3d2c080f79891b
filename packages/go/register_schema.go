package klamm

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
)

// RegisterSchema registers a schema as the next version of a subject, such as "orders-value", and returns its ID. The
// optional type is "AVRO", which is the default, "JSON" or "PROTOBUF". If the Schema Registry rejects the schema, the
// test fails with the registry's message. On a secured cluster, it authenticates as the first user.
func (c *Cluster) RegisterSchema(subject, schema string, schemaType ...string) int {
	c.api.Helper()
	registration := schemaRegistration{Schema: schema}
	if len(schemaType) > 1 {
		message := fmt.Sprintf("RegisterSchema was given the types %q; pass at most one", schemaType)
		c.api.Fatal(&Error{Name: "INVALID_REQUEST", Message: message})
	} else if len(schemaType) == 1 {
		registration.SchemaType = schemaType[0]
	}
	id, err := c.api.process.registerSchema(c.SchemaRegistryURL()+"/subjects/"+url.PathEscape(subject)+"/versions", registration)
	if err != nil {
		message := fmt.Sprintf("cannot register the schema under the subject %q: %v", subject, err)
		c.api.Fatal(&Error{Name: "SCHEMA_REGISTRY_ERROR", Message: message})
	}
	return id
}

type schemaRegistration struct {
	Schema     string `json:"schema"`
	SchemaType string `json:"schemaType,omitzero"`
}

func (s *klammProcess) registerSchema(address string, registration schemaRegistration) (int, error) {
	body, err := json.Marshal(registration)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, "POST", address, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("Content-Type", "application/vnd.schemaregistry.v1+json")
	// If klamm has no credentials, the registry's response shows whether it requires any.
	if user, err := s.client(""); err == nil && user.Username != "" {
		request.SetBasicAuth(user.Username, user.Password)
	}
	response, err := client.Do(request)
	if err != nil {
		return 0, err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}
	var result struct {
		ID      int
		Message string
	}
	err = json.Unmarshal(text, &result)
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("the Schema Registry responded with status %d: %s", response.StatusCode, cmp.Or(result.Message, string(text)))
	}
	return result.ID, err
}
