/**
 * Runs `sluice apply` and `sluice export`. A cluster file declares topics, configs, users, ACLs, quotas and schemas in
 * YAML. `apply` plans the difference from the cluster, and previews or makes it; only --prune asks for confirmation.
 * `export` prints the cluster as such a file.
 */

import {
  exportCluster,
  readClusterFile,
  SECTION_NAMES,
} from "../../tools/admin/cluster_file/cluster_file.ts";
import type { Extra, Target } from "../../tools/admin/cluster_file/section.ts";
import { passwordCheckOf } from "../../tools/admin/cluster_file/users.ts";
import { httpStore } from "../../tools/admin/schemas/http_store.ts";
import { mayMissTopics } from "../../tools/admin/access/hidden.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { UsageError } from "../../common/core/errors.ts";
import { lazily } from "../../common/core/work/lazily.ts";
import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { ParsedSchemas } from "../../tools/registry/parsed.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { type CliContext, print, sayLine } from "../context.ts";
import { readAll } from "../shared/terminal/input.ts";
import { openSandbox } from "../../tools/access/schemas/later_sources.ts";
import { hasNamedRegistry, openRegistry, type RegistryOptions } from "../../tools/access/schemas/registry.ts";
import type { ApplyOptions, ExportOptions } from "./command.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { confirmedPlan, failWith, printChanges, sayCaveats, sayWarnings } from "../shared/change.ts";
import { type Change, changeText } from "../../tools/admin/change.ts";
import { carryOut, changesIn, planOf, type Result } from "../../tools/admin/plan.ts";
import { matcherOf } from "../shared/values/partitions.ts";
import { withCaveats } from "../../tools/admin/access/caveats.ts";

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
  const sandbox = openSandbox(context);
  const notes = new Set<string>();
  const schemas = lazily(async () =>
    httpStore(await openRegistry(options, context), new ParsedSchemas(sandbox, context.platform.clock))
  );
  try {
    const note = (text: string) => void notes.add(text);
    return await withCluster(options, context, (cluster) => use({ cluster, schemas, note }));
  } finally {
    sandbox.close();
    for (const note of notes) await sayLine(context, note);
  }
}

export async function runApply(options: ApplyOptions, context: CliContext): Promise<void> {
  const { file, prune, force } = options;
  if (options.yes && !prune) throw new UsageError("--yes requires --prune");
  if (options.scopes.length > 0 && !prune) throw new UsageError("--scope requires --prune");
  // With JSON, a failure before the first change prints this empty list.
  context.report?.plans.push([]);
  const matchers = options.scopes.map((pattern) => ({ pattern, matches: matcherOf(pattern) }));
  const unmatched = new Set(options.scopes);
  const scope = matchers.length === 0 ? null : (name: string) => {
    const matching = matchers.filter(({ matches }) => matches(name));
    for (const { pattern } of matching) unmatched.delete(pattern);
    return matching.length > 0;
  };
  const planner = readClusterFile(file === "-" ? "standard input" : file, {
    disk: context.platform.disk,
    env: (name) => context.process.env(name),
    content: await readAll(file, context, MAX_FILE_BYTES),
  });
  await withTarget(options, context, async (target) => {
    const { cluster } = target;
    const extras: Extra[] = [];
    const planOptions = {
      ...target,
      prune,
      scope,
      force,
      beyond: (extra: Extra) => void extras.push(extra),
      hasPassword: passwordCheckOf(cluster),
    };
    const asks = prune && !options.yes && !options.plan;
    const plan = await confirmedPlan(
      async () => planOf(...await planner(planOptions)),
      async (changes) => {
        await sayWarnings(changes, context);
        return asks ? await printRiskyChanges(changes, context) : null;
      },
      context,
    );
    for (const pattern of unmatched) {
      target.note(`warning: --scope "${pattern}" matches nothing that could be pruned`);
    }
    // `extras` exist in the cluster but not in the file. A script may apply a partial file, so without a terminal or
    // --plan the note names only the ACLs that the file seems to revoke.
    const reportedExtras = options.plan || context.process.stdout.isTerminal
      ? extras
      : extras.filter((one) => one.isRevoked);
    if (reportedExtras.length > 0) target.note(extrasText(reportedExtras));
    // The planner has already run the checks of the steps.
    const results = options.plan
      ? await withCaveats(
        cluster,
        plan,
        changesIn(plan).map((change): Result => ({ change, error: null, outcome: "planned" })),
      )
      : await carryOut(cluster, plan);
    await sayCaveats(results, context);
    const shown = results.filter(({ outcome }) => outcome === "done" || outcome === "planned");
    if (shown.length > 0 || results.length === 0) await printChanges(joined(shown), context);
    if (shown.length < results.length) await failWith(results, context);
  });
}

const MAX_NAMED_EXTRAS = 3;

function extrasText(extras: readonly Extra[]): string {
  const kinds = [...Map.groupBy(extras, ({ kind }) => kind)].map(([kind, all]) => {
    const names = all.toSorted((a, b) => Number(b.isRevoked) - Number(a.isRevoked)).map(({ name }) => name);
    const more = names.length > MAX_NAMED_EXTRAS ? ", ..." : "";
    return `${counted(names.length, kind)} (${names.slice(0, MAX_NAMED_EXTRAS).join(", ")}${more})`;
  });
  return `not in the file, and kept without --prune: ${kinds.join(", ")}`;
}

/** Shows consecutive changes of one topic, such as its new partitions and its new configs, on one line. */
function joined(results: readonly Result[]): Result[] {
  const lines: Result[] = [];
  const both = (one?: string, other?: string) => [...new Set([one || [], other || []].flat())].join("; ");
  for (const next of results) {
    const last = lines.at(-1);
    const { kind, name, details } = next.change;
    if (kind !== "topic" || last?.change.kind !== kind || last.change.name !== name) {
      lines.push(next);
      continue;
    }
    const warning = both(last.change.warning, next.change.warning);
    const change = { ...last.change, ...next.change, details: [...last.change.details, ...details] };
    lines[lines.length - 1] = {
      ...last,
      change: { ...change, ...warning && { warning } },
      caveat: both(last.caveat, next.caveat) || undefined,
    };
  }
  return lines;
}

/**
 * Prints the deletions and updates, and returns the action to confirm, or null if there are none. Updates need
 * confirmation too, because resetting a config may shorten the retention.
 */
async function printRiskyChanges(changes: readonly Change[], context: CliContext): Promise<string | null> {
  const risky = changes.filter(({ action }) => action !== "create");
  for (const change of risky) await sayLine(context, changeText(change));
  const counts = [...Map.groupBy(risky, ({ action }) => action)].map(([action, same]) => {
    const kinds = [...Map.groupBy(same, ({ kind }) => kind)].map(([kind, all]) =>
      counted(kind === "topic" ? new Set(all.map(({ name }) => name)).size : all.length, kind)
    );
    return `${action} ${kinds.join(", ")}`;
  });
  return counts.join(" and ") || null;
}

export async function runExport(options: ExportOptions, context: CliContext): Promise<void> {
  const text = await withTarget(options, context, async (target) => {
    const names = options.only.length > 0 ? options.only : SECTION_NAMES;
    const filtered = names.filter((name) => name === "topics" || name === "schemas");
    if (filtered.length > 0 && await mayMissTopics(target.cluster)) {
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
