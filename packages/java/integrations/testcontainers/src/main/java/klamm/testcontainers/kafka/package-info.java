/** Replaces the package {@code org.testcontainers.kafka}. */
package klamm.testcontainers.kafka;
