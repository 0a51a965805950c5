/** Applies a cluster file, and exports one. */

import { exportCluster, readClusterFile, SECTION_NAMES } from "../../admin/cluster_file/cluster_file.ts";
import type { Change, Step, Target } from "../../admin/cluster_file/section.ts";
import { passwordCheckByLogin } from "../../admin/cluster_file/users.ts";
import { isHidden } from "../../admin/topics/partitions.ts";
import { UsageError } from "../../core/errors.ts";
import { lazily } from "../../core/work/lazily.ts";
import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { ParsedSchemas } from "../../registry/parsed.ts";
import { confirm } from "../confirm.ts";
import { withCluster } from "../shared/connection/connect.ts";
import { type CliContext, print, sayLine, tell } from "../context.ts";
import { CommandError } from "../exit.ts";
import { readAll } from "../shared/terminal/input.ts";
import { counted, printResult } from "../shared/terminal/output.ts";
import { openFence } from "../shared/schemas/fence.ts";
import { hasNamedRegistry, openRegistry, type RegistryOptions } from "../shared/schemas/registry.ts";
import type { ApplyOptions, ExportOptions } from "./command.ts";
import { httpStore } from "./http_store.ts";

const MAX_FILE_BYTES = 256 * 1024 * 1024;

/**
 * Runs `use` with a connection to the cluster and, on demand, to its schema registry. Afterwards prints the notes that
 * `use` collected.
 */
async function withTarget<T>(
  options: RegistryOptions,
  context: CliContext,
  use: (target: Target) => Promise<T>,
): Promise<T> {
  const fence = openFence(context);
  const notes: string[] = [];
  const schemas = lazily(async () =>
    httpStore(await openRegistry(options, context), new ParsedSchemas(fence, context.platform.clock))
  );
  try {
    const note = (text: string) => void notes.push(text);
    return await withCluster(options, context, (cluster) => use({ cluster, schemas, note }));
  } finally {
    fence.close();
    for (const note of notes) await sayLine(context, note);
  }
}

function printChanges(changes: readonly Change[], context: CliContext): Promise<void> {
  if (changes.length === 0 && !context.isJson) return tell(context, "no changes");
  return printResult(context, changes, {
    ACTION: (one) => one.action,
    KIND: (one) => one.kind,
    NAME: (one) => one.name,
    DETAILS: (one) => one.details.join(", "),
  });
}

export async function runApply(options: ApplyOptions, context: CliContext): Promise<void> {
  const { file, prune, resetSecrets } = options;
  if (options.yes && !prune) throw new UsageError("--yes requires --prune");
  const plan = readClusterFile(file === "-" ? "standard input" : file, {
    disk: context.platform.disk,
    env: (name) => context.process.env(name),
    content: await readAll(file, context, MAX_FILE_BYTES),
  });
  await withTarget(options, context, async (target) => {
    const hasPassword = passwordCheckByLogin(target.cluster);
    const steps = await plan({ ...target, prune, resetSecrets, hasPassword });
    const changes = steps.flatMap((one) => one.changes);
    if (options.plan) return await printChanges(changes, context);
    if (prune && !options.yes) await confirmPruning(changes, context);
    await runSteps(steps, context);
  });
}

/**
 * Asks the user to confirm deletions and updates. Updates need confirmation too, because resetting a config may shorten
 * the retention.
 */
async function confirmPruning(changes: readonly Change[], context: CliContext): Promise<void> {
  const risky = changes.filter(({ action }) => action !== "create");
  if (risky.length === 0) return;
  for (const { action, kind, name, details } of risky) {
    await sayLine(context, `${action} ${kind} ${name} ${details.join(", ")}`.trimEnd());
  }
  const counts = [...Map.groupBy(risky, ({ action }) => action)].map(([action, same]) => {
    const kinds = [...Map.groupBy(same, ({ kind }) => kind)].map(([kind, all]) => counted(all.length, kind));
    return `${action} ${kinds.join(", ")}`;
  });
  await confirm(counts.join(" and "), context);
}

/** Runs the steps, and prints the changes that were made, even if a later step fails. */
async function runSteps(steps: readonly Step[], context: CliContext): Promise<void> {
  const made: Change[] = [];
  try {
    for (const { changes, run } of steps) {
      await run();
      made.push(...changes);
    }
  } finally {
    if (made.length > 0 || steps.length === 0) await printChanges(made, context);
  }
}

export async function runExport(options: ExportOptions, context: CliContext): Promise<void> {
  const text = await withTarget(options, context, async (target) => {
    const names = options.only.length > 0 ? options.only : SECTION_NAMES;
    const filtered = names.filter((name) => name === "topics" || name === "schemas");
    if (filtered.length > 0 && await isHidden(target.cluster, "_schemas")) {
      target.note(
        `the export may be incomplete: it contains only the ${filtered.join(" and ")} that this user is ` +
          "authorized to see",
      );
    }
    if (options.only.length > 0) return await exportCluster(target, options.only);
    const withSchemas = await hasNamedRegistry(options, context) || await hasOwnRegistry(target);
    return await exportCluster(target, SECTION_NAMES.filter((name) => withSchemas || name !== "schemas"));
  });
  const { stdout } = context.process;
  // Writes the raw text if the output is not a terminal, so that every character of a schema stays unchanged.
  await (stdout.isTerminal ? print(context, text) : stdout.write(encodeUtf8(text)));
}

/** Returns true if the cluster has the topic `_schemas` and the address of its schema registry is known. */
async function hasOwnRegistry({ cluster, schemas, note }: Target): Promise<boolean> {
  await cluster.refresh(["_schemas"]);
  if (cluster.known("_schemas") === undefined) return false;
  try {
    await schemas();
    return true;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    note(
      'schemas are not exported, because the address of their registry is unknown; set it with "--registry URL"',
    );
    return false;
  }
}
