/** The base of the Kafka containers that run klamm instead of Docker. */
package klamm.testcontainers;
