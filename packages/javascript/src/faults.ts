// Fault injection and fault handles.

import type { Api } from "./api.js";
import { RequestWords } from "./generated.js";
import { Line, type Scalar, type Time } from "./line.js";
import type { SentRequest } from "./requests.js";
import { type FaultState, inject } from "./session.js";

/** A fault that was injected. */
export class Fault {
  constructor(
    private readonly api: Api,
    readonly id: number,
    readonly text: string,
  ) {}

  /** The number of times the fault has fired. */
  get fired(): Promise<number> {
    return this.#now().then((now) => now.fired);
  }

  /** The number of messages that the fault currently holds. */
  get held(): Promise<number> {
    return this.#now().then((now) => now.held);
  }

  /** Whether the fault can still fire. */
  get armed(): Promise<boolean> {
    return this.#now().then((now) => now.armed);
  }

  /** Waits in real time until the fault has fired at least `times` times. */
  async waitUntilFired(times = 1, { timeout = "30s" }: { timeout?: Time } = {}): Promise<void> {
    await this.api.get(["faults", this.id, "fired"], { times, timeout });
  }

  /** Removes the fault and releases the messages that it holds. */
  async heal(): Promise<void> {
    await this.api.delete(["faults", this.id]);
  }

  #now(): Promise<FaultState> {
    return this.api.get(["faults", this.id]);
  }
}

/** The faults of a cluster. */
export class Faults {
  constructor(private readonly api: Api) {}

  /** Injects faults with a step, such as `"cut 1 100"` or `step.cut(1, 100)`. */
  async inject(step: string | Line): Promise<Fault[]> {
    const faults = await inject(this.api, typeof step === "string" ? step : [step]);
    return faults.map(({ id, text }) => new Fault(this.api, id, text));
  }

  /** Heals all faults and releases the messages that they hold. */
  async heal(): Promise<void> {
    await this.api.delete(["faults"]);
  }

  /** @internal Sends the query of {@link Requests.waitForRequests}. */
  listRequests(query: Record<string, Scalar | undefined>): Promise<SentRequest[]> {
    return this.api.get(["requests"], query);
  }
}

/** A request fault builder: add filters, then call an action or list the requests. */
export class Requests extends RequestWords<Requests, Promise<Fault>> {
  constructor(
    private readonly faults: Faults,
    private readonly api: string | undefined,
    private readonly filters: Record<string, Scalar> = {},
  ) {
    super();
  }

  /**
   * Returns the matching requests that clients have sent in this test, oldest first. Rejects if the list would be
   * incomplete.
   */
  requests(): Promise<SentRequest[]> {
    return this.waitForRequests(0);
  }

  /** Waits in real time for at least `count` matching requests, and returns all of them. */
  waitForRequests(count = 1, { timeout = "30s" }: { timeout?: Time } = {}): Promise<SentRequest[]> {
    return this.faults.listRequests({ ...this.filters, api: this.api, count, timeout });
  }

  protected filter(name: string, value: Scalar): Requests {
    return new Requests(this.faults, this.api, { ...this.filters, [name]: value });
  }

  protected async inject(name: string, value: Scalar): Promise<Fault> {
    const [fault] = await this.faults.inject(Line.of("fault", [this.api, { ...this.filters, [name]: value }]));
    return fault as Fault;
  }
}
