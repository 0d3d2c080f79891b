/** Parses a task: its starting scenario, its goal, the actions that the learner can take, hints and a solution. */

import { plain } from "./markdown.js";
import { parseShows } from "./scene.js";

/** Matches the line where the learner's steps go. */
const HERE = /^\/\/ Your steps .*$/m;

const HINT_COLUMNS = "Hint, If, Unless, Dead end";

/** Returns the task in a section's blocks. `html` renders blocks. */
export function parseTask(blocks, html) {
  const [scenario, solution] = blocks.filter(({ type }) => type === "code").map(({ text }) => text);
  const [setup, goal] = scenario?.split(HERE).map((part) => part.trim()) ?? [];
  const [table, hints] = blocks.filter(({ type }) => type === "table");
  if (!goal || !hints || !solution) {
    throw new Error("the task needs a scenario with a goal, a table of actions, a table of hints and a solution");
  }
  const other = goal.split("\n").find((line) => !line.startsWith("expect"));
  if (other !== undefined) throw new Error(`the goal's line "${other}" must be a one-line expectation`);
  const columns = hints.header.map(({ text }) => text).join(", ");
  if (columns !== HINT_COLUMNS) throw new Error(`the table of hints has the columns ${columns}; use ${HINT_COLUMNS}`);
  const actions = table.rows.map(([label, steps]) => ({ label: plain(label.tokens), steps: plain(steps.tokens) }));
  return {
    text: html(blocks.filter(({ type }) => type === "paragraph")),
    setup: `${setup}\n`,
    subject: parseShows(blocks[0], blocks).subject,
    goal,
    hints: hints.rows.map((row) => parseHint(row, actions)),
    actions,
    solution: solution.split("\n").map((line) => actionOf(line, actions).label),
  };
}

function parseHint([hint, required, excluded, deadEnd], actions) {
  const text = plain(hint.tokens);
  const conditions = [
    ...parseConditions(required, actions).map((condition) => ({ ...condition, isNegated: false })),
    ...parseConditions(excluded, actions).map((condition) => ({ ...condition, isNegated: true })),
  ];
  if (!conditions.length) throw new Error(`the hint "${text}" needs a condition under If or Unless`);
  if (!["yes", "no"].includes(deadEnd.text)) throw new Error(`the hint "${text}" needs yes or no under Dead end`);
  return { text, conditions, isDeadEnd: deadEnd.text === "yes" };
}

function parseConditions(cell, actions) {
  return cell.tokens
    .filter(({ raw }) => raw.trim() !== ",")
    .map(({ type, text, raw }) => {
      if (type === "codespan") return { kind: "expectation", text };
      if (type === "em" && actions.some(({ label }) => label === text)) return { kind: "action", text };
      throw new Error(`invalid condition "${raw}": write an expectation as code, or an action's label in italics`);
    });
}

function actionOf(line, actions) {
  const words = line.split(" ");
  const found = actions.find(({ steps }) => {
    const pattern = steps.split(" ");
    return (
      pattern.length === words.length && pattern.every((word, at) => word.startsWith("RECORD") || word === words[at])
    );
  });
  if (!found) throw new Error(`the solution's line "${line}" is not in the task's table of actions`);
  return found;
}
