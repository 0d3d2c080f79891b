/**
 * The large parts of a report, which are gzipped and in base64. Their elements follow the program,
 * so the report shows its findings before the browser has parsed them.
 */

/** Returns the base64 text of a part. */
export async function partText(name: string): Promise<string> {
  if (document.readyState === "loading") {
    await new Promise((done) => document.addEventListener("DOMContentLoaded", done));
  }
  const text = document.getElementById(`part-${name}`)?.textContent;
  if (!text) throw new Error(`The file is incomplete: it lacks the part "${name}". Download it again.`);
  return text;
}

export function fromBase64(text: string): Uint8Array<ArrayBuffer> {
  const letters = atob(text);
  const bytes = new Uint8Array(letters.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = letters.charCodeAt(at);
  return bytes;
}

/** Decodes a part that is JSON. */
export async function readPart(name: string): Promise<unknown> {
  const gzipped = new Blob([fromBase64(await partText(name))]);
  return new Response(gzipped.stream().pipeThrough(new DecompressionStream("gzip"))).json();
}
