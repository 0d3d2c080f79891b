// Registers a schema through the Schema Registry's REST API.

import { type IncomingMessage, request } from "node:http";
import { json } from "node:stream/consumers";
import { callTimeout } from "./api.js";
import { SchemaRegistryError } from "./errors.js";

/** The format of a schema. */
export type SchemaType = "AVRO" | "PROTOBUF" | "JSON";

/** The location of a Schema Registry, and the credentials for it. */
export interface Registry {
  url: string;
  /** `USER:PASSWORD`, if the cluster has users. */
  credentials?: string;
}

/** Registers a schema and returns its id. */
export async function registerSchema(
  registry: Registry,
  subject: string,
  schema: string | object,
  schemaType: SchemaType,
): Promise<number> {
  const failure = `cannot register the schema under the subject ${subject}`;
  const body = JSON.stringify({ schema: typeof schema === "string" ? schema : JSON.stringify(schema), schemaType });
  let response: IncomingMessage;
  let result: { id: number; message?: string };
  try {
    response = await post(registry, `/subjects/${encodeURIComponent(subject)}/versions`, body);
    result = (await json(response)) as typeof result;
  } catch (cause) {
    const message = `${failure}: no valid response from the Schema Registry at ${registry.url}: ${cause}`;
    throw new SchemaRegistryError(message, { cause });
  }
  if ((response.statusCode ?? 500) < 400) return result.id;
  throw new SchemaRegistryError(`${failure}: ${result.message} (status ${response.statusCode})`);
}

/** Does not use `fetch`, which tests often replace. */
function post({ url, credentials }: Registry, path: string, body: string): Promise<IncomingMessage> {
  const headers = { "Content-Type": "application/vnd.schemaregistry.v1+json" };
  const seconds = callTimeout();
  const options = { method: "POST", agent: false, headers, auth: credentials, timeout: seconds * 1000 };
  return new Promise((resolve, reject) => {
    const outgoing = request(new URL(path, url), options, resolve);
    outgoing.on("timeout", () => outgoing.destroy(new Error(`the request timed out after ${seconds} s`)));
    outgoing.on("error", reject).end(body);
  });
}
