/** `sluice broker` and `sluice controller`. */

import { UsageError } from "../../common/core/errors.ts";
import { defineCommand } from "../command.ts";
import type { CliContext } from "../context.ts";
import { message, toggle } from "../shared/values/options.ts";
import { brokerFlags, nodeFlags, type NodeOptions } from "../shared/node/flags.ts";

const detach = toggle(
  "--detach",
  message`Run in the background. The command returns when the node is ready, and prints its address, its process id and the temporary file that has its log. It fails if the start fails.`,
);

async function run(
  options: NodeOptions & { readonly detach: boolean },
  context: CliContext,
): Promise<number | void> {
  if (options.check && options.detach) throw new UsageError("--check and --detach cannot be used together");
  if (options.detach) return await (await import("./detach.ts")).startDetached(context);
  if (options.check) return await (await import("./check.ts")).checkNode(options, context);
  if (options.output !== undefined) {
    throw new UsageError("--output needs --check; for the log, use --log-format");
  }
  const [{ runBroker }, { loadSettings }] = await Promise.all([
    import("../shared/node/run.ts"),
    import("../shared/node/settings.ts"),
  ]);
  const load = async (context: CliContext) => {
    const loaded = await loadSettings(options, context);
    // An ephemeral node rejects the flag --data-dir. It ignores the config `log.dirs` without an error, because that
    // config may be shared with other nodes.
    if (options.dataDir !== undefined && loaded.config.get("ephemeral")) {
      throw new UsageError(
        "--ephemeral and --data-dir cannot be used together, because ephemeral data is deleted on exit",
      );
    }
    return loaded;
  };
  const { apply, mirror } = options;
  if (apply === undefined && mirror === undefined) return await runBroker(load, context);
  // Reads the cluster file first, so that an invalid file fails before the node starts.
  const { readClusterFile } = await import("../../tools/admin/cluster_file/cluster_file.ts");
  const access = { disk: context.platform.disk, env: (name: string) => context.process.env(name) };
  const planners = apply === undefined ? [] : [readClusterFile(apply, access)];
  if (mirror !== undefined) {
    planners.push(
      readClusterFile("--mirror", { ...access, content: { mirrors: { default: { source: mirror } } } }),
    );
  }
  return await runBroker(load, context, {
    clusterFile: async (target) => (await Promise.all(planners.map((plan) => plan(target)))).flat(),
  });
}

export const brokerCommand = defineCommand({
  options: { ...brokerFlags, detach },
  description:
    message`Runs a broker for Kafka clients. Without options it is a cluster of one node on 127.0.0.1:9092 with its data in ./sluice-data. When it is ready, it prints one line on standard output; log messages go to standard error.`,
  examples: [
    ["sluice broker", "A broker on this machine"],
    ["sluice broker --detach", "The same in the background; returns when it is ready"],
    [
      "sluice broker --ephemeral --listen 127.0.0.1:0 --log-format json",
      "For tests: a free port, nothing left behind",
    ],
    [
      "sluice broker --listen 0.0.0.0:9092 --data-dir /var/lib/sluice \\\n    --set log.retention.ms=7d",
      "A server",
    ],
    ["sluice broker --config server.properties --check", "Show how each port would be protected, and exit"],
    ["sluice broker --apply cluster.yaml", "With the topics and users of a file"],
    ["sluice broker --mirror kafka:9092", "With a live, read-only copy of another cluster"],
    ["sluice broker --cores all", "The same on all cores; clients can bootstrap from any of its ports"],
    [
      "sluice broker --listen 127.0.0.1:9094 --data-dir node-2 --join 127.0.0.1:9092",
      "One more node for the cluster of the first example",
    ],
  ],
  run,
});

export const controllerCommand = defineCommand({
  options: { ...nodeFlags, detach },
  description:
    message`Runs a node of the metadata quorum that serves no clients: "sluice broker --roles controller".`,
  examples: [
    [
      "sluice controller --node-id 1 --controller-listen 10.0.0.1:9093 \\\n    --controllers 1@10.0.0.1:9093",
      "A dedicated controller, with the brokers on other nodes",
    ],
  ],
  run: (options, context) => run({ ...options, roles: "controller" }, context),
});
