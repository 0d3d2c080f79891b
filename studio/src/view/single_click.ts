/** The click handler of a button whose action changes when it is clicked. */

/** Ignores the second click of a double click, which would hit the opposite action. */
export function onSingleClick(action: () => unknown): (event: MouseEvent) => void {
  return (event) => {
    if (event.detail <= 1) action();
  };
}
