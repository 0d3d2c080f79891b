package klamm

import (
	"fmt"
	"net/url"
)

// RegisterSchema registers a schema as the next version of a subject, such as "orders-value", and returns its ID. The
// optional type is "AVRO", which is the default, "JSON" or "PROTOBUF". If the Schema Registry rejects the schema, the
// test fails with the registry's message.
func (c *Cluster) RegisterSchema(subject, schema string, schemaType ...string) int {
	c.api.Helper()
	body := map[string]string{"schema": schema}
	if len(schemaType) > 1 {
		message := fmt.Sprintf("RegisterSchema was given the types %q; pass at most one", schemaType)
		c.api.Fatal(&Error{Name: "INVALID_REQUEST", Message: message})
	} else if len(schemaType) == 1 {
		body["schema_type"] = schemaType[0]
	}
	var registered struct{ ID int }
	c.api.post("/v1/subjects/"+url.PathEscape(subject), body, &registered)
	return registered.ID
}
