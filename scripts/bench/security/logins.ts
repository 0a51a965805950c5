/**
 * What others wait for while thousands of clients log in at once, as after a restart of a node or of a network:
 *
 *     deno run -A scripts/bench/security/logins.ts [--clients 2000] [--mechanism SCRAM-SHA-256|PLAIN] [--rounds 3]
 *
 * It starts two brokers of its own, or of the executable that SLUICE_BINARY names. Two clients of the first, which are
 * logged in already, produce and ask for metadata all the time, while nobody else comes, while the others log in to the
 * second broker, and while they log in to the same one. Clients and brokers share the processors here: what the second
 * broker's clients cost those of the first is the machine's part, and the ratio is to that.
 */

import { produce } from "../../../src/protocol/messages/00_produce.ts";
import { metadata } from "../../../src/protocol/messages/03_metadata.ts";
import { apiVersions } from "../../../src/protocol/messages/18_api_versions.ts";
import { type ClientLogin, plainLogin, scramLogin } from "../../../src/security/sasl/client_login.ts";
import { batch } from "../../../tests/harness/batches.ts";
import { createTopic } from "../../../tests/harness/requests.ts";
import { logInWith } from "../../../tests/harness/secured.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { numberOption, option } from "../shared/options.ts";
import { sleep } from "../peers/process.ts";
import { quantile } from "../shared/statistics.ts";

const PASSWORD = "s3cret";
const PAUSE_MS = 2;
const SETTLING_MS = 300;

const mechanism = option("mechanism") ?? "SCRAM-SHA-256";

function loginOf(): ClientLogin {
  const who = { user: "alice", password: PASSWORD };
  const random = (length: number) => crypto.getRandomValues(new Uint8Array(length));
  return mechanism === "PLAIN" ? plainLogin(who) : scramLogin(mechanism as "SCRAM-SHA-256", who, random);
}

/** As real clients do it. */
async function logIn(port: number, login: ClientLogin): Promise<WireClient> {
  const client = await WireClient.connect({ host: "127.0.0.1", port });
  await client.send(apiVersions, 3, { clientSoftwareName: "bench", clientSoftwareVersion: "1" });
  await logInWith(client, login);
  return client;
}

/** What the process does that is started for the clients, so that they cost the measuring one nothing. */
async function storm(port: number): Promise<void> {
  const login = loginOf();
  using _first = await logIn(port, login);
  console.log("ready");
  await Deno.stdin.read(new Uint8Array(1));
  const clients = await Promise.all(Array.from({ length: numberOption("clients", 2000) }, () => {
    return logIn(port, login);
  }));
  console.log("all are in");
  for (const client of clients) client.close();
}

/** Asks again and again, and tells how long each answer took, in milliseconds. */
async function askSteadily(ask: () => Promise<unknown>, onAnswer: (ms: number) => void, signal: AbortSignal) {
  while (!signal.aborted) {
    const sentMs = performance.now();
    await ask();
    onAnswer(performance.now() - sentMs);
    await sleep(PAUSE_MS);
  }
}

/** Has the clients of a process of its own log in to the broker at a port; resolves when all are in. */
async function stormOn(port: number, begin: () => void): Promise<void> {
  const words = ["run", "-A", "--no-check", import.meta.filename!, "--storm", String(port), ...Deno.args];
  // On a machine of their own the clients would take no processor from the broker.
  const child = new Deno.Command("nice", {
    args: ["-n", "19", Deno.execPath(), ...words],
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const said = child.stdout.getReader();
  await said.read();
  begin();
  await child.stdin.getWriter().write(new Uint8Array(1));
  await said.read();
}

async function measure(port: number, otherPort: number): Promise<void> {
  const login = loginOf();
  using producer = await logIn(port, login);
  using asker = await logIn(port, login);
  const records = batch(["x".repeat(1000)]);
  const topicData = [{ name: "steady", partitionData: [{ index: 0, records }] }];
  const stop = new AbortController();
  let waits: number[] = [];
  const asking = [
    () => producer.send(produce, 9, { transactionalId: null, acks: 1, timeoutMs: 5000, topicData }),
    () => asker.send(metadata, 9, { topics: [{ name: "steady" }], allowAutoTopicCreation: false }),
  ].map((ask) => askSteadily(ask, (ms) => waits.push(ms), stop.signal));
  const during = async (work: (begin: () => void) => Promise<unknown>) => {
    let mine: number[] = [];
    await work(() => waits = mine = []);
    waits = [];
    await sleep(SETTLING_MS);
    return mine;
  };
  const alone = await during((begin) => (begin(), sleep(2000)));
  const elsewhere = await during((begin) => stormOn(otherPort, begin));
  const here = await during((begin) => stormOn(port, begin));
  stop.abort();
  await Promise.all(asking);
  const cells = [alone, elsewhere, here].map((values) => {
    return [0.5, 0.99, 1].map((part) => quantile(values, part).toFixed(1).padStart(7)).join("");
  });
  const ratio = quantile(here, 0.99) / quantile(elsewhere, 0.99);
  console.log(`${cells.join("  ")}${ratio.toFixed(1).padStart(8)}`);
}

if (Deno.args[0] === "--storm") {
  await storm(Number(Deno.args[1]));
} else {
  const settings = [
    "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    `cluster.first.users=alice:${PASSWORD}`,
  ];
  const words = ["--ephemeral", ...settings.flatMap((one) => ["--set", one])];
  const brokers = [await startBroker(words), await startBroker(words)] as const;
  try {
    const [{ port }, { port: otherPort }] = brokers;
    using admin = await logIn(port, loginOf());
    await createTopic(admin, "steady");
    console.log("median, p99 and most, in ms:");
    console.log(
      `${"alone".padStart(21)}${"logins elsewhere".padStart(23)}${"logins here".padStart(23)}   ratio`,
    );
    for (let round = 0; round < numberOption("rounds", 3); round++) await measure(port, otherPort);
  } finally {
    for (const broker of brokers) await broker.stop();
  }
}
