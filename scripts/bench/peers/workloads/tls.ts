/** Kafka's tools over TLS: both brokers show the same certificate and choose the cipher as they come. */

import { issue, makeAuthority } from "../../../../src/security/certificates/issue.ts";
import type { Figures } from "../figures.ts";
import { freePort } from "../../../testing/free_ports.ts";
import type { Peer } from "../peer.ts";
import { untilProduced } from "../probe.ts";
import type { Bench, Target, Workload } from "../workload.ts";
import { WARM_UP } from "../workload.ts";
import { runTools, usual } from "./tools.ts";

const START_TIMEOUT_MS = 120_000;

/** Makes an authority and a certificate for this machine; returns their files. */
async function makeCertificates(directory: string) {
  const validity = { fromMs: Date.now(), days: 2 };
  const authority = await makeAuthority("Benchmark", validity);
  const node = await issue(authority, { commonName: "node", hosts: ["localhost", "127.0.0.1"] }, validity);
  const files = { authority: `${directory}/ca.pem`, node: `${directory}/node.pem` };
  await Deno.writeTextFile(files.authority, authority.certificate);
  await Deno.writeTextFile(files.node, node.key + node.certificate);
  return files;
}

async function runSecurely(peer: Peer, bench: Bench): Promise<Figures> {
  const directory = await Deno.makeTempDir({ dir: bench.directory, prefix: "tls-" });
  const files = await makeCertificates(directory);
  const options = { port: freePort(), tls: { port: freePort(), identity: files.node } };
  await peer.prepare(`${directory}/data`, options);
  const broker = peer.spawn(`${directory}/data`, options);
  try {
    await untilProduced(broker.port, "first", START_TIMEOUT_MS);
    const target: Target = {
      peer,
      bootstrap: `127.0.0.1:${broker.port}`,
      port: broker.port,
      pids: [broker.pid],
      secure: {
        bootstrap: `127.0.0.1:${options.tls.port}`,
        configs: {
          "security.protocol": "SSL",
          "ssl.truststore.type": "PEM",
          "ssl.truststore.location": files.authority,
        },
      },
    };
    // The code of a new broker is cold.
    await runTools(target, { ...bench, scale: bench.scale * 2 * WARM_UP }, usual);
    return await runTools(target, bench, usual);
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
}

export const tlsWorkload: Workload = {
  name: "tls",
  title: "1 KB records, acks=1, over TLS",
  on: "peer",
  maxPairs: 3,
  share: 3,
  writesMB: 500,
  runWith: runSecurely,
};
