/**
 * A Kafka-compatible cluster for tests, which can crash brokers, drop responses and advance the
 * clock.
 *
 * <p>Use {@link klamm.KlammTest} with a parameter of type {@link klamm.Klamm}, or call {@link
 * klamm.Klamm#start()}.
 */
package klamm;
