/** The studio's entry point: lessons and an interactive cluster in the browser. */

import { render } from "preact";
import { App } from "./view/app";

const place = document.getElementById("studio");
if (place) render(<App />, place);
