/** Returns whether the studio is in a frame. It must then neither scroll the article nor take its focus. */
export const isEmbedded = (): boolean => window.self !== window.top;
