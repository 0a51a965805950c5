/**
 * Runs `sluice stream deploy`: bundles a stream application, stores it in the cluster, and waits until one broker runs
 * it. It stays deployed if that wait fails. The other deployment commands share `withDeployments`.
 */

import { join } from "node:path";
import { planDeployment } from "../../../tools/admin/applications.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { APPLICATIONS_TOPIC } from "../../../common/protocol/records/stream_applications.ts";
import {
  type ApplicationFlags,
  ApplicationsReader,
  MAX_APPLICATION_BYTES,
} from "../../../client/stream_applications.ts";
import { topologyOf } from "../../../stream/graph/subtopologies.ts";
import { runPlan } from "../../shared/change.ts";
import { withCluster } from "../../../tools/access/connect.ts";
import { type CliContext, sayOnTerminal } from "../../context.ts";
import type { DeployOptions } from "./deploy_command.ts";
import { withStreamConfig } from "../../../stream/launch/instance.ts";
import { applicationText, loadApplication } from "../load_application.ts";
import { applicationIdOf } from "../run.ts";
import type { Topology } from "../../../stream/graph/topology.ts";
import { checkOwnerFile, saveOwnerFile } from "../../../stream/runtime/state/owner_file.ts";

/** How long to wait until a broker has started the deployed application, in milliseconds. */
const START_TIMEOUT_MS = 30_000;
const FOLLOW_MS = 500;
/**
 * How long to wait for the topic of deployed applications to appear, and how often to check for it, in milliseconds.
 */
const TOPIC_TIMEOUT_MS = 2_000;
const TOPIC_INTERVAL_MS = 100;

export async function deployApplication(given: DeployOptions, context: CliContext): Promise<number> {
  const { options, settings } = await withStreamConfig(given, context);
  const { file } = options;
  const name = applicationIdOf(options.name, file, "--name");
  const text = await applicationText(file, context);
  const bytes = new TextEncoder().encode(text).length;
  if (bytes > MAX_APPLICATION_BYTES) {
    throw new UsageError(
      `"${file}" is ${bytes} bytes of JavaScript including its imports; expected at most ` +
        `${MAX_APPLICATION_BYTES}`,
    );
  }
  const topology = await declaredTopology(text, { file, name }, context);
  const inputs = inputsOf(topology);
  const owner = { path: context.process.absolutePath(file), namesApplication: options.name === undefined };
  return await withDeployments(options, context, async (cluster) => {
    await checkOwnerFile(cluster, topology, { file: owner, flag: "--name" });
    const plan = await planDeployment(cluster, { name, text, inputs, flags: flagsOf(options, settings) });
    const show = async (version: number) => {
      await untilStarted(cluster, { name, version }, context);
      await saveOwnerFile(cluster, topology, owner);
    };
    return await runPlan(plan, { cluster, context, dryRun: given.dryRun, show });
  });
}

/** Returns the topics that an application reads but does not write itself. */
function inputsOf({ subtopologies }: Topology): string[] {
  const own = subtopologies.flatMap((
    { repartitions, sinks },
  ) => [...repartitions.map(({ topic }) => topic), ...sinks]);
  return subtopologies.flatMap(({ sources }) => sources).filter((topic) => !own.includes(topic));
}

/** Runs an application's stream declarations once in this process, so that most errors appear before it is deployed. */
async function declaredTopology(
  text: string,
  { file, name }: { readonly file: string; readonly name: string },
  context: CliContext,
): Promise<Topology> {
  const folder = context.process.makeTemporaryDirectory("sluice-stream-");
  try {
    const code = join(folder, `${name}.mjs`);
    context.process.writeOwnFile(code, text);
    return topologyOf(await loadApplication(file, context, code), name);
  } finally {
    context.platform.disk.remove(folder);
  }
}

/**
 * Like {@link withCluster}, but first waits for the topic that stores deployed applications. A broker that has just
 * started may not have created it yet.
 */
export async function withDeployments<T>(
  options: Parameters<typeof withCluster>[0],
  context: CliContext,
  use: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const { clock, timers } = context.platform;
  return await withCluster(options, context, async (cluster) => {
    const deadlineMs = clock.monotonicMs() + TOPIC_TIMEOUT_MS;
    for (;;) {
      await cluster.refresh([APPLICATIONS_TOPIC]);
      if (cluster.known(APPLICATIONS_TOPIC) !== undefined) return await use(cluster);
      if (clock.monotonicMs() > deadlineMs) break;
      await timers.sleep(TOPIC_INTERVAL_MS);
    }
    throw new CommandError([
      `this cluster does not run deployed applications: topic ${APPLICATIONS_TOPIC} is missing, or you are not ` +
      "authorized to see it",
      "Brokers with stream.deploy.enable=true in their configs create it.",
    ]);
  });
}

/**
 * Converts the options to the flags that are stored with the application. A broker passes each as `--flag=value`, or as
 * `--flag` if the value is empty.
 */
function flagsOf(options: DeployOptions, settings: readonly (readonly [string, string])[]): ApplicationFlags {
  const ms = (time: number | undefined) => time === undefined ? undefined : `${time}ms`;
  const flags = Object.entries({
    guarantee: options.guarantee,
    "commit-interval": ms(options.commitInterval),
    "session-timeout": ms(options.sessionTimeout),
    "idle-timeout": ms(options.idleTimeout),
    "standby-replicas": options.standbyReplicas?.toString(),
    "dead-letter-topic": options.deadLetterTopic,
    "late-topic": options.lateTopic,
    "accept-state-changes": options.acceptStateChanges ? "" : undefined,
    registry: options.registry,
  }).filter(([, value]) => value !== undefined);
  return Object.fromEntries([...flags, ...settings.map(([name, value]) => [`set=${name}`, value])]);
}

async function untilStarted(
  cluster: Cluster,
  { name, version }: { readonly name: string; readonly version: number },
  context: CliContext,
): Promise<void> {
  const { clock } = context.platform;
  const reader = new ApplicationsReader(cluster);
  const deadlineMs = clock.monotonicMs() + START_TIMEOUT_MS;
  let starting: number | null = null;
  while (clock.monotonicMs() < deadlineMs) {
    const application = (await reader.read(FOLLOW_MS)).get(name);
    for (const [brokerId, instance] of application?.instances ?? []) {
      if (instance.version !== version) continue;
      if (instance.state === "starting") {
        starting = brokerId;
        continue;
      }
      if (instance.state === "failing") {
        throw new CommandError([
          `${name} is deployed, but fails on broker ${brokerId}: ${instance.reason}`,
          `The broker will retry; see "sluice stream logs ${name}".`,
        ]);
      }
      return await sayOnTerminal(context, `${name}: runs on broker ${brokerId}`);
    }
  }
  if (starting !== null) {
    throw new CommandError([
      `${name} is deployed, but broker ${starting} has not started it within ${START_TIMEOUT_MS / 1_000} s`,
      'Check its status with "sluice stream list".',
    ]);
  }
  throw new CommandError([
    `${name} is deployed, but no broker has started it within ${START_TIMEOUT_MS / 1_000} s`,
    "Is stream.deploy.enable=true set on any broker?",
  ]);
}
