// Compresses the engine into a base64 string, and its HTML elements for the binary.

import SevenZip from "7z-wasm";

/** 7-Zip compression settings. The fast one takes a second, and its output is 10% larger. */
const [QUICK, SMALL] = ["-mx1", "-m0=lzma2:x9:fb273:lc3:pb0"];

async function zipped(bytes, type, how) {
  const zip = await SevenZip({ print: () => {} });
  zip.FS.writeFile("page", bytes);
  zip.callMain(["a", `-t${type}`, how, "page.zipped", "page"]);
  return Buffer.from(zip.FS.readFile("page.zipped"));
}

/**
 * Splits the module with the functions of `src/engine/streams.ts`, and returns the streams as LZMA
 * in base64.
 */
export async function packed(module, { unaligned, splitStreams, joinStreams }, isSmall) {
  const plain = unaligned(module);
  const streams = splitStreams(plain);
  if (Buffer.compare(plain, joinStreams(streams)))
    throw new Error("splitting and rejoining the engine changed its bytes");
  return (await zipped(streams, "xz", isSmall ? SMALL : QUICK)).toString("base64");
}

/** Compresses with 7-Zip's gzip encoder. Most other encoders make base64 data larger. */
export async function gzipped(page) {
  const file = await zipped(page, "gzip", "-mx9");
  // Zero the gzip timestamp to make the output reproducible.
  return file.fill(0, 4, 8);
}
