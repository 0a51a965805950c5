/** A cluster of one peer that stays up for all workloads of its size. */

import { issue, makeAuthority } from "../../../src/common/security/certificates/issue.ts";
import { freePort } from "../../testing/free_ports.ts";
import type { Configs } from "./load_client.ts";
import { DELETE_DELAY_MS, RETENTION_CHECK_MS } from "./measurement.ts";
import type { Peer } from "./peer.ts";
import { untilBrokers } from "./probe.ts";
import { unlessGone } from "./process.ts";

const START_TIMEOUT_MS = 120_000;

/** Both peers get the same configs. */
export const CONFIGS: Configs = {
  "log.retention.check.interval.ms": `${RETENTION_CHECK_MS}`,
  "log.segment.delete.delay.ms": `${DELETE_DELAY_MS}`,
  "log.initial.task.delay.ms": "1000",
  // Sluice always lets Linux size its socket buffers. Kafka's defaults would fix them at 100 and 64 KiB.
  "socket.send.buffer.bytes": "-1",
  "socket.receive.buffer.bytes": "-1",
  "replica.socket.receive.buffer.bytes": "-1",
};

export interface Cluster extends AsyncDisposable {
  readonly name: string;
  readonly pids: readonly number[];
  readonly bootstrap: string;
  /** The client configs for the TLS listener, which only a single node has. */
  readonly tlsConnection: Configs;
  /** The space that its files take, including deleted files that are still open. */
  diskBytes(): number;
}

export async function writeCertificates(directory: string) {
  const validity = { fromMs: Date.now(), days: 2 };
  const authority = await makeAuthority("Benchmark", validity);
  const node = await issue(authority, { commonName: "node", hosts: ["localhost", "127.0.0.1"] }, validity);
  const files = { authority: `${directory}/ca.pem`, identity: `${directory}/node.pem` };
  await Deno.writeTextFile(files.authority, authority.certificate);
  await Deno.writeTextFile(files.identity, node.key + node.certificate);
  return files;
}

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);
const entriesOf = (directory: string) => unlessGone(() => [...Deno.readDirSync(directory)]) ?? [];

function allocatedBytes(path: string): number {
  const info = unlessGone(() => Deno.statSync(path));
  if (info?.isDirectory !== true) return (info?.blocks ?? 0) * 512;
  return sum(entriesOf(path).map(({ name }) => allocatedBytes(`${path}/${name}`)));
}

function deletedOpenBytes(pid: number): number {
  const links = entriesOf(`/proc/${pid}/fd`).map(({ name }) => `/proc/${pid}/fd/${name}`);
  return sum(
    links.filter((link) => unlessGone(() => Deno.readLinkSync(link))?.endsWith(" (deleted)")).map(
      allocatedBytes,
    ),
  );
}

export async function startCluster(
  peer: Peer,
  options: { nodes: 1 | 3; directory: string },
): Promise<Cluster> {
  const directory = await Deno.makeTempDir({ dir: options.directory });
  const { authority, identity } = await writeCertificates(directory);
  const single = { configs: CONFIGS, isUnsynced: true, tls: { port: freePort(), identity } };
  if (options.nodes === 1) await peer.prepare(`${directory}/1`, single);
  const processes = options.nodes === 1
    ? [peer.spawn(`${directory}/1`, single)]
    : await peer.spawnThree(directory, CONFIGS);
  for (const { port } of processes) await untilBrokers(port, options.nodes, START_TIMEOUT_MS);
  const pids = processes.map(({ pid }) => pid);
  return {
    name: peer.name,
    pids,
    bootstrap: processes.map(({ port }) => `127.0.0.1:${port}`).join(","),
    tlsConnection: {
      "bootstrap.servers": `127.0.0.1:${single.tls.port}`,
      "security.protocol": "SSL",
      "ssl.truststore.type": "PEM",
      "ssl.truststore.location": authority,
    },
    diskBytes: () => allocatedBytes(directory) + sum(pids.map(deletedOpenBytes)),
    async [Symbol.asyncDispose]() {
      await Promise.all(processes.map((process) => process.kill()));
      await Deno.remove(directory, { recursive: true });
    },
  };
}
