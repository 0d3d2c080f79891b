// Starts an image with the Kafka module of Testcontainers for Go, prints the bootstrap server, and
// removes the container when stdin closes.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"

	"github.com/testcontainers/testcontainers-go/modules/kafka"
)

func main() {
	if err := run(context.Background(), os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, image string) error {
	container, err := kafka.Run(ctx, image)
	if err != nil {
		return err
	}
	brokers, err := container.Brokers(ctx)
	if err != nil {
		return err
	}
	fmt.Println(brokers[0])
	if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
		return err
	}
	return container.Terminate(ctx)
}
