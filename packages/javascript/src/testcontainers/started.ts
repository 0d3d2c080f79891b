// The running container.

import type { Cluster } from "../cluster.js";
import { KlammError } from "../errors.js";
import { failAlongside } from "../runner.js";
import { needsDocker } from "./docker.js";

/** The host that clients connect to. */
const HOST = "localhost";
const COPY_EARLIER = "copy the files before start()";

interface Details {
  id: string;
  name: string;
  labels: Record<string, string>;
  removeFiles: () => void;
}

/** A container that has been stopped. */
export interface StoppedKafkaContainer {
  getId(): string;
}

/** A running broker with the API of Testcontainers' `StartedKafkaContainer`. */
export class StartedKafkaContainer implements AsyncDisposable {
  #isRunning = true;

  constructor(
    /** The cluster, for faults, the clock and inspection. */
    readonly cluster: Cluster,
    private readonly details: Details,
  ) {}

  /** Whether `stop` has not been called yet. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  getHost(): string {
    return HOST;
  }

  getHostname(): string {
    return HOST;
  }

  /** Returns the port on this machine of the listener that has this port in the container. */
  getMappedPort(port: number | `${number}/tcp`, _protocol?: string): number {
    const mapped = this.cluster.containerPorts[Number.parseInt(String(port), 10)];
    if (mapped === undefined) {
      const ports = Object.keys(this.cluster.containerPorts).join(", ");
      throw new KlammError(`no broker listener has port ${port}; the listeners have the ports ${ports}`);
    }
    return mapped;
  }

  getFirstMappedPort(): number {
    return this.getMappedPort(9093);
  }

  getId(): string {
    return this.details.id;
  }

  getName(): string {
    return this.details.name;
  }

  getLabels(): Record<string, string> {
    return this.details.labels;
  }

  getNetworkNames(): string[] {
    return [];
  }

  /** Restarts the broker. It keeps its data and its ports. */
  async restart(_options?: unknown): Promise<void> {
    for (const { id, role } of (await this.cluster.snapshot()).cluster.nodes) {
      if (role === "broker") await this.cluster.broker(id).restart();
    }
    await this.cluster.waitUntil(async () => (await this.cluster.snapshot()).cluster.ready);
  }

  /**
   * Stops the broker.
   *
   * @throws ExpectationError if a fault never fired
   */
  async stop(_options?: unknown): Promise<StoppedKafkaContainer> {
    this.#isRunning = false;
    try {
      await this.cluster.close();
    } finally {
      this.details.removeFiles();
    }
    return { getId: () => this.getId() };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop().catch(failAlongside);
  }

  commit = needsDocker("commit");
  copyArchiveFromContainer = needsDocker("copyArchiveFromContainer");
  copyArchiveToContainer = needsDocker("copyArchiveToContainer", COPY_EARLIER);
  copyContentToContainer = needsDocker("copyContentToContainer", COPY_EARLIER);
  copyDirectoriesToContainer = needsDocker("copyDirectoriesToContainer", COPY_EARLIER);
  copyFilesToContainer = needsDocker("copyFilesToContainer", COPY_EARLIER);
  exec = needsDocker("exec", "use an admin client, or container.cluster.createTopic()");
  getIpAddress = needsDocker("getIpAddress", "use getHost() and getMappedPort()");
  getNetworkId = needsDocker("getNetworkId");
  logs = needsDocker("logs", "klamm prints its log to stderr");
}
