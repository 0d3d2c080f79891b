/** Runs the engine in a web worker to keep the UI responsive. */

import { XzReadableStream } from "xz-decompress";
import { fromBase64 } from "./parts";
import { joinStreams } from "./streams";

interface Exports {
  memory: WebAssembly.Memory;
  klamm_allocate(length: number): number;
  klamm_ask(): number;
  klamm_answer(): number;
  klamm_answer_len(): number;
  klamm_free(): void;
}

type Message = { module: string } | { id: number; request: unknown };

let module: Promise<WebAssembly.Module>;
let engine: Promise<Exports> | undefined;

async function instantiate(): Promise<Exports> {
  const instance = await WebAssembly.instantiate(await module);
  return instance.exports as unknown as Exports;
}

/** Decodes the module that `pack.js` packed. */
async function unpacked(text: string): Promise<ArrayBuffer> {
  const streams = new Response(new XzReadableStream(new Blob([fromBase64(text)]).stream()));
  return joinStreams(new Uint8Array(await streams.arrayBuffer())).buffer;
}

function readResponse(exports: Exports): unknown {
  const bytes = new Uint8Array(exports.memory.buffer, exports.klamm_answer(), exports.klamm_answer_len());
  return JSON.parse(new TextDecoder().decode(bytes));
}

async function handle(id: number, request: unknown): Promise<unknown> {
  engine ??= instantiate();
  const exports = await engine;
  postMessage({ id });
  const text = new TextEncoder().encode(JSON.stringify(request));
  const pointer = exports.klamm_allocate(text.length);
  new Uint8Array(exports.memory.buffer, pointer, text.length).set(text);
  try {
    exports.klamm_ask();
    return readResponse(exports);
  } catch {
    // A panic kills the instance, but leaves the error in the response buffer.
    engine = undefined;
    return readResponse(exports);
  } finally {
    if (engine) exports.klamm_free();
  }
}

addEventListener("message", async ({ data }: MessageEvent<Message>) => {
  if ("module" in data) {
    module = unpacked(data.module).then((bytes) => WebAssembly.compile(bytes));
    return;
  }
  try {
    postMessage({ id: data.id, response: await handle(data.id, data.request) });
  } catch (error) {
    postMessage({ id: data.id, response: { error: `The engine failed to run in this browser: ${error}` } });
  }
});
