// Runs Preact hooks without a DOM.

import { h, render } from "preact";
import { act } from "preact/test-utils";

/** Mounts a component that only calls `useHook`. `current` is the hook's latest result. */
export function renderHook(useHook) {
  const container = { childNodes: [] };
  const hook = { current: undefined, unmount: () => act(() => render(null, container)) };
  function Component() {
    hook.current = useHook();
    return null;
  }
  act(() => render(h(Component), container));
  return hook;
}

/** Runs `action`, and then the renders, effects and promise callbacks that follow from it. */
export async function settle(action = () => {}) {
  await act(action);
  await act(() => new Promise(setImmediate));
}
