/** The studio's entry point: the course, free play, the console and reports. */

import { render } from "preact";
import { Console } from "./console/console";
import { start } from "./engine/start";
import { Exploration } from "./report/exploration";
import { Report } from "./report/report";
import { loadFonts } from "./ui/fonts";
import { restoreTheme } from "./ui/theme";
import { App } from "./view/app";
import { isCompact } from "./view/embed";

loadFonts();
restoreTheme();
document.documentElement.toggleAttribute("data-embed", isCompact());

function root() {
  const first = start();
  if (first?.engine === "served") return <Console keywords={first.keywords} />;
  if (first?.engine === "recorded") return <Report start={first} />;
  if (first?.engine === "exploration") return <Exploration data={first.exploration} />;
  return <App />;
}

const container = document.getElementById("studio");
if (container) {
  // Remove the loading message.
  container.replaceChildren();
  render(root(), container);
}
