/** Sluice as a peer: the compiled executable, or the sources run by Deno or Bun. */

import { root, runProgram } from "../../checks/check.ts";
import { freePort } from "../../testing/free_ports.ts";
import { type Peer, type PeerProcess, spawnPeer, type StartOptions, tlsConfigs } from "./peer.ts";

/** How Sluice is run. */
export type SluiceForm = "executable" | "deno" | "bun";

/**
 * Starts a program without syncs, so that nodes on one machine behave like nodes on several. A release that does not
 * know the config ignores its variable, but would refuse a flag.
 */
export const UNSYNCED = ["env", "KAFKA_LOG_FLUSH_BEFORE_ACK=false"];

function program(form: SluiceForm, executable: string): string[] {
  switch (form) {
    case "executable":
      return [executable];
    case "deno":
      return [Deno.execPath(), "run", "-A", `${root}main.ts`];
    case "bun":
      return ["bun", "run", `${root}main.ts`];
  }
}

/** What a Sluice peer is made of. */
export interface SluiceOptions {
  readonly form: SluiceForm;
  /** Which executable; dist/sluice unless set. */
  readonly executable?: string;
}

async function versionOf(form: SluiceForm, start: readonly string[]): Promise<string> {
  const { output } = await runProgram(start[0]!, [...start.slice(1), "--version"]);
  const git = await runProgram("git", ["rev-parse", "--short", "HEAD"]).catch(() => null);
  const commit = git?.success === true ? ` at commit ${git.output}` : "";
  const how = form === "executable" ? "compiled executable" : `from source, ${form}`;
  return `Sluice ${output.split(" ").at(-1)}${commit} (${how})`;
}

/** Sluice in one of its forms. */
export async function sluicePeer(options: SluiceOptions): Promise<Peer> {
  const executable = options.executable ?? `${root}dist/sluice`;
  const start = program(options.form, executable);
  const spawn = (directory: string, started: StartOptions, words: readonly string[]) => {
    const { port = freePort(), tls, httpPort, configs = {}, isUnsynced } = started;
    const http = httpPort === undefined ? "off" : `127.0.0.1:${httpPort}`;
    const listen = tls === undefined
      ? ["--listen", `127.0.0.1:${port}`]
      : Object.entries(tlsConfigs(tls, `PLAINTEXT://127.0.0.1:${port}`)).flatMap((
        pair,
      ) => ["--set", pair.join("=")]);
    const usual = ["broker", ...listen, "--data-dir", directory, "--http", http];
    const settings = Object.entries(configs).flatMap((pair) => ["--set", pair.join("=")]);
    return spawnPeer([...isUnsynced ? UNSYNCED : [], ...start, ...usual, ...settings, ...words], {
      port,
      logFile: `${directory}.log`,
    });
  };
  return {
    name: "Sluice",
    version: await versionOf(options.form, start),
    prepare: (directory) => Deno.mkdir(directory, { recursive: true }),
    spawn: (directory, started = {}) => spawn(directory, started, []),
    async spawnThree(directory, configs = {}): Promise<readonly PeerProcess[]> {
      const controllers = [1, 2, 3].map((id) => ({ id, port: freePort() }));
      const list = controllers.map(({ id, port }) => `${id}@127.0.0.1:${port}`).join(",");
      const nodes: PeerProcess[] = [];
      for (const { id, port } of controllers) {
        const words = [
          ...["--node-id", `${id}`, "--controllers", list],
          "--controller-listen",
          `127.0.0.1:${port}`,
          // Kafka runs without this delay too. A short read would otherwise count three seconds of other work.
          ...["--set", "group.initial.rebalance.delay.ms=0"],
        ];
        await Deno.mkdir(`${directory}/${id}`, { recursive: true });
        nodes.push(spawn(`${directory}/${id}`, { configs, isUnsynced: true }, words));
      }
      return nodes;
    },
  };
}
