/** Checks that the course introduces each term, in bold, before it uses it. */

/** Returns the texts that a learner reads, in order, with the terms that each introduces. */
function passages({ name, scenes, task }) {
  const used = (text) => ({ name, text, terms: [] });
  const beats = scenes.flatMap(({ beats }) => beats);
  return [
    ...beats.flatMap(({ question, caption, terms }) => [
      ...(question ? [question.text, ...question.choices.flatMap((one) => [one.text, one.explanation])] : []).map(used),
      { name, text: caption, terms },
    ]),
    ...[task.text, ...task.actions.map(({ label }) => label), ...task.hints.map(({ text }) => text)].map(used),
  ];
}

/** Returns a pattern for a term in the singular or plural, or in any form of its verb. */
function pattern(term) {
  const stem = term
    .replace(/(?:es|ed|s|e)$/, "")
    .replace(/\W/g, (character) => (character === " " ? "\\s" : `\\${character}`));
  return new RegExp(`\\b${stem}(?:e|s|es|ed|ing)?\\b`, "i");
}

/** Throws if a text uses a term that only a later caption introduces. */
export function checkTerms(chapters) {
  const all = chapters.flatMap(passages);
  const errors = all.flatMap(({ name, terms }, index) =>
    terms.flatMap((term) => {
      const early = all.slice(0, index).find(({ text }) => pattern(term).test(text));
      return early ? [`${early.name}.md uses "${term}" before ${name}.md introduces it: ${early.text}`] : [];
    }),
  );
  if (errors.length) throw new Error(errors.join("\n"));
}
