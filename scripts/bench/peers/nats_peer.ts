/** NATS JetStream as a peer: Debian's nats-server with JetStream and else its defaults, messages kept in files. */

import { runProgram } from "../../checks/check.ts";
import { freePort, untilListening } from "../../testing/free_ports.ts";
import { type Peer, spawnPeer } from "./peer.ts";

const PROGRAM = "nats-server";

/** NATS, or null where it is not installed. */
export async function natsPeer(): Promise<Peer | null> {
  const found = await runProgram(PROGRAM, ["--version"]).catch(() => null);
  if (found === null || !found.success) return null;
  const version = /v[\d.]+/.exec(found.output)?.[0] ?? "?";
  return {
    name: "NATS",
    version: `NATS JetStream (nats-server ${version})`,
    prepare: (directory) => Deno.mkdir(directory, { recursive: true }),
    spawn: (directory, { port = freePort() } = {}) =>
      spawnPeer([PROGRAM, "-js", "-a", "127.0.0.1", "-p", `${port}`, "-sd", directory], {
        port,
        logFile: `${directory}.log`,
      }),
    untilServing: untilListening,
    installed: () => ({ bytes: 0, what: "not compared" }),
  };
}
