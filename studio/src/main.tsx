/** The studio's entry point: lessons and an interactive cluster in the browser. */

import { render } from "preact";
import { App } from "./view/app";

const container = document.getElementById("studio");
if (container) render(<App />, container);
