package kafka

import "testing"

func TestImageTagSelectsKafkaVersion(t *testing.T) {
	for image, want := range map[string]string{
		"confluentinc/confluent-local:7.5.0":                   "3.5",
		"mirror:5000/confluentinc/cp-kafka:8.1.0@sha256:12.34": "4.1",
		"confluentinc/cp-kafka:5.4.3":                          "3.3",
		"apache/kafka:3.9.1":                                   "3.9",
		"confluentinc/cp-kafka:latest":                         "",
		"example/kafka:1.0":                                    "",
	} {
		if got := kafkaVersion(image); got != want {
			t.Errorf("%s: got %q, want %q", image, got, want)
		}
	}
}
