/** Remembers the learner's own cluster for as long as the browser tab is open. */

const KEY = "klamm.play";

/** Stores the link of the cluster. */
export function rememberCluster(fragment: string): void {
  try {
    sessionStorage.setItem(KEY, fragment);
  } catch {
    // Without storage, free play starts a new cluster.
  }
}

/** Returns the link of the cluster, if the learner has had one. */
export function lastCluster(): string | null {
  try {
    return sessionStorage.getItem(KEY);
  } catch {
    return null;
  }
}
