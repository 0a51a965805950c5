/**
 * `deno run -A scripts/bench/security/rest.ts OLD NEW [--pairs N] [--acls]`: compares the CPU time that two executables take for
 * REST requests of a user with ACLs, or with `--acls` for adding one ACL to few and to many.
 */

import { Rest } from "../../../tests/harness/rest.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { cpuSeconds } from "../peers/process.ts";
import { numberOption } from "../shared/options.ts";
import { spread } from "../shared/statistics.ts";

const CLIENTS = 8;
const SETTINGS = [
  "http.login=true",
  "cluster.first.users=admin:admin\napp:app",
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:admin",
];

/** Returns the CPU time of each workload, in microseconds per request. */
async function measure(binary: string): Promise<Record<string, number>> {
  const words = ["--ephemeral", "--http", "127.0.0.1:0", ...SETTINGS.flatMap((one) => ["--set", one])];
  const broker = await startBroker(words, binary);
  const url = `http://127.0.0.1:${broker.httpPort}`;
  const [admin, app] = [new Rest(url, "admin:admin"), new Rest(url, "app:app")];
  const cpuOf = async (count: number, request: () => Promise<unknown>, clients = CLIENTS) => {
    const before = cpuSeconds([broker.pid]);
    await Promise.all(Array.from({ length: clients }, async () => {
      for (let sent = 0; sent < count / clients; sent++) await request();
    }));
    return (cpuSeconds([broker.pid]) - before) * 1e6 / count;
  };
  let acls = 0;
  const addAcls = (length: number) => {
    const resources = Array.from({ length }, () => `topic:t${acls++}`);
    return admin.done("POST", "/acls", { user: "app", operations: ["all"], resources });
  };
  const cpuOfOneAcl = async (existing: number) => {
    while (acls < existing) await addAcls(100);
    return await cpuOf(40, () => addAcls(1), 1);
  };
  try {
    await addAcls(1);
    await app.done("POST", "/topics/t0", {});
    if (Deno.args.includes("--acls")) {
      return {
        "add to 2,000 ACLs": await cpuOfOneAcl(2_000),
        "add to 22,000 ACLs": await cpuOfOneAcl(22_000),
      };
    }
    return {
      produce: await cpuOf(8_000, () => app.done("POST", "/topics/t0/produce", { value: { n: 1 } })),
      consume: await cpuOf(2_000, () => app.done("GET", "/topics/t0/partitions/0/consume?offset=0&limit=10")),
    };
  } finally {
    await broker.stop();
  }
}

const pairs: Record<string, number>[][] = [];
while (pairs.length < numberOption("pairs", 5)) {
  pairs.push([await measure(Deno.args[0]!), await measure(Deno.args[1]!)]);
}
for (const name of Object.keys(pairs[0]![0]!)) {
  const [old, now] = [0, 1].map((side) => spread(pairs.map((pair) => pair[side]![name]!)));
  console.log(`${name}: ${old} -> ${now} µs; ratio ${spread(pairs.map(([a, b]) => b![name]! / a![name]!))}`);
}
