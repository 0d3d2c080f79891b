/**
 * Runs tests with Spring's {@code @EmbeddedKafka} on klamm. Spring and JUnit discover this package
 * on the class path, so the tests need no change.
 */
package klamm.spring.kafka;
