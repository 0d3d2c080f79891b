package klamm.testcontainers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import klamm.Klamm;
import klamm.KlammOptions;
import klamm.TestRun;
import org.testcontainers.containers.ContainerLaunchException;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.lifecycle.Startables;
import org.testcontainers.lifecycle.TestDescription;
import org.testcontainers.lifecycle.TestLifecycleAware;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.MountableFile;

/**
 * A Kafka container that runs klamm as a child process, without Docker. It applies the variables,
 * files and port bindings of the container by the rules of Kafka's images. Methods that need
 * Docker, such as {@code execInContainer}, throw {@link UnsupportedOperationException}.
 *
 * @param <SELF> the type that the {@code with} methods return
 */
public abstract class KlammContainer<SELF extends KlammContainer<SELF>> extends GenericContainer<SELF>
    implements TestLifecycleAware {
  /** The family of an image, which determines how its variables are read. */
  protected enum Vendor {
    /** The images {@code apache/kafka} and {@code apache/kafka-native}. */
    APACHE,
    /** The image {@code confluentinc/cp-kafka}. */
    CONFLUENT
  }

  /** JUnit Jupiter's unique id of a test class, which Testcontainers announces to a static container. */
  private static final Pattern CLASS_ID = Pattern.compile(".*/\\[(nested-)?class[^/]*]");

  private final DockerImageName image;
  private final Vendor vendor;
  private final int clientPort;
  /** The files to copy, by their path in the container. */
  private final Map<String, Transferable> files = new LinkedHashMap<>();
  /** The tests that Testcontainers has announced, by their id. */
  private final Map<String, TestRun> tests = new ConcurrentHashMap<>();

  private Consumer<KlammOptions> options = ignored -> {};
  private volatile RunningService service;

  /**
   * Configures one broker with the defaults of Testcontainers.
   *
   * @param image the name of the image that this container replaces
   * @param vendor the image's family
   * @param clientPort the container port of the listener {@code PLAINTEXT}
   * @param brokerPort the container port of the listener {@code BROKER}
   */
  @SuppressWarnings("this-escape")
  protected KlammContainer(DockerImageName image, Vendor vendor, int clientPort, int brokerPort) {
    super(image);
    this.image = image;
    this.vendor = vendor;
    this.clientPort = clientPort;
    addExposedPort(clientPort);
    addEnv("KAFKA_LISTENERS", "PLAINTEXT://0.0.0.0:" + clientPort + ",BROKER://0.0.0.0:" + brokerPort);
    addEnv("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
    addEnv("KAFKA_INTER_BROKER_LISTENER_NAME", "BROKER");
    addEnv("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER");
    addEnv("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "1");
    addEnv("KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS", "1");
    addEnv("KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR", "1");
    addEnv("KAFKA_TRANSACTION_STATE_LOG_MIN_ISR", "1");
    addEnv("KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS", "0");
  }

  /**
   * Adds options of klamm, such as topics.
   *
   * @param more for example {@code options -> options.topic("orders", 6, 1)}
   * @return this container
   */
  public SELF withKlammOptions(Consumer<KlammOptions> more) {
    options = options.andThen(more);
    return self();
  }

  /**
   * Not supported, because other containers cannot connect to klamm.
   *
   * @param listener the address for other containers
   * @return never
   */
  public SELF withListener(String listener) {
    throw new UnsupportedOperationException(
        this + " cannot open " + listener + " in a Docker network; use Testcontainers with klamm's image");
  }

  /**
   * Not supported, because other containers cannot connect to klamm.
   *
   * @param listener the address for other containers
   * @param advertisedListener the address to advertise
   * @return never
   */
  public SELF withListener(String listener, Supplier<String> advertisedListener) {
    return withListener(listener);
  }

  /**
   * Returns the cluster, to inject faults or inspect it.
   *
   * @return the running cluster
   */
  public Klamm getKlamm() {
    return running().klamm();
  }

  /**
   * Returns the broker's address, for {@code bootstrap.servers}.
   *
   * @return {@code localhost:PORT}
   */
  public String getBootstrapServers() {
    return getHost() + ":" + getMappedPort(clientPort);
  }

  @Override
  public synchronized void start() {
    if (service != null) {
      return;
    }
    if (!getDependencies().isEmpty()) {
      Startables.deepStart(getDependencies()).join();
    }
    configure();
    if (getNetwork() != null) {
      String message = this + " is not attached to its Docker network, so other containers cannot connect to it";
      System.getLogger("klamm").log(System.Logger.Level.WARNING, message);
    }
    ComposeService compose =
        new ComposeService(
            vendor == Vendor.APACHE ? "apache/kafka" : "confluentinc/cp-kafka",
            image.getVersionPart(),
            getEnvMap(),
            getPortBindings(),
            files,
            getBinds());
    try {
      service = compose.start(options);
    } catch (RuntimeException e) {
      throw new ContainerLaunchException("cannot start " + this + ": " + e.getMessage(), e);
    }
    String message = "klamm runs in place of " + getDockerImageName() + " at " + getKlamm().bootstrapServers();
    System.getLogger("klamm").log(System.Logger.Level.INFO, message);
  }

  @Override
  public synchronized void stop() {
    if (service != null) {
      service.stop();
      service = null;
    }
  }

  @Override
  public void beforeTest(TestDescription description) {
    // The tests of a class take their own turns; see StaticContainerExtension.
    if (!CLASS_ID.matcher(description.getTestId()).matches()) {
      TestRun run = TestRun.start(description.getFilesystemFriendlyName(), clustersOf(List.of(this)));
      tests.put(description.getTestId(), run);
    }
  }

  /** Writes a report if the test or the class failed, and fails it if a fault never fired. */
  @Override
  public void afterTest(TestDescription description, Optional<Throwable> failure) {
    TestRun run = tests.remove(description.getTestId());
    if (run != null) {
      run.finish(failure.orElse(null));
      return;
    }
    for (Klamm klamm : clustersOf(List.of(this))) {
      failure.ifPresentOrElse(thrown -> klamm.report(description.getFilesystemFriendlyName(), thrown), klamm::end);
    }
  }

  /** Returns the clusters of the objects that are running klamm containers. */
  static List<Klamm> clustersOf(Collection<?> containers) {
    List<Klamm> clusters = new ArrayList<>();
    for (Object candidate : containers) {
      RunningService running = candidate instanceof KlammContainer<?> container ? container.service : null;
      if (running != null) {
        clusters.add(running.klamm());
      }
    }
    return clusters;
  }

  @Override
  public SELF withCopyFileToContainer(MountableFile file, String containerPath) {
    return withCopyToContainer(file, containerPath);
  }

  @Override
  public SELF withCopyToContainer(Transferable content, String containerPath) {
    files.put(containerPath, content);
    return self();
  }

  @Override
  public String getHost() {
    return "localhost";
  }

  @Override
  public Integer getMappedPort(int containerPort) {
    return running().hostPort(containerPort);
  }

  @Override
  public boolean isCreated() {
    return isRunning();
  }

  @Override
  public boolean isRunning() {
    return service != null;
  }

  @Override
  public String getContainerId() {
    return isRunning() ? "klamm-" + getMappedPort(clientPort) : null;
  }

  @Override
  public String getContainerName() {
    return getContainerId();
  }

  @Override
  public String getDockerImageName() {
    return image.asCanonicalNameString();
  }

  @Override
  public DockerClient getDockerClient() {
    throw needsDocker();
  }

  @Override
  public InspectContainerResponse getContainerInfo() {
    throw needsDocker();
  }

  @Override
  public String toString() {
    return "klamm in place of " + getDockerImageName();
  }

  private RunningService running() {
    RunningService running = service;
    if (running == null) {
      throw new IllegalStateException(this + " is not running; call start(), or annotate the field with @Container");
    }
    return running;
  }

  private UnsupportedOperationException needsDocker() {
    return new UnsupportedOperationException(
        this + " has no Docker container to inspect or run commands in; use getKlamm() or an admin client");
  }
}
