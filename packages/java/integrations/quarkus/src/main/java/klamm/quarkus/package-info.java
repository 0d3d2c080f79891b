/** Runs Quarkus tests on klamm instead of the Kafka dev service. */
package klamm.quarkus;
