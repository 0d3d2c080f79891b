// Builders for the engine's data. Each has defaults, so a test states only the fields that matter.

/** Builds a log from records such as `"a b c@1"`, where `@1` is a leader epoch other than 0. */
export function log(values = "", { start = 0, ...fields } = {}) {
  const records = (values.match(/\S+/g) ?? []).map((record, index) => {
    const [value, epoch = 0] = record.split("@");
    return { offset: start + index, epoch: Number(epoch), value };
  });
  const end = start + records.length;
  const { high_watermark = end } = fields;
  return { start, end, high_watermark, last_stable_offset: high_watermark, records, ...fields };
}

/** Builds `t-0` with a replica for each log, on brokers 1, 2 and so on. Broker 1 is the leader. */
export function partition(logs = [log(), log()], fields = {}) {
  const replicas = logs.map((log, index) => ({ broker: index + 1, log }));
  const isr = replicas.map(({ broker }) => broker);
  return { name: "t-0", leader: 1, leader_epoch: 0, partition_epoch: 0, isr, elr: [], replicas, ...fields };
}

export const state = (partitions = [], fields = {}) => ({
  brokers: [],
  controllers: [],
  partitions,
  faults: [],
  omitted_faults: 0,
  ...fields,
});

export const broker = (id, words = "up") => ({ id, up: words !== "down", words });

export const controller = (id, fields = {}) => ({ id, up: true, paused: false, active: false, ...fields });

export const step = (text, fields = {}) => ({
  kind: "step",
  at_ms: 0,
  text,
  block: [],
  passed: !fields.failures?.length,
  client_results: [],
  client_outcomes: [],
  failures: [],
  trace: [],
  state: state(),
  ...fields,
});

/** Builds a client's successful result. */
export const outcome = (client, operation, fields = {}) => ({
  index: 0,
  client,
  operation,
  status: "succeeded",
  error: null,
  summary: "",
  ...fields,
});

/** Builds a fault that cuts the link between two nodes. */
export const cut = (from, to, one_way = false) => ({ kind: "cut", text: "cut", links: [{ from, to, one_way }] });

export const note = (text, fields = {}) => step(text, { kind: "note", ...fields });

/** Builds a note that asks "Who leads?". */
export const question = (before = "", after = "") =>
  note("Predict: Who leads?", { question: { before, text: "Who leads?", choices: [], after } });

export const expectation = (block, fields = {}) => step("expect", { kind: "expectation", block, ...fields });

/** Builds a run from entries or the text of steps. By default, entry N is on line N. */
export function run(entries, fields = {}) {
  const steps = entries.map((entry, index) => ({
    line: index + 1,
    ...(typeof entry === "string" ? step(entry) : entry),
  }));
  const passed = steps.every((entry) => entry.passed);
  return { id: "T-01", title: "test", version: null, variant: null, passed, steps, ...fields };
}

export const reports = (...runs) => ({ passed: runs.every(({ passed }) => passed), runs });

export const traceEvent = (kind, text = "", fields = {}) => ({
  id: 1,
  cause: null,
  kind,
  topic: null,
  text,
  ...fields,
});

/** Builds a Fetch request that takes 1 ms. A number is a node, and a string is a client. */
export function message(from, to, sent_ms, fields = {}) {
  const node = (endpoint) => (typeof endpoint === "number" ? endpoint : null);
  return {
    from: node(from),
    to: node(to),
    client: [from, to].find((endpoint) => typeof endpoint === "string") ?? null,
    api: "Fetch",
    kind: "request",
    sent_ms,
    arrives_ms: sent_ms + 1,
    delivery: "arrives",
    ...fields,
  };
}

/** Builds a metric from the values of its nodes, such as `{ 1: 5, 2: 0 }`. Its value is their sum. */
export function metric(name, byNode) {
  const series = Object.entries(byNode).map(([node, value]) => ({ node: Number(node), tags: {}, value }));
  return { name, doc: "", value: series.reduce((sum, { value }) => sum + value, 0), series };
}

/** Returns a point in a recorded run whose moments are 100 ms apart. */
export const point = (moment) => ({ moment, at_ms: 100 * moment });

/** Builds a successful request in a recorded run, whose response arrives one moment later. */
export const request = (api, moment = 1, fields = {}) => ({
  id: moment,
  ...point(moment),
  end_moment: moment + 1,
  end_ms: point(moment + 1).at_ms,
  client: "shop",
  api,
  request: "",
  response: "",
  outcome: "responded",
  errors: [],
  fault: null,
  routine: false,
  records: [],
  ...fields,
});

export const clusterEvent = (kind, moment, fields = {}) => ({
  id: moment,
  ...point(moment),
  kind,
  fault: false,
  fired: null,
  topic: null,
  partition: null,
  sentence: `${kind}.`,
  ...fields,
});

export const finding = (kind, moment = 1, fields = {}) => ({
  ...point(moment),
  kind,
  severity: "error",
  client: null,
  topic: "t",
  partition: 0,
  offsets: [],
  message: kind,
  ...fields,
});

export const overview = (fields = {}) => ({
  end: point(100),
  located: [],
  findings: [],
  events: [],
  requests: [],
  partitions: [],
  ...fields,
});

/** Sets a browser global for the duration of a test. */
export function setGlobal(context, name, value) {
  const original = Object.getOwnPropertyDescriptor(globalThis, name);
  Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
  context.after(() => (original ? Object.defineProperty(globalThis, name, original) : delete globalThis[name]));
}
