/** Replaces {@code org.testcontainers.containers.KafkaContainer}. */
package klamm.testcontainers.containers;
