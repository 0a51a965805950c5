/** Bold, dim and colored text on a terminal; plain text elsewhere or with NO_COLOR (https://no-color.org). */

import pc from "picocolors";
import { visible } from "../../../common/core/text/visible.ts";
import type { OutputStream, Process } from "../../../common/platform/process.ts";

/** Functions that each apply one terminal style to a line of text. They escape any control characters in that text. */
export type Style = Readonly<Record<"bold" | "dim" | "red" | "green" | "yellow", (text: string) => string>>;

/** Chooses the text styles for one of the process's output streams. */
export function styleFor(stream: OutputStream, process: Pick<Process, "env">): Style {
  const isDisabled = (process.env("NO_COLOR") ?? "") !== "" || process.env("TERM") === "dumb";
  const { bold, dim, red, green, yellow } = pc.createColors(stream.isTerminal && !isDisabled);
  const escaping = (style: (text: string) => string) => (text: string) => style(visible(text));
  return {
    bold: escaping(bold),
    dim: escaping(dim),
    red: escaping(red),
    green: escaping(green),
    yellow: escaping(yellow),
  };
}
