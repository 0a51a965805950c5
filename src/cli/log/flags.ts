/** Flags of the commands that read files. */

import { choice, message, option, withDefault } from "../shared/values/options.ts";

export const rawOutputFlags = {
  output: withDefault(
    option("-o", "--output", choice(["text", "json"], { metavar: "FORMAT" }), {
      description: message`The output format: text, or one JSON object per line.`,
    }),
    "text" as const,
  ),
};
