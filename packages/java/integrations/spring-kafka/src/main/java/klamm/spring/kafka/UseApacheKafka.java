package klamm.spring.kafka;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Keeps a class with {@code @EmbeddedKafka} on Apache Kafka, for example to load a broker plugin.
 * The system property {@code klamm.embedded-kafka.enabled=false} does so for all classes.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface UseApacheKafka {}
