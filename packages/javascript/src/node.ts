// Lifecycle control of brokers and controllers.

import type { Api } from "./api.js";
import { BrokerIdNotRegisteredError } from "./errors.js";
import type { NodeState } from "./state.js";

/** A broker or a controller. */
export class Node {
  constructor(
    private readonly api: Api,
    readonly id: number,
    private readonly role: NodeState["role"],
  ) {}

  /** The node's current state. */
  get state(): Promise<NodeState> {
    return this.#state();
  }

  /** Whether the process is running. */
  get up(): Promise<boolean> {
    return this.#state().then((state) => state.up);
  }

  /** Kills the process. Written data survives, even if it was not flushed. */
  crash(): Promise<void> {
    return this.#do("crash");
  }

  /** Simulates a power loss. Flushed data survives. */
  powerLoss(): Promise<void> {
    return this.#do("power-loss");
  }

  /**
   * Simulates a power loss after which nothing responds. Connections stay open and new ones time
   * out, until the node is started.
   */
  silentPowerLoss(): Promise<void> {
    return this.#do("silent-power-loss");
  }

  /** Shuts the node down gracefully. A broker first transfers its partition leaderships. */
  stop(): Promise<void> {
    return this.#do("stop");
  }

  /** Starts a stopped node with its previous disk and port. */
  start(): Promise<void> {
    return this.#do("start");
  }

  /** Restarts the node, with a graceful shutdown first if it is running. */
  restart(): Promise<void> {
    return this.#do("restart");
  }

  /** Freezes the process, like SIGSTOP. Its connections stay open. */
  pause(): Promise<void> {
    return this.#do("pause");
  }

  /** Resumes a paused node and delivers its pending input. */
  resume(): Promise<void> {
    return this.#do("resume");
  }

  async #state(): Promise<NodeState> {
    const nodes = (await this.api.get<NodeState[]>(["nodes"])).filter((node) => node.role === this.role);
    const found = nodes.find((node) => node.id === this.id);
    if (found) return found;
    const message = `unknown ${this.role} ${this.id}; known IDs: ${nodes.map((node) => node.id).join(", ")}`;
    throw new BrokerIdNotRegisteredError({ error: "BROKER_ID_NOT_REGISTERED", message });
  }

  async #do(what: string): Promise<void> {
    await this.#state();
    await this.api.post(["nodes", this.id, what]);
  }
}
