package klamm;

/** A handle that controls a broker or controller process. */
public final class Node {
  private final Api api;
  private final int id;

  Node(Api api, int id) {
    this.api = api;
    this.id = id;
  }

  /**
   * Returns the node ID.
   *
   * @return brokers have 1, 2, 3 …, controllers 100, 101 …
   */
  public int id() {
    return id;
  }

  /** Kills the process. Written data survives, even if it was not flushed. */
  public void crash() {
    act("crash");
  }

  /** Simulates a power loss. Flushed data survives. */
  public void powerLoss() {
    act("power-loss");
  }

  /**
   * Simulates a power loss after which nothing responds. Connections stay open and new ones time
   * out, until the node is started.
   */
  public void silentPowerLoss() {
    act("silent-power-loss");
  }

  /** Shuts the node down gracefully. A broker first transfers its partition leaderships. */
  public void stop() {
    act("stop");
  }

  /** Starts a stopped node with its previous disk and port. */
  public void start() {
    act("start");
  }

  /** Restarts the node, with a graceful shutdown first if it is running. */
  public void restart() {
    act("restart");
  }

  /** Freezes the process, like SIGSTOP. Its connections stay open. */
  public void pause() {
    act("pause");
  }

  /** Resumes the node after {@link #pause()} and delivers its pending input. */
  public void resume() {
    act("resume");
  }

  /**
   * Returns whether the process is running.
   *
   * @return true if it is running or paused
   */
  public boolean isUp() {
    return state().up();
  }

  /**
   * Returns the node's current state.
   *
   * @return a snapshot of the node
   */
  public NodeState state() {
    return NodeState.of(api.get("/v1/nodes/" + id));
  }

  private void act(String what) {
    api.post("/v1/nodes/" + id + "/" + what);
  }
}
