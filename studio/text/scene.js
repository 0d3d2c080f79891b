/** Parses a scene: a sequence of beats, each with an optional question, a caption, and steps or messages. */

import { plain } from "./markdown.js";

const QUESTION = "**Predict:**";
const SHOWS = /^<!-- shows: (.*) -->\s*$/;
const PART = /^<!-- part: (\d+) -->\s*$/;
const SUBJECTS = ["sequences", "keys", "transactions", "heartbeats", "groups", "deliveries", "quorum"];
const VERDICT = /^(Correct|Wrong)\.\s+/;

/** Returns the scene in a section's blocks. `html` renders blocks. */
export function parseScene([heading, ...blocks], html) {
  const beats = [];
  let pending = [];
  for (const block of blocks.filter(({ type }) => type !== "html")) {
    if (block.type !== "code") pending.push(block);
    else {
      const hasSteps = block.lang === "kdl";
      const content = hasSteps ? { steps: `${block.text}\n` } : { steps: "", messages: block.text.split("\n") };
      beats.push({ ...beat(pending, block.text, html), ...content });
      pending = [];
    }
  }
  if (pending.length || !beats.length || beats[0].question || beats[0].messages || beats[1]?.messages) {
    throw new Error(`the scene "${heading.text}" must start with two captions with steps, and end with a code block`);
  }
  const { shows, subject } = parseShows(heading, blocks);
  const [part] = blocks.flatMap(({ raw }) => raw.match(PART)?.[1] ?? []);
  return { title: heading.text, shows, subject, part: part && Number(part) - 1, beats };
}

/** Returns what the comments of a scene or a task add to the stage. */
export function parseShows(heading, blocks) {
  const shows = blocks.flatMap(({ raw }) => raw.match(SHOWS)?.[1].split(", ") ?? []);
  const known = ["segments", "index", ...SUBJECTS];
  const unknown = shows.find((part) => !known.includes(part));
  if (unknown) throw new Error(`"${heading.text}" shows "${unknown}"; use one of ${known.join(", ")}`);
  const [subject, second] = shows.filter((part) => SUBJECTS.includes(part));
  if (second) throw new Error(`"${heading.text}" shows "${subject}" and "${second}"; keep one of them`);
  return { shows, subject };
}

function beat(blocks, steps, html) {
  const hasQuestion = blocks[0]?.raw.startsWith(QUESTION);
  const caption = blocks.slice(hasQuestion ? 3 : 0);
  if (!caption.length) throw new Error(`these steps have no caption:\n${steps}`);
  const bold = caption.flatMap(({ tokens = [] }) => tokens.filter(({ type }) => type === "strong"));
  return {
    question: hasQuestion ? question(blocks, html) : null,
    caption: html(caption),
    terms: bold.map(({ tokens }) => plain(tokens).replace(/\s+/g, " ")),
  };
}

function question([text, choices, answers], html) {
  const inline = (tokens) => html([{ type: "paragraph", tokens }]).replace(/^<p>\s*|<\/p>\s*$/g, "");
  const items = (list) => list?.items?.map(({ tokens }) => inline(tokens[0].tokens)) ?? [];
  const explanations = items(answers);
  const verdicts = explanations.map((explanation) => explanation.match(VERDICT)?.[1]);
  const isComplete = verdicts.length === items(choices).length && verdicts.every(Boolean);
  if (!isComplete || verdicts.filter((verdict) => verdict === "Correct").length !== 1) {
    throw new Error(`"${text.text}" needs one answer per choice: one starts with "Correct.", the others with "Wrong."`);
  }
  return {
    text: inline(text.tokens.slice(1)),
    choices: items(choices).map((text, index) => ({
      text,
      isCorrect: verdicts[index] === "Correct",
      explanation: explanations[index].replace(VERDICT, ""),
    })),
  };
}
