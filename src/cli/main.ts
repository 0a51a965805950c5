/**
 * The entry point of the CLI: finds and runs the command of a command line, handles help and --version, and maps errors
 * to exit codes. With `-o json`, it prints the results of a command's changes when the command ends, even after a
 * failure, unless the command has printed its own JSON.
 */

import { UsageError } from "../common/core/errors.ts";
import { nearest } from "../common/core/input/suggest.ts";
import { BUILD, VERSION } from "../common/core/version.ts";
import { lazily } from "../common/core/work/lazily.ts";
import type { Platform } from "../common/platform/platform.ts";
import type { Process } from "../common/platform/process.ts";
import { catalog } from "./catalog.ts";
import { type Group, type Leaf, type Route, route } from "./command_tree.ts";
import { type CliContext, ExitCode, type JsonReport, print, say } from "./context.ts";
import { exitCodeOf } from "./exit.ts";
import { withAbandonableOutput } from "./stalled_output.ts";

/** Runs the command and resolves with its exit code. Rejects only if `loadPlatform` or the schema helper fails. */
export async function main(process: Process, loadPlatform: () => Promise<Platform>): Promise<number> {
  if (process.args[0] === "schema-helper" && process.args.length === 3) {
    await (await import("./schema/helper.ts")).runHelper(process);
    return ExitCode.DONE;
  }
  const found = route(process.args, catalog);
  const platform = await loadPlatform();
  const own = withAbandonableOutput(process, platform.timers);
  const code = await run(found, { process: own, platform, command: found.path.join(" ") });
  return code === ExitCode.DONE && own.stdout.isAbandoned ? ExitCode.INTERRUPTED : code;
}

async function run(found: Route, context: CliContext): Promise<number> {
  try {
    return "load" in found.target
      ? await runLeaf(found.target, found, context)
      : await runGroup(found.target, found, context);
  } catch (error) {
    return await exitCodeOf(error, context);
  }
}

async function runLeaf(leaf: Leaf, { rest, leading }: Route, context: CliContext): Promise<number> {
  await loadOptique();
  const command = await leaf.load();
  const { parseOptions, wantsHelp } = await import("./parse.ts");
  if (wantsHelp(rest)) {
    await (await import("./help/print_help.ts")).printHelp(leaf, context);
    return ExitCode.DONE;
  }
  const own = parseOptions(command, rest) as Record<string, unknown>;
  // The help is the same for every cluster.
  const isConnected = leading.length > 0 && leaf.name !== "help";
  const options =
    (isConnected ? (await import("./shared/connection/leading.ts")).withLeading(own, leading) : own) as {
      readonly heads?: boolean;
      readonly output?: string;
      readonly dryRun?: boolean;
    };
  const isJson = options.output === "json";
  const report: JsonReport = { plans: [], isPrinted: false };
  const printing = { hasHeads: options.heads === true, isJson, ...isJson && { report } };
  try {
    return await command.run(options as never, { ...context, ...printing }) ?? ExitCode.DONE;
  } catch (error) {
    // Commands that make changes have the option `dryRun`. If one fails during planning, it still prints a JSON list:
    // the changes that the error carries, or none in a dry run, which never lists refused changes.
    if (
      isJson && options.dryRun !== undefined && report.plans.length === 0 && !(error instanceof UsageError)
    ) {
      const { changes = [] } = error as { readonly changes?: JsonReport["plans"][number] };
      report.plans.push(options.dryRun ? [] : changes);
    }
    throw error;
  } finally {
    if (report.plans.length > 0 && !report.isPrinted) {
      await (await import("./shared/terminal/output.ts")).printJson(context, report.plans.flat());
    }
  }
}

async function runGroup(group: Group, { path, rest }: Route, context: CliContext): Promise<number> {
  const { command: name } = context;
  const [word] = rest;
  if (word === undefined || word === "--help" || word === "-h") {
    const { printHelp } = await import("./help/print_help.ts");
    await printHelp(group, context, word === undefined ? say : print);
    return word === undefined ? ExitCode.WRONG_USAGE : ExitCode.DONE;
  }
  if (path.length === 1 && (word === "version" || word === "--version" || word === "-V")) {
    await print(
      context,
      `sluice ${VERSION}\n${
        rest.includes("--verbose") ? `runtime: ${context.process.runtime}\nbuild: ${BUILD}\n` : ""
      }`,
    );
    return ExitCode.DONE;
  }
  if (word.startsWith("-")) {
    throw new UsageError(
      `unexpected "${word}" before the command; only connection options such as --bootstrap may stand there`,
    );
  }
  const near = nearest(word, group.commands.map((one) => one.name)) ??
    (path.length === 1 ? (await import("./other_tools.ts")).commandLike(word) : null);
  throw new UsageError(
    `unknown command "${word}"` + (near === null ? "" : `; did you mean "${name} ${near}"?`),
  );
}

// Loads the command-line library without `Intl.Segmenter`, which it creates at import but needs only to wrap text.
// Loading the Unicode data takes Bun 2 ms and 2.6 MiB, and Node and Deno 15 ms. A Node.js that is installed without
// that
// data, as on RHEL, crashes when it segments text.

/** Splits a text into characters with their combining marks, which is exact enough to wrap help and error messages. */
class CharacterSegmenter {
  segment(text: string): { readonly segment: string }[] {
    return Array.from(text.matchAll(/.\p{M}*/gsu), ([segment]) => ({ segment }));
  }
}

export const loadOptique = lazily(async () => {
  const { Segmenter } = Intl;
  Object.assign(Intl, { Segmenter: CharacterSegmenter });
  try {
    await import("@optique/core/message");
  } finally {
    Object.assign(Intl, { Segmenter });
  }
});
