/** The yardsticks as peers: a server that only appends and reads, and one that only acknowledges. */

import { fileURLToPath } from "node:url";
import { freePort, untilListening } from "../../testing/free_ports.ts";
import { type Peer, spawnPeer } from "./peer.ts";

const script = (name: string) => fileURLToPath(new URL(name, import.meta.url));

/** The bare server, which Deno runs. */
export const barePeer: Peer = {
  name: "bare server",
  version: "bare server: frames appended to a file or read from it, nothing else, run by Deno",
  prepare: (directory) => Deno.mkdir(directory, { recursive: true }),
  spawn: (directory, { port = freePort() } = {}) =>
    spawnPeer([Deno.execPath(), "run", "-A", script("bare_server.ts"), `${directory}/file`, `${port}`], {
      port,
      logFile: `${directory}.log`,
    }),
  untilServing: untilListening,
  installed: () => ({ bytes: 0, what: "not compared" }),
};

/** The sink, which Deno runs. */
export const sinkPeer: Peer = {
  ...barePeer,
  name: "sink",
  version: "sink: batches acknowledged and dropped, run by Deno",
  spawn: (directory, { port = freePort() } = {}) =>
    spawnPeer([Deno.execPath(), "run", "-A", script("sink_server.ts"), `${port}`], {
      port,
      logFile: `${directory}.log`,
    }),
  // One server stands in for a cluster.
  spawnThree: (directory) => Promise.resolve([sinkPeer.spawn(directory)]),
};
