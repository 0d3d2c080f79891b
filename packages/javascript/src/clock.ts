// The cluster's clock.

import type { Api } from "./api.js";
import type { Time } from "./line.js";

interface Now {
  elapsedMs: number;
  timeMs: number;
  paused: boolean;
}

/** The cluster's clock. By default it follows real time. */
export class Clock {
  constructor(private readonly api: Api) {}

  /**
   * Advances the clock immediately. Timers that become due fire in order, each at its scheduled
   * time.
   */
  async advance(by: Time): Promise<void> {
    await this.api.post(["clock", "advance"], { by });
  }

  /** Pauses the clock. Requests are still served. */
  async pause(): Promise<void> {
    await this.api.post(["clock", "pause"]);
  }

  /** Resumes a paused clock. */
  async resume(): Promise<void> {
    await this.api.post(["clock", "resume"]);
  }

  /** Sets the speed of the clock, as a multiple of real time. */
  async scale(scale: number): Promise<void> {
    await this.api.post(["clock", "scale"], { scale });
  }

  /** The cluster time since the cluster started, in milliseconds. */
  get elapsed(): Promise<number> {
    return this.#now().then((now) => now.elapsedMs);
  }

  /** The cluster's wall-clock time. */
  get now(): Promise<Date> {
    return this.#now().then((now) => new Date(now.timeMs));
  }

  /** Whether the clock is paused. */
  get paused(): Promise<boolean> {
    return this.#now().then((now) => now.paused);
  }

  #now(): Promise<Now> {
    return this.api.get(["clock"]);
  }
}
