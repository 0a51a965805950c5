/** `sluice cluster features` and `sluice cluster upgrade`. */

import { describeFeatures, type Feature, raiseFeatures } from "../../client/admin/features.ts";
import { UsageError } from "../../core/errors.ts";
import { KRAFT_VERSION } from "../../metadata/features.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../shared/connection/connect.ts";
import { tell } from "../context.ts";
import { argument, message, multiple, string, toggle } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";

export const featuresCommand = defineCommand({
  sharedOptions: resultFlags,
  description:
    message`Lists the features of a cluster, such as metadata.version, with their level and the highest one that all running brokers support.`,
  examples: [["sluice cluster features", "Check whether an upgrade is finished"]],
  async run(options, context) {
    await printResult(context, await withCluster(options, context, describeFeatures), {
      FEATURE: (one) => one.name,
      LEVEL: (one) => one.level,
      SUPPORTED: (one) => one.supportedLevel,
    });
  },
});

export const upgradeCommand = defineCommand({
  options: {
    levels: multiple(argument(string({ metavar: "FEATURE=LEVEL" }))),
    dryRun: toggle("--dry-run", message`Check and show the changes without making them.`),
  },
  sharedOptions: resultFlags,
  description:
    message`Finishes an upgrade: raises the named features, or else all, to the highest level that all brokers support. An earlier release may not start afterwards. kraft.version is raised only when it is named, because it replaces a fixed list of controllers.`,
  examples: [
    ["sluice cluster upgrade --dry-run", "Show the changes"],
    ["sluice cluster upgrade", "Finalize after all nodes run the new release"],
    ["sluice cluster upgrade kraft.version=1", "Enable adding and removing controllers"],
  ],
  async run(options, context) {
    const changes = await withCluster(options, context, async (cluster) => {
      const features = await describeFeatures(cluster);
      const wanted = options.levels.length > 0
        ? options.levels.map((text) => namedChange(text, features))
        : features.filter(({ name, level, supportedLevel }) =>
          name !== KRAFT_VERSION && supportedLevel > level
        )
          .map(({ name, level, supportedLevel }) => ({ name, from: level, to: supportedLevel }));
      const changes = wanted.filter(({ from, to }) => from !== to);
      const levels = new Map(changes.map(({ name, to }) => [name, to]));
      if (levels.size > 0) await raiseFeatures(cluster, levels, { validateOnly: options.dryRun });
      return changes;
    });
    await printResult(context, changes, {
      FEATURE: (one) => one.name,
      FROM: (one) => one.from,
      TO: (one) => one.to,
    });
    if (changes.length === 0) await tell(context, "no feature needs an upgrade");
    else if (options.dryRun) await tell(context, "nothing was changed: this is a dry run");
  },
});

/** Parses `FEATURE=LEVEL` into a level change. `FEATURE` alone means the highest supported level. */
function namedChange(text: string, features: readonly Feature[]) {
  const [, name, level] = /^([^=]*)(?:=(.*))?$/s.exec(text)!;
  const feature = features.find((one) => one.name === name);
  if (feature === undefined) {
    throw new UsageError(
      `unknown feature "${name}"; expected one of ${features.map((one) => one.name).join(", ")}`,
    );
  }
  const to = level === undefined ? feature.supportedLevel : /^\d+$/.test(level) ? Number(level) : NaN;
  if (to >= feature.level && to <= feature.supportedLevel) {
    return { name: feature.name, from: feature.level, to };
  }
  throw new UsageError(
    `invalid feature level in "${text}"; expected a level between ${feature.level} (current) and ` +
      `${feature.supportedLevel} (highest supported)`,
  );
}
