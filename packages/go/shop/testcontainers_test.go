package shop

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"klamm/testcontainers"
	"klamm/testcontainers/modules/kafka"
)

const image = "confluentinc/confluent-local:7.5.0"

func TestContainerAppliesItsOptionsAndKeepsDataAcrossARestart(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	jaas := `KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b"; };`
	container, err := kafka.Run(t.Context(), image, kafka.WithClusterID("shop"),
		testcontainers.WithFiles(testcontainers.ContainerFile{Reader: strings.NewReader(jaas), ContainerFilePath: "/jaas"}),
		testcontainers.WithEnv(map[string]string{
			"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT",
			"KAFKA_SASL_ENABLED_MECHANISMS":        "PLAIN",
			"KAFKA_OPTS":                           "-Djava.security.auth.login.config=/jaas",
			"KAFKA_NUM_PARTITIONS":                 "4",
			"OTHER":                                "${<&",
		}))
	testcontainers.CleanupContainer(t, container)
	must(err)
	cluster := container.Cluster().For(t)
	brokers, err := container.Brokers(t.Context())
	must(err)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.SASL(plain.Auth{User: "a", Pass: "b"}.AsMechanism()),
		kgo.DefaultProduceTopic("orders"), kgo.AllowAutoTopicCreation(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	must(err)
	defer client.Close()
	must(client.ProduceSync(t.Context(), kgo.StringRecord("tea")).FirstErr())

	must(container.Stop(t.Context(), nil))
	if container.IsRunning() {
		t.Error("the stopped container is running")
	}
	must(container.Start(t.Context()))
	cluster.Expect(`topic orders partitions=4`)
	if records := cluster.RecordsOf(1, "orders", 0); len(records) != 1 {
		t.Errorf("got %v", records)
	}
	if _, _, err := container.Exec(t.Context(), []string{"ls"}); !errors.Is(err, testcontainers.ErrNeedsDocker) {
		t.Errorf("Exec returned %v", err)
	}
}

func TestContainerFailsIfItsBoundPortIsTaken(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	ports := testcontainers.WithExposedPorts(fmt.Sprintf("%d:9093/tcp", taken.Addr().(*net.TCPAddr).Port))
	container, err := kafka.Run(t.Context(), image, ports)
	testcontainers.CleanupContainer(t, container)
	if err == nil || !strings.Contains(err.Error(), "already in use") {
		t.Errorf("got %v", err)
	}
}
