/**
 * Runs the stream programs that are deployed to the cluster. The broker starts each one as a child process of the
 * Sluice executable.
 */

import { join } from "node:path";
import type { BrokerConfig } from "../../../config/broker_config.ts";
import { formatProperties } from "../../../config/sources/properties_file.ts";
import type { Node } from "../../../node/node.ts";
import type { WatchLimits } from "../../../platform/adapters/process/watchdog.ts";
import type { LocalRoute } from "../../../platform/network/local_routes.ts";
import type { ChildProcess, Process } from "../../../platform/process.ts";
import type { SupervisedChild } from "../../../platform/supervisor.ts";
import { ProgramHost } from "../../../stream/deploy/host.ts";
import type { Program } from "../../../stream/deploy/programs.ts";
import type { CliContext } from "../../context.ts";
import { followLines } from "../../../platform/lines.ts";
import { LIMITS_VARIABLE } from "./supervised_program.ts";
import { type Access, ProgramAccess } from "./program_access.ts";
import { hasScramCredential } from "../../../metadata/users.ts";
import { parsePrincipal } from "../../../security/delegation_tokens.ts";

/**
 * How long the output pipe may stay open after a process has exited, in milliseconds. The pipe can stay open because a
 * child of that process may still hold it.
 */
const OUTPUT_GRACE_MS = 1_000;
/** The longest delay of a timer, in milliseconds. */
const MAX_DELAY_MS = 2_147_483_647;

/**
 * Starts the deployed programs, and keeps them running until the returned host is stopped. `routes` tells them how to
 * reach the brokers of this machine.
 */
export function startPrograms(
  node: Node,
  { config, routes, check }: {
    readonly config: BrokerConfig;
    routes(): readonly LocalRoute[];
    /** Throws for a program that must not start. */
    readonly check: ((program: Program) => void) | undefined;
  },
  context: CliContext,
): ProgramHost {
  const access = new ProgramAccess(node, config, context);
  const limits: WatchLimits = {
    maxMemoryBytes: config.get("stream.deploy.max.memory.bytes"),
    maxBusyMs: config.get("stream.deploy.max.busy.ms"),
  };
  return new ProgramHost({
    brokerId: node.id,
    replicationFactor: config.get("offsets.topic.replication.factor"),
    openClient: () => node.openClient("sluice-stream-programs"),
    onFailing: (name, isFailing) => node.noteProgram(name, isFailing),
    isOrphaned: ({ deployedBy, needsUser }) =>
      needsUser === true && !hasScramCredential(node.image, parsePrincipal(deployedBy ?? "").name),
    start: async (program, onLine) => {
      check?.(program);
      const given = await access.of(program.deployedBy);
      return startProgram(program, given, { limits, routes: routes(), onLine }, context);
    },
  });
}

/**
 * Starts the process of an application. Its code and credentials are written to a temporary directory, which is removed
 * when the process exits or fails to start. Before its delegation token expires, the process gets SIGTERM, so that
 * `ProgramHost` restarts it with a new token.
 */
export function startProgram(
  program: Program,
  access: Access,
  { limits, routes = [], onLine }: {
    readonly limits: WatchLimits;
    readonly routes?: readonly LocalRoute[];
    onLine(line: string): void;
  },
  { process, platform: { clock, disk, timers } }: CliContext,
): SupervisedChild {
  const folder = process.makeTemporaryDirectory("sluice-stream-");
  let child: ChildProcess;
  try {
    const words = writeFiles(folder, program, access, process);
    const deployment = `${program.version}-${program.deployedMs}`;
    child = process.startAgain(words, {
      [LIMITS_VARIABLE]: JSON.stringify({ ...limits, routes, deployment }),
    }, {
      isGroup: true,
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
  { name, text, flags }: Program,
  { bootstrap, settings }: Access,
  process: Process,
): readonly string[] {
  const program = join(folder, `${name}.mjs`);
  const config = join(folder, "client.properties");
  process.writeOwnFile(program, text);
  process.writeOwnFile(config, formatProperties(settings));
  return [
    ...["stream", "run", program, `--application-id=${name}`, "--config", config, "-b", bootstrap],
    ...Object.entries(flags).map(([flag, value]) =>
      value === "" && !flag.includes("=") ? `--${flag}` : `--${flag}=${value}`
    ),
  ];
}
