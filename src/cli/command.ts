/** A command: its options and arguments, and the function that runs with them. */

import { merge, object } from "@optique/core/constructs";
import type { Message } from "@optique/core/message";
import type { InferValue, Parser } from "@optique/core/parser";
import { lazily } from "../common/core/work/lazily.ts";
import type { CliContext } from "./context.ts";

/** Options and arguments, by the name of their value. */
export type Fields = Readonly<Record<string, Parser>>;
type NoFields = Record<never, Parser>;

/** Maps a set of option and argument parsers to the type of their parsed values. */
export type ValuesOf<F extends Fields> = { readonly [K in keyof F]: InferValue<F[K]> };

/** Reference text for a command's rarer cases: paragraphs by heading. */
export type Details = Readonly<Record<string, readonly Message[]>>;

interface Explained {
  /** The description that the help page shows under the usage line. */
  readonly description: Message;
  /** The help page shows these sections after the options. */
  readonly details?: Details;
  /** Complete command lines, each with its effect. */
  readonly examples: readonly (readonly [commandLine: string, effect: string])[];
  /** Whether a complete command line may be followed by `--` and a user's command. `run` gets that as `words`. */
  readonly takesCommand?: boolean;
}

interface CommandDefinition<Own extends Fields, More extends Fields, Shared extends Fields>
  extends Explained {
  /** The options and arguments that only this command has. */
  readonly options?: Own;
  /** Options that have a section of their own on the help page. */
  readonly section?: { readonly title: string; readonly options: More };
  /** The options that this command shares with other commands. */
  readonly sharedOptions?: Shared;
  /**
   * Runs the command. Resolves with the exit code, or with nothing on success. exit.ts maps thrown errors to exit
   * codes.
   */
  run(
    options: ValuesOf<Own> & ValuesOf<More> & ValuesOf<Shared>,
    context: CliContext,
  ): Promise<number | void>;
}

/** A command of any kind, with the types of its options erased. */
export interface Command extends Explained {
  readonly parser: Parser;
  run(options: never, context: CliContext): Promise<number | void>;
}

/** Declares a command. The types of the values that `run` receives are inferred from the options. */
export function defineCommand<
  Own extends Fields = NoFields,
  More extends Fields = NoFields,
  Shared extends Fields = NoFields,
>(definition: CommandDefinition<Own, More, Shared>): Command {
  const { options = {}, section, sharedOptions = {}, ...command } = definition;
  // A file may declare several commands, of which only one runs.
  const parser = lazily((): Parser => {
    const groups: readonly (readonly [title: string, fields: Fields])[] = [
      ["Options", options],
      [section?.title ?? "More", section?.options ?? {}],
      ["Common options", sharedOptions],
    ];
    const [first = object({}), ...others] = groups.filter(([, fields]) => Object.keys(fields).length > 0)
      .map(([title, fields]) => object(title, fields));
    return others.length === 0 ? first : merge(first, ...others);
  });
  return {
    ...command,
    get parser() {
      return parser();
    },
  };
}
