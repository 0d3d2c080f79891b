/** Adapts the studio to a frame in another page. */

/** Returns whether the address selects the compact mode, which has only the stage and its controls. */
export const isCompact = (): boolean => new URLSearchParams(location.search).has("embed");

/** Returns whether the studio is in a frame. It must then neither scroll the article nor take its focus. */
export const isEmbedded = (): boolean => window.self !== window.top;
