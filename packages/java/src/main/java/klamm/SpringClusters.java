package klamm;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.beans.factory.annotation.ParameterResolutionDelegate;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Finds clusters in Spring application contexts. Loaded only if Spring is on the classpath. */
final class SpringClusters {
  private SpringClusters() {}

  /** Returns whether a test, or a class that encloses it, runs with Spring. */
  static boolean isSpringTest(ExtensionContext context) {
    boolean hasExtension =
        AnnotationSupport.findRepeatableAnnotations(context.getTestClass(), ExtendWith.class).stream()
            .flatMap(extend -> Arrays.stream(extend.value()))
            .anyMatch(SpringExtension.class::equals);
    return hasExtension || context.getParent().map(SpringClusters::isSpringTest).orElse(false);
  }

  /** Returns whether Spring injects a parameter, such as one of an {@code @Autowired} constructor. */
  static boolean injects(ParameterContext parameter, ExtensionContext context) {
    return new SpringExtension().supportsParameter(parameter, context);
  }

  /** Returns whether a method can reach the application, through its instance or a parameter. */
  static boolean isUsedBy(ReflectiveInvocationContext<Method> method) {
    Parameter[] parameters = method.getExecutable().getParameters();
    for (int index = 0; index < parameters.length; index++) {
      Class<?> type = parameters[index].getType();
      boolean isInjected = type == Klamm.class || ApplicationContext.class.isAssignableFrom(type);
      if (isInjected || ParameterResolutionDelegate.isAutowirable(parameters[index], index)) {
        return true;
      }
    }
    return method.getTarget().isPresent();
  }

  /** Returns the application of a Spring test, or empty if it fails to load or has no cluster. */
  static Optional<Application> find(ExtensionContext context) {
    try {
      ApplicationContext spring = SpringExtension.getApplicationContext(context);
      return Optional.ofNullable(spring.getBeanProvider(Klamm.class).getIfAvailable())
          .map(klamm -> new Application(spring, klamm));
    } catch (IllegalStateException e) {
      // Spring has already failed the test with this exception.
      return Optional.empty();
    }
  }

  /** An application context and its cluster. */
  record Application(ApplicationContext spring, Klamm klamm) {
    String resolvePlaceholders(String text) {
      return spring.getEnvironment().resolvePlaceholders(text);
    }

    /** Runs an action when the context starts to close. Returns a function that unregisters it. */
    Runnable beforeClose(Runnable action) {
      ApplicationEventMulticaster events =
          spring.getBean(
              AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME, ApplicationEventMulticaster.class);
      ApplicationListener<ApplicationEvent> listener =
          event -> {
            if (event instanceof ContextClosedEvent closed && closed.getApplicationContext().equals(spring)) {
              action.run();
            }
          };
      events.addApplicationListener(listener);
      return () -> events.removeApplicationListener(listener);
    }
  }
}
