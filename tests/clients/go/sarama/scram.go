package main

import (
	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

// conversation implements SCRAM, which sarama leaves to its users, with the library from sarama's examples.
type conversation struct{ *scram.ClientConversation }

func newConversation() sarama.SCRAMClient { return &conversation{} }

func (c *conversation) Begin(user, password, authorization string) error {
	client, err := scram.SHA512.NewClient(user, password, authorization)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}
