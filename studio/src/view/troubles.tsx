/** The error banner. */

import type { Trouble } from "../studio";
import { Marked } from "./marked";

export function Troubles({ trouble, onForget }: { trouble: Trouble | null; onForget: () => void }) {
  if (!trouble) return null;
  return (
    <div class="trouble" role="alert">
      <div>
        <p>
          <Marked text={trouble.message} />
        </p>
        <ul>
          {trouble.mistakes.map((mistake, index) => (
            <li key={index}>
              {mistake.line !== null && <>Line {mistake.line}: </>}
              <Marked text={mistake.message} />
              {mistake.help && (
                <>
                  ; <Marked text={mistake.help} />
                </>
              )}
            </li>
          ))}
        </ul>
      </div>
      <button type="button" onClick={onForget}>
        Close
      </button>
    </div>
  );
}
