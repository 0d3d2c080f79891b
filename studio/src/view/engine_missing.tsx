/** The page in place of the course, free play and branches, if the file has no engine. */

import { INSTALL_COMMAND } from "../engine/engine";
import { start } from "../engine/start";
import { Card, PageHeader } from "../ui";

export function EngineMissing() {
  return (
    <>
      <PageHeader view="studio" />
      <main class="page stack">
        <Card title="This view needs the WebAssembly engine">
          <div class="stack">
            <p>
              The course, free play and branches run Kafka brokers in the browser. This klamm was built without that
              engine. To install a binary that has it, run this command in a checkout of klamm. It needs Node.js.
            </p>
            <pre>{INSTALL_COMMAND}</pre>
            {start() ? (
              <p>
                Then open this file with <code>klamm view FILE</code>, which adds the engine.
              </p>
            ) : (
              <p>
                Then start klamm again. The <a href="/">console</a> works without the engine.
              </p>
            )}
          </div>
        </Card>
      </main>
    </>
  );
}
