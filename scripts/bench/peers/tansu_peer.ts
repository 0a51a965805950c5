/** Tansu as a peer: a Kafka-compatible broker in Rust, which keeps records in memory here. */

import { runProgram } from "../../checks/check.ts";
import { freePort } from "../../testing/free_ports.ts";
import { type Peer, spawnPeer } from "./peer.ts";

const PROGRAM = Deno.env.get("SLUICE_BENCH_TANSU") ?? "tansu";

/** Tansu, or null where it is not installed. */
export async function tansuPeer(): Promise<Peer | null> {
  const found = await runProgram(PROGRAM, ["--version"]).catch(() => null);
  if (found === null || !found.success) return null;
  return {
    name: "Tansu",
    version: `Tansu ${found.output.split(" ").at(-1)} (storage in memory)`,
    prepare: (directory) => Deno.mkdir(directory, { recursive: true }),
    spawn(directory, { port = freePort() } = {}) {
      const address = `tcp://127.0.0.1:${port}`;
      const addresses = ["--listener-url", address, "--advertised-listener-url", address];
      return spawnPeer([PROGRAM, "broker", ...addresses, "--storage-engine", "memory://tansu/"], {
        port,
        logFile: `${directory}.log`,
      });
    },
    installed: () => ({ bytes: 0, what: "not compared" }),
  };
}
