/** NATS JetStream as a peer: nats-server with JetStream and else its defaults, messages kept in files. */

import { runProgram } from "../../checks/check.ts";
import { freePort, untilListening } from "../../testing/free_ports.ts";
import { type Peer, type PeerProcess, spawnPeer } from "./peer.ts";

const PROGRAM = "nats-server";

/** A server is named by its port, so that a client can connect to the leader of a stream. */
function spawn(directory: string, port: number, more: readonly string[] = []): PeerProcess {
  const words = ["-js", "-a", "127.0.0.1", "-p", `${port}`, "-n", `${port}`, "-sd", directory, ...more];
  return spawnPeer([PROGRAM, ...words], { port, logFile: `${directory}.log` });
}

/** NATS, or null where it is not installed. */
export async function natsPeer(): Promise<Peer | null> {
  const found = await runProgram(PROGRAM, ["--version"]).catch(() => null);
  if (found === null || !found.success) return null;
  const version = /v[\d.]+/.exec(found.output)?.[0] ?? "?";
  return {
    name: "NATS",
    version: `NATS JetStream (nats-server ${version})`,
    prepare: (directory) => Deno.mkdir(directory, { recursive: true }),
    spawn: (directory, { port = freePort() } = {}) => spawn(directory, port),
    spawnThree(directory) {
      const urls = [1, 2, 3].map(() => `nats://127.0.0.1:${freePort()}`);
      return Promise.resolve(
        urls.map((url, index) =>
          spawn(`${directory}/${index}`, freePort(), [
            "--cluster_name",
            "bench",
            "--cluster",
            url,
            "--routes",
            urls.join(","),
          ])
        ),
      );
    },
    untilServing: untilListening,
    installed: () => ({ bytes: 0, what: "not compared" }),
  };
}
