/** Bold and dim on a terminal, plain text elsewhere (https://no-color.org). */

import pc from "picocolors";
import { visible } from "../../../core/text/visible.ts";
import type { OutputStream, Process } from "../../../platform/process.ts";

/** Functions that each apply one terminal style to a line of text. They escape any control characters in that text. */
export type Style = Readonly<Record<"bold" | "dim" | "red" | "green" | "yellow", (text: string) => string>>;

/** Chooses the text styles for one of the process's output streams. */
export function styleFor(stream: OutputStream, process: Pick<Process, "env">): Style {
  const isRefused = (process.env("NO_COLOR") ?? "") !== "" || process.env("TERM") === "dumb";
  const { bold, dim, red, green, yellow } = pc.createColors(stream.isTerminal && !isRefused);
  const ofName = (style: (text: string) => string) => (text: string) => style(visible(text));
  return {
    bold: ofName(bold),
    dim: ofName(dim),
    red: ofName(red),
    green: ofName(green),
    yellow: ofName(yellow),
  };
}
