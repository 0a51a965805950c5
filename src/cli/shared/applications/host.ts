/**
 * Runs the stream applications that are deployed to the cluster. The broker starts each one as a child process of the
 * Sluice executable.
 */

import { join } from "node:path";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { formatProperties } from "../../../common/config/sources/properties_file.ts";
import type { Node } from "../../../node/node.ts";
import type { WatchLimits } from "../../../common/platform/adapters/process/watchdog.ts";
import type { LocalRoute } from "../../../common/platform/network/local_routes.ts";
import type { ChildProcess, Process } from "../../../common/platform/process.ts";
import type { SupervisedChild } from "../../../common/platform/supervisor.ts";
import { ApplicationHost } from "../../../stream/deploy/host.ts";
import type { Application } from "../../../stream/deploy/applications.ts";
import type { CliContext } from "../../context.ts";
import { followLines } from "../../../common/platform/lines.ts";
import { LIMITS_VARIABLE } from "./supervised_application.ts";
import { type Access, ApplicationAccess } from "./application_access.ts";
import { applicationEnvironment } from "./environment.ts";
import { hasScramCredential } from "../../../common/metadata/users.ts";
import { parsePrincipal } from "../../../common/security/delegation_tokens.ts";

/**
 * How long the output pipe may stay open after a process has exited, in milliseconds. The pipe can stay open because a
 * child of that process may still hold it.
 */
const OUTPUT_GRACE_MS = 1_000;
/** The longest delay of a timer, in milliseconds. */
const MAX_DELAY_MS = 2_147_483_647;

/**
 * Starts the deployed applications, and keeps them running until the returned host is stopped. `routes` tells them how
 * to reach the brokers of this machine.
 */
export function startApplications(
  node: Node,
  { config, routes, check }: {
    readonly config: BrokerConfig;
    routes(): readonly LocalRoute[];
    /** Throws for an application that must not start. */
    readonly check: ((application: Application) => void) | undefined;
  },
  context: CliContext,
): ApplicationHost {
  const access = new ApplicationAccess(node, config, context);
  const limits: WatchLimits = {
    maxMemoryBytes: config.get("stream.deploy.max.memory.bytes"),
    maxBusyMs: config.get("stream.deploy.max.busy.ms"),
  };
  return new ApplicationHost({
    brokerId: node.id,
    replicationFactor: config.get("offsets.topic.replication.factor"),
    openClient: () => node.openClient("sluice-stream-programs"),
    onFailing: (name, isFailing) => node.noteApplication(name, isFailing),
    isOrphaned: ({ deployedBy, needsUser }) =>
      needsUser === true && !hasScramCredential(node.image, parsePrincipal(deployedBy ?? "").name),
    start: async (application, onLine) => {
      check?.(application);
      const given = await access.of(application.deployedBy);
      return startApplication(application, given, {
        limits,
        routes: routes(),
        variables: config.get("stream.deploy.environment"),
        onLine,
      }, context);
    },
  });
}

/**
 * Starts the process of an application. Its code and credentials are written to a temporary directory, which is removed
 * when the process exits or fails to start. Before its delegation token expires, the process gets SIGTERM, so that
 * `ApplicationHost` restarts it with a new token.
 */
export function startApplication(
  application: Application,
  access: Access,
  { limits, routes = [], variables = [], onLine }: {
    readonly limits: WatchLimits;
    readonly routes?: readonly LocalRoute[];
    /** The names of the node's variables that the application gets besides the usual ones. */
    readonly variables?: readonly string[];
    onLine(line: string): void;
  },
  { process, platform: { clock, disk, timers } }: CliContext,
): SupervisedChild {
  const folder = process.makeTemporaryDirectory("sluice-stream-");
  let child: ChildProcess;
  try {
    const words = writeFiles(folder, application, access, process);
    const deployment = `${application.version}-${application.deployedMs}`;
    child = process.startAgain(words, {
      ...applicationEnvironment(process.environment(), variables),
      [LIMITS_VARIABLE]: JSON.stringify({ ...limits, routes, deployment }),
    }, {
      isGroup: true,
      clearsEnvironment: true,
    });
  } catch (error) {
    disk.remove(folder);
    throw error;
  }
  const renewal = access.renewMs === null
    ? null
    : timers.after(Math.min(access.renewMs - clock.wallMs(), MAX_DELAY_MS), () => child.signal("SIGTERM"));
  const outputs = Promise.all([followLines(child.stdout, onLine), followLines(child.stderr, onLine)]);
  const ended = async () => {
    const code = await child.ended;
    renewal?.cancel();
    disk.remove(folder);
    await Promise.race([outputs, timers.sleep(OUTPUT_GRACE_MS)]);
    return code;
  };
  return { ended: ended(), signal: (signal) => child.signal(signal) };
}

/** Writes the files that the process reads, and returns the command line that starts it. */
function writeFiles(
  folder: string,
  { name, text, flags }: Application,
  { bootstrap, settings }: Access,
  process: Process,
): readonly string[] {
  const application = join(folder, `${name}.mjs`);
  const config = join(folder, "client.properties");
  process.writeOwnFile(application, text);
  process.writeOwnFile(config, formatProperties(settings));
  return [
    ...["stream", "run", application, `--application-id=${name}`, "--config", config, "-b", bootstrap],
    ...Object.entries(flags).map(([flag, value]) =>
      value === "" && !flag.includes("=") ? `--${flag}` : `--${flag}=${value}`
    ),
  ];
}
