/** Returns JSON that is safe to embed in a script element. */
export const data = (value) => JSON.stringify(value).replaceAll("<", "\\u003c");
