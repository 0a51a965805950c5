/** The connection options that stand before a command, as in `sluice -b kafka:9092 topic list`. */

import { object } from "@optique/core/constructs";
import { UsageError } from "../../../common/core/errors.ts";
import { parseOptions } from "../../parse.ts";
import { connectionFlags } from "./flags.ts";

type Options = Readonly<Record<string, unknown>>;

/**
 * Adds the `leading` words to the parsed options of a command. They are parsed on their own, because --config and
 * --timeout mean something else in some commands. Throws {@link UsageError}.
 */
export function withLeading(own: Options, leading: readonly string[]): Options {
  if (!Object.keys(connectionFlags).every((name) => name in own)) {
    throw new UsageError(
      `unexpected "${leading[0]!.split("=")[0]}" before a command that connects to no cluster`,
    );
  }
  const given = parseOptions({ parser: object(connectionFlags) }, leading) as Options;
  const merged = { ...own };
  for (const [name, value] of Object.entries(given)) {
    if (name === "set") merged[name] = [...value as unknown[], ...own[name] as unknown[]];
    else if (value !== undefined && own[name] !== undefined) {
      const flag = name === "clientConfig" ? "command-config" : name.replace(/[A-Z]/, "-$&").toLowerCase();
      throw new UsageError(`--${flag} is given both before and after the command; pass only one of them`);
    } else merged[name] ??= value;
  }
  return merged;
}
