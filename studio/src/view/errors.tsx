/** The error banner. */

import type { DisplayError } from "../studio";
import { InlineCode } from "./inline_code";

export function ErrorBanner({ error, onDismiss }: { error: DisplayError | null; onDismiss: () => void }) {
  if (!error) return null;
  return (
    <div class="error-banner" role="alert">
      <div>
        <p>
          <InlineCode text={error.message} />
        </p>
        <ul>
          {error.diagnostics.map((diagnostic, index) => (
            <li key={index}>
              {diagnostic.line !== null && <>Line {diagnostic.line}: </>}
              <InlineCode text={diagnostic.message} />
              {diagnostic.help && (
                <>
                  ; <InlineCode text={diagnostic.help} />
                </>
              )}
            </li>
          ))}
        </ul>
      </div>
      <button type="button" onClick={onDismiss}>
        Close
      </button>
    </div>
  );
}
