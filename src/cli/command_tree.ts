/** Defines the tree of commands, and finds the command that the words of a command line select. */

import type { ManualPage } from "../manual/pages.ts";
import type { Command } from "./command.ts";

interface NodeOfTree {
  readonly name: string;
  /** One short line for lists of commands. */
  readonly brief: string;
}

/** A runnable command: a leaf of the command tree. */
export interface Leaf extends NodeOfTree {
  load(): Promise<Command>;
}

/** A group of subcommands that is not a command itself, such as `topic`. */
export interface Group extends NodeOfTree {
  readonly commands: readonly (Leaf | Group)[];
  /** The pages of the manual. Only the root group has them. */
  readonly pages?: readonly ManualPage[];
}

/** The command or group that the words of a command line select. */
export interface Route {
  /** The words of the command line that selected the target, starting with `sluice`. */
  readonly path: readonly string[];
  readonly target: Leaf | Group;
  /** The remaining words, for the command itself. */
  readonly rest: readonly string[];
  /** The connection options that stand before the command's name, with their values. */
  readonly leading: readonly string[];
}

/** The options that may stand before a command, so that an alias can name a cluster. Each has a value. */
export const LEADING_OPTIONS = [
  "-b",
  "--bootstrap",
  "--context",
  "--config",
  "--command-config",
  "--set",
  "--ca",
  "--cert",
  "--user",
  "--password-file",
  "--timeout",
];

/** Returns how many words a leading option takes if it begins with `word`; 0 if none does. */
function leadingLength(word = ""): number {
  if (LEADING_OPTIONS.includes(word)) return 2;
  return word.startsWith("-b") || LEADING_OPTIONS.some((name) => word.startsWith(`${name}=`)) ? 1 : 0;
}

/** Finds the command or group that the leading `words` of a command line select. */
export function route(words: readonly string[], from: Group): Route {
  let target: Leaf | Group = from;
  const path = [from.name];
  const leading: string[] = [];
  let used = 0;
  while ("commands" in target) {
    for (let length; (length = leadingLength(words[used])) > 0;) {
      leading.push(...words.slice(used, used += length));
    }
    const next: Leaf | Group | undefined = target.commands.find(({ name }) => name === words[used]);
    if (next === undefined) break;
    path.push(next.name);
    target = next;
    used++;
  }
  return { path, target, rest: words.slice(used), leading };
}
