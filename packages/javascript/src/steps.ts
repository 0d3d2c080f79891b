// Step methods that either run a step or build a line for a nested block.

import type { StepResult } from "./errors.js";
import { Steps } from "./generated.js";
import { Line } from "./line.js";

/** Step methods that return a line without running it. */
export class StepLines extends Steps<Line> {
  protected line(keyword: string, values: unknown[]): Line {
    return Line.of(keyword, values);
  }
}

/** Step methods that run the step immediately and return its result. */
export class StepRunner extends Steps<Promise<StepResult>> {
  constructor(private readonly run: (steps: Line[]) => Promise<StepResult[]>) {
    super();
  }

  protected async line(keyword: string, values: unknown[]): Promise<StepResult> {
    return (await this.run([Line.of(keyword, values)])).at(-1) ?? {};
  }
}
