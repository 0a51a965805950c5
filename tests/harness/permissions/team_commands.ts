/** What each command does for a team that has permissions only on the prefix `shop.`. The entries run in this order. */

import assert from "node:assert/strict";
import { bootstrapOf, temporaryDirectory } from "../broker.ts";
import { launchCommand } from "../command.ts";
import { eventually, until } from "../eventually.ts";
import { openTransaction } from "../open_transaction.ts";
import { Rest } from "../rest.ts";
import { runSluice, spawnCommand } from "../sluice_command.ts";
import { startTeam, type Team } from "./team.ts";

/** A command line that must succeed, or a function that runs the command. */
type Work = string | ((cluster: Team) => Promise<unknown>);

function fileWith(name: string, text: string): string {
  const path = `${temporaryDirectory()}/${name}`;
  Deno.writeTextFileSync(path, text);
  return path;
}

const withInput = (line: string, input: string): Work => ({ team }) => team.succeed(line, input);

const withRegistry = (line: string): Work => ({ team, httpUrl }) =>
  team.succeed(`${line.replace("FILE", () => fileWith("a.avsc", '"string"'))} --registry ${httpUrl}`);

/** The words of a command that the team runs in a process of its own. */
const wordsOf = (
  { node }: Team,
  line: string,
) => [...line.split(" "), "-b", bootstrapOf(node.address), "--user", "shop"];
const PASSWORD = { SLUICE_PASSWORD: "shop" };

/** Starts a command of the team, and interrupts it when `use` has finished. */
async function whileRunning(cluster: Team, line: string, use: (output: () => string) => Promise<unknown>) {
  const child = spawnCommand(wordsOf(cluster, line), PASSWORD);
  let output = "";
  const streams = [child.stdout, child.stderr].map(async (stream) => {
    for await (const text of stream.pipeThrough(new TextDecoderStream())) output += text;
  });
  try {
    await use(() => output);
  } finally {
    child.kill("SIGINT");
    await Promise.all([child.stdin.close(), child.status, ...streams]);
  }
  assert.equal((await child.status).code, 0, output);
}

const COUNTING = `import { stream } from "sluice/stream";
stream("shop.orders", { value: "text" }).groupBy((word) => word).count({ store: "counts" }).to("shop.counts");
`;

const JOB = "shop.workers --topic shop.jobs --partition 0";

/** The commands that a team can use. Each must succeed without a denial in the audit log. */
export const TEAM_COMMANDS: Readonly<Record<string, readonly Work[]>> = {
  "topic create": ["topic create shop.jobs shop.counts", "topic create shop.a -c cleanup.policy=compact"],
  "produce": [withInput("produce shop.orders", "tea\n"), withInput("produce shop.automatic -k :", "k:v\n")],
  "consume": ["consume shop.orders --exit", "consume shop.orders -g shop.app --from start --exit"],
  "topic list": ["topic list"],
  "topic describe": ["topic describe shop.orders", "topic describe shop.*"],
  "topic producers": ["topic producers shop.orders"],
  "topic clone": ["topic clone shop.orders --to shop.clone"],
  "topic analyze": ["topic analyze shop.orders"],
  "topic alter": [
    "topic alter shop.automatic -c retention.ms=1h --partitions 2 --dry-run",
    "topic alter shop.automatic -c retention.ms=1h --partitions 2",
    "topic alter shop.automatic -d retention.ms",
  ],
  "topic trim": ["topic trim shop.automatic --before end"],
  "topic clean": ["topic clean shop.a"],
  "topic delete": ["topic delete shop.clone --dry-run", "topic delete shop.clone --yes"],
  "config set": [
    "config set retention.ms=1d --topic shop.automatic",
    "config set consumer.session.timeout.ms=50s --group shop.app",
  ],
  "config list": ["config list --topic shop.a", "config list --group shop.app"],
  "config get": ["config get retention.ms --topic shop.a"],
  "work": [withInput("produce shop.jobs", "job\n"), async ({ node }) => {
    const words = `work shop.jobs -g shop.workers --attempts 1 --exit -b ${
      bootstrapOf(node.address)
    } --user shop -- false`;
    const { stderr } = await launchCommand(words.split(" "), {
      env: { SLUICE_PASSWORD: "shop", PATH: Deno.env.get("PATH")! },
    }).ended;
    assert.doesNotMatch(stderr, /dropped/);
  }, async ({ team }) => assert.equal(await team.output("consume dlq.shop.workers --exit"), "job\n")],
  "group list": ["group list"],
  "group describe": ["group describe shop.app shop.workers"],
  "group wait": ["group wait shop.app --members 0", "group wait shop.app --lag 0 --topic shop.orders"],
  "group jobs": ["group jobs shop.workers"],
  "group redrive": ["group redrive shop.workers"],
  "group run-job": [`group run-job ${JOB} --offset 1`],
  "group cancel-job": [`group cancel-job ${JOB} --offset 1`],
  "group reset": ["group reset shop.app --all-topics --to start"],
  "group clone": ["group clone shop.app --to shop.clone"],
  "group export": ["group export shop.app"],
  "group import": [
    async ({ team }) => team.succeed("group import", await team.output("group export shop.app")),
  ],
  "group remove-member": [
    ({ rest }) => rest.done("POST", "/consumer-groups/shop.clone/register", { topics: ["shop.orders"] }),
    "group remove-member shop.clone --all",
  ],
  "group delete": ["group delete shop.clone"],
  "schema register": [withRegistry("schema register shop.orders-value FILE")],
  "schema check": [withRegistry("schema check shop.orders-value FILE")],
  "schema list": [withRegistry("schema list")],
  "schema show": [withRegistry("schema show shop.orders-value")],
  "schema compatibility": [
    withRegistry("schema compatibility shop.orders-value"),
    withRegistry("schema compatibility shop.orders-value --to FULL"),
  ],
  "schema mode": [
    withRegistry("schema mode shop.orders-value"),
    withRegistry("schema mode shop.orders-value --to READWRITE"),
  ],
  "schema export": [withRegistry("schema export")],
  "schema import": [async ({ team, httpUrl }) => {
    const schema = (line: string, input = "") => team.output(`schema ${line} --registry ${httpUrl}`, input);
    await schema(`register shop.a-value ${fileWith("a.avsc", '"long"')}`);
    const exported = await schema("export");
    assert.match(exported, /shop.a-value.*"defaultLevel":"BACKWARD"/);
    for (const subject of ["shop.a-value", "shop.orders-value"]) {
      await schema(`delete ${subject} --permanent`);
    }
    await schema("import", exported);
  }],
  "schema delete": [withRegistry("schema delete shop.orders-value")],
  "apply": ["--plan", "--prune --scope shop.file* --yes"].map((flags): Work => async ({ team, httpUrl }) => {
    const file = `topics: { shop.file: {}, shop.automatic: { partitions: 3, configs: { retention.ms: 1h } } }
groups: { shop.file: { configs: { share.auto.offset.reset: earliest } } }
schemas: { shop.file-value: { schema: '"string"' } }`;
    const { code, stderr } = await team.run(`apply - ${flags} --registry ${httpUrl}`, file);
    assert.doesNotMatch(stderr, /cannot/);
    assert(code === 0 || flags === "--plan", stderr);
  }),
  "export": [async ({ team, httpUrl }) => {
    const { stdout, stderr } = await team.succeed(
      `export --only topics --only groups --only schemas --registry ${httpUrl}`,
    );
    assert.match(stdout, /^topics:.*shop.orders.*^groups:.*shop.workers.*^schemas:.*shop.file-value/ms);
    assert.doesNotMatch(stdout, /web/);
    assert.match(stderr, /only the groups that this user is authorized to see/);
  }],
  "transaction list": [
    ({ operator }) => openTransaction(operator.wire, "shop.counts", { transactionalId: "shop.payments" }),
    "transaction list",
    "transaction list --hanging",
  ],
  "transaction describe": ["transaction describe shop.payments"],
  "transaction abort": ["transaction abort shop.payments"],
  "stream run": [(cluster) =>
    whileRunning(
      cluster,
      `stream run ${
        fileWith("count.ts", COUNTING)
      } --application-id shop.count --state-dir ${temporaryDirectory()}`,
      () =>
        eventually(
          async () => assert.match(await cluster.team.output("stream query shop.count counts tea"), /1/),
        ),
    )],
  // The entry above runs it, because it needs a running application.
  "stream query": [],
  "stream reset": ["stream reset shop.count"],
  "bench": ["bench shop.bench --duration 200ms --rate 100"],
  "dashboard": [(cluster) =>
    whileRunning(cluster, "dashboard --http 127.0.0.1:0", async (output) => {
      const url = () => /http:\/\/127[\d.:]+/.exec(output())?.[0];
      await until(() => url() !== undefined, "the dashboard's address");
      await new Rest(url()!).done("GET", "/topics/shop.orders");
    })],
  "cluster features": ["cluster features"],
  // A new cluster has nothing to upgrade.
  "cluster upgrade": ["cluster upgrade"],
};

/** The arguments of the commands that need a permission on the cluster, or on one of its own topics. */
export const OPERATOR_COMMANDS: Readonly<Record<string, string>> = {
  "topic accept-loss": "shop.orders",
  "topic undelete": "shop.orders",
  "backup create": "BACKUP",
  "backup restore": "BACKUP --topic shop.orders --as shop.restored",
  "mirror create": "m --source SOURCE",
  "mirror status": "",
  "mirror verify": "m",
  "mirror alter": "m --rate 1MiB",
  "mirror pause": "m",
  "mirror resume": "m",
  "mirror promote": "m --yes",
  "mirror delete": "m",
  "user create": "web",
  "user list": "",
  "user password": "admin",
  "user delete": "admin",
  "acl list": "",
  "acl add": "shop all cluster",
  "acl remove": "shop any any",
  "acl explain": "--for shop",
  "quota list": "",
  "quota add": "--for shop producer_byte_rate=1GiB",
  "quota remove": "--for shop",
  "cluster status": "",
  "cluster quorum": "",
  "cluster connections": "",
  "cluster reassign": "-p shop.orders:0=1 --execute",
  "cluster disks": "",
  "cluster elect": "--preferred shop.orders",
  "cluster can-stop": "1",
  "cluster drain": "1",
  "cluster remove": "1",
  "cluster balance": "",
  "cluster reset": "--yes",
  "cluster log-level": "debug",
  "stream deploy": "",
  "stream list": "",
  "stream logs": "shop.count",
  "stream pause": "shop.count",
  "stream resume": "shop.count",
  "stream remove": "shop.count",
  "doctor": "",
  "telemetry subscribe": "all",
  "telemetry list": "",
  "telemetry unsubscribe": "all",
  "fault add": "produce --error NOT_ENOUGH_REPLICAS",
  "fault list": "",
  "fault remove": "3f2a9c1e",
  "fault clear": "",
};

/** Runs one of {@link OPERATOR_COMMANDS} as the team. */
export async function runAsTeam(cluster: Team, name: string) {
  const backup = OPERATOR_COMMANDS[name]!.includes("BACKUP") ? temporaryDirectory() : "";
  if (name === "backup restore") await cluster.admin.succeed(`backup create ${backup} --topic shop.orders`);
  if (name === "topic undelete") {
    // A test broker keeps no deleted topic.
    await using own = await startTeam({ isTestBroker: false });
    await own.admin.succeed("topic delete shop.orders");
    return await own.team.run(`${name} ${OPERATOR_COMMANDS[name]}`);
  }
  const line = `${name} ${OPERATOR_COMMANDS[name]}`.trim().replace(
    "SOURCE",
    bootstrapOf(cluster.node.address),
  ).replace("BACKUP", backup);
  // Bundling an application needs a real process.
  return name === "stream deploy"
    ? runSluice(wordsOf(cluster, `${line} ${fileWith("count.ts", COUNTING)}`), { env: PASSWORD })
    : cluster.team.run(line, { env: { SLUICE_NEW_PASSWORD: "new" } });
}

/** The commands that send no request as a user of a cluster. */
export const LOCAL_COMMANDS: readonly string[] = [
  "broker",
  "controller",
  "demo",
  "certificate",
  "cluster format",
  "cluster recover",
  "cluster handover",
  "backup list",
  "backup show",
  "backup verify",
  "backup prune",
  "log dump",
  "log verify",
  "stream test",
  "context list",
  "context set",
  "context use",
  "context remove",
  "help",
  "completions",
];
