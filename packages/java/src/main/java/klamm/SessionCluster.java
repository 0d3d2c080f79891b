package klamm;

import java.util.function.Consumer;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;

/** A cluster that JUnit stops at the end of the test run. */
@SuppressWarnings("deprecation") // Before 5.13, JUnit closes only a CloseableResource.
final class SessionCluster implements AutoCloseable, Store.CloseableResource {
  private static final Namespace NAMESPACE = Namespace.create(SessionCluster.class);

  private final Klamm klamm;

  private SessionCluster(Klamm klamm) {
    this.klamm = klamm;
  }

  /** Returns the cluster with these options. Starts it if there is none, or a test has stopped it. */
  static synchronized Klamm get(ExtensionContext context, Consumer<KlammOptions> options) {
    KlammOptions key = new KlammOptions();
    options.accept(key);
    Store store = context.getRoot().getStore(NAMESPACE);
    SessionCluster cluster = store.get(key.arguments(), SessionCluster.class);
    if (cluster == null || cluster.klamm.isStopped()) {
      cluster = new SessionCluster(Klamm.start(options));
      store.put(key.arguments(), cluster);
    }
    return cluster.klamm;
  }

  @Override
  public void close() {
    klamm.stop();
  }
}
