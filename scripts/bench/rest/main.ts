/**
 * `deno run -A scripts/bench/rest/main.ts [--rounds 3] [--seconds 8] EXECUTABLE...`: posts single records from 200
 * connections to each executable and to a bare server, in turn. It needs `wrk`.
 */

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { startBroker, temporaryDirectory } from "../../../tests/harness/broker.ts";
import { countArgument, refuse, taskArguments, TEXT } from "../../arguments.ts";
import { bunPath } from "../../runtimes.ts";
import { cpuSeconds, runClient } from "../peers/process.ts";
import { spread } from "../shared/statistics.ts";

const WARM_UPS = 2;
const WRK_SCRIPT = `
wrk.method, wrk.body = "POST", '${JSON.stringify({ key: "k", value: "x".repeat(100) })}'
wrk.headers["Content-Type"] = "application/json"
function done(run, latency)
  print(run.requests, latency:percentile(99), run.errors.status + run.errors.connect + run.errors.read)
end
`;

interface Server {
  readonly httpUrl: string;
  readonly pid: number;
}

const { values, positionals } = taskArguments(import.meta, { rounds: TEXT, seconds: TEXT }, {
  maxPositionals: Infinity,
});
if (positionals.length === 0) refuse("expected the path of an executable");
const rounds = countArgument("rounds", values.rounds, 3);
const seconds = countArgument("seconds", values.seconds, 8);
const directory = temporaryDirectory();
Deno.writeTextFileSync(`${directory}/post.lua`, WRK_SCRIPT);

async function measure({ httpUrl, pid }: Server) {
  const before = cpuSeconds([pid]);
  const args = [
    "-t1",
    "-c200",
    `-d${seconds}s`,
    "-s",
    `${directory}/post.lua`,
    `${httpUrl}/topics/events/produce`,
  ];
  const output = await runClient("wrk", args, { timeoutMs: (seconds + 30) * 1_000 });
  const [requests = 0, p99Us = 0, errors] = output.trim().split(/\s+/).slice(-3).map(Number);
  assert.equal(errors, 0, output);
  return {
    "records per second": requests / seconds,
    "p99, ms": p99Us / 1_000,
    "CPU time, µs": (cpuSeconds([pid]) - before) * 1e6 / requests,
  };
}

await using stack = new AsyncDisposableStack();
const args = [`${import.meta.dirname}/bare_server.mjs`, `${directory}/records`];
const bare = stack.use(new Deno.Command(bunPath(), { args, stdout: "piped" }).spawn());
const httpUrl = new TextDecoder().decode((await bare.stdout.getReader().read()).value);
const servers = new Map<string, Server>([["bare server", { httpUrl, pid: bare.pid }]]);
for (const path of positionals) {
  const options = { program: [resolve(path)], http: "127.0.0.1:0", configs: { "num.partitions": 8 } };
  servers.set(path, stack.use(await startBroker(options)));
}

const runs = new Map([...servers.keys()].map((name) => [name, [] as Record<string, number>[]]));
for (let round = -WARM_UPS; round < rounds; round++) {
  for (const [name, server] of servers) {
    const figures = await measure(server);
    if (round >= 0) runs.get(name)!.push(figures);
  }
}
for (const [name, all] of runs) {
  console.log(name);
  for (const figure of Object.keys(all[0]!)) {
    console.log(`  ${figure}: ${spread(all.map((one) => one[figure]!))}`);
  }
}
