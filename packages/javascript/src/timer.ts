// Timers that run in real time, even if the test uses fake timers.
//
// Jest, Vitest and node:test replace the timer functions, the clocks and `node:timers`, possibly
// before this package is loaded. They cannot replace the timeout of a socket.

import { Socket } from "node:net";
import { MessageChannel } from "node:worker_threads";

/** The longest delay that Node.js supports. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** Calls a function after a delay, and returns a function that cancels the call. */
export function schedule(delayMs: number, callback: () => void): () => void {
  const socket = new Socket();
  // The timeout of a socket does not keep the process alive, but an open port does.
  const { port1: port } = new MessageChannel();
  port.ref();
  const cancel = () => {
    socket.setTimeout(0);
    port.close();
  };
  socket.setTimeout(Math.min(Math.max(delayMs, 1), MAX_DELAY_MS), () => {
    cancel();
    callback();
  });
  return cancel;
}

/** Resolves after a delay. */
export function sleep(delayMs: number): Promise<void> {
  return new Promise((resolve) => schedule(delayMs, resolve));
}
