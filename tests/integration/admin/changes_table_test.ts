/**
 * The table of all commands and routes. Each one that changes a cluster has a preview that changes nothing, marks its
 * risk, and knows whether its user has the permissions. A new command or route fails here until it has a row.
 */

import assert from "node:assert/strict";
import { operations } from "../../../src/tools/admin/operations.ts";
import * as recordOperations from "../../../src/tools/admin/records/operations.ts";
import { catalog } from "../../../src/cli/catalog.ts";
import type { Group } from "../../../src/cli/command_tree.ts";
import { routes } from "../../../src/tools/http/rest/routes.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": true,
    "offsets.topic.num.partitions": 1,
    "test.controls.enable": true,
  },
});

const sluice = commands(shared, { env: { SLUICE_NEW_PASSWORD: "secret" } }).run;

async function done(line: string, input = "") {
  const result = await sluice(line, input);
  assert.equal(result.code, 0, `${line}: ${result.stderr}`);
  return result;
}

type Row = readonly [command: string, words: string, risk?: "data" | "access" | undefined, input?: string];

/** The changes that one broker allows. */
const CHANGES: readonly Row[] = [
  ["topic create", "new"],
  ["topic clone", "t --to new"],
  ["topic alter", "t --partitions 2"],
  ["topic trim", "t --before end", "data"],
  ["topic delete", "t", "data"],
  ["group reset", "g --all-topics --to end", "data"],
  ["group clone", "g --to h"],
  ["group import", "", "data", '{"group":"g","topic":"t","partition":0,"offset":2}'],
  ["group delete", "g", "data"],
  ["group delete", "g --topic t", "data"],
  ["config set", "retention.ms=1h --topic t", "data"],
  ["apply", "-", undefined, "acls: [{ user: ann, operations: read, resources: cluster }]"],
  ["user create", "ben"],
  ["user password", "ann", "access"],
  ["user delete", "ann", "access"],
  ["acl add", "ann read topic:t --deny", "access"],
  ["acl remove", "ann write topic:other", "access"],
  ["quota add", "--for ben producer_byte_rate=1MiB"],
  ["quota remove", "--for ann"],
  ["cluster reassign", "--wait"],
  ["cluster drain", "1 --cancel"],
  ["cluster remove", "2 --cancel"],
  ["cluster log-level", "debug"],
  ["telemetry subscribe", "all"],
  ["topic clean", "t"],
  ["fault add", "end-txn --lose-response"],
  ["fault clear", ""],
  ["cluster reset", "--yes", "data"],
];

/** The changes that need more brokers, a registry, a share group, a transaction or a program, with their tests. */
const TESTED_ELSEWHERE = {
  "mirror/mirror_commands_test.ts": ["create", "alter", "pause", "resume", "promote", "delete"].map((name) =>
    `mirror ${name}`
  ),
  "cluster_commands_test.ts": ["quorum", "elect", "balance", "upgrade"].map((name) => `cluster ${name}`),
  "storage/backup_test.ts": ["backup restore"],
  "storage/backup_pruning_test.ts": ["backup prune"],
  "storage/undelete_test.ts": ["topic undelete"],
  "log_directories_test.ts": ["cluster disks"],
  "client_telemetry_test.ts": ["telemetry unsubscribe"],
  "remove_member_test.ts": ["group remove-member"],
  "produce_faults_test.ts": ["fault remove"],
  "damage_test.ts": ["topic accept-loss"],
  "schema_plans_test.ts": ["register", "compatibility", "mode", "delete", "import"].map((name) =>
    `schema ${name}`
  ),
  "share_admin_test.ts": ["group redrive", "group cancel-job", "group run-job"],
  "transactions_test.ts": ["transaction abort"],
  "stream_deploy_test.ts": ["deploy", "reset", "pause", "resume", "remove"].map((name) => `stream ${name}`),
};

/** The commands that only read, work on local files, or run a server or a client. */
const WITHOUT_PLAN = new RegExp(
  "^(broker|controller|produce|consume|work|export|certificate|dashboard|bench|doctor|demo|help|completions|" +
    "(log|context) .*|.* (list|describe|export)|topic (producers|analyze)|group (jobs|wait)|schema (show|check)|config get|" +
    "mirror (status|verify)|backup (create|show|verify)|" +
    "acl explain|cluster (status|connections|features|can-stop|format|recover|handover)|stream (run|test|query|logs))$",
);

function commandsOf({ commands }: Group): string[] {
  return commands.flatMap((one) =>
    "commands" in one ? commandsOf(one).map((name) => `${one.name} ${name}`) : one.name
  );
}

const lineOf = ([command, words]: Row) => `${command} ${words}`.trimEnd();

Deno.test("every mutating command lists --dry-run in its help, and also --output unless it is a stream command", async () => {
  const changing = new Set([
    ...CHANGES.map(([command]) => command),
    ...Object.values(TESTED_ELSEWHERE).flat(),
  ]);
  assert.deepEqual(
    commandsOf(catalog).filter((name) => !WITHOUT_PLAN.test(name)).sort(),
    [...changing].sort(),
  );
  for (const name of changing) {
    const { stdout } = await runCommand([...name.split(" "), "--help"]);
    assert.match(stdout, /--dry-run/, name);
    if (!name.startsWith("stream ")) assert.match(stdout, /--output/, name);
  }
});

Deno.test("every mutating REST route supports a dry run, except those that produce records or act as a group member", () => {
  const ofRecords = Object.values(recordOperations).map(({ name }) => name);
  const unplanned = routes.filter(({ method, hasPlan, operationId }) =>
    method !== "GET" && !hasPlan && !ofRecords.includes(operationId)
  );
  assert.deepEqual(
    unplanned.map(({ path }) => path).filter((path) =>
      !/^\/consumer-groups\/.*\/(commit|register|heartbeat|leave)$/.test(path)
    ),
    [],
  );
  const readers = operations.filter((one) => !("plan" in one)).map(({ name }) => name);
  assert.deepEqual(
    readers.filter((name) =>
      !/^(list|describe|explain|export|check|verify|wait)|(Status|Plan|Logs)$/.test(name)
    ),
    [],
  );
});

Deno.test("a mutating command with -o json prints the outcome of each item, also when some items are refused", async () => {
  const outcomes = async (line: string) => {
    const { code, stdout } = await sluice(`${line} -o json`);
    return [code, ...JSON.parse(stdout).map(({ outcome }: { outcome: string }) => outcome)];
  };
  await done("topic create json -p 2");
  assert.deepEqual(await outcomes("config set retention.ms=30d --topic json"), [0, "done"]);
  assert.deepEqual(await outcomes("topic alter json -p 2 -c retention.ms=40d"), [1, "skipped", "refused"]);
  assert.deepEqual(await outcomes("topic delete json missing"), [1, "done", "refused"]);
  assert.deepEqual(await outcomes("topic delete json --if-exists"), [0]);
});

/** Sets a throttle as an interrupted reassignment leaves it. */
const LEAVE_THROTTLE =
  "config set leader.replication.throttled.rate=5000000 replication.throttle.restore=5000000,, --broker 1";

Deno.test("--dry-run lists the same changes, with the same exit code, as JSON and as a table", async () => {
  await done("topic create exists");
  await done(LEAVE_THROTTLE);
  for (
    const line of ["topic create exists absent", "topic delete exists absent", "cluster reassign --cancel"]
  ) {
    const [table, json] = [await sluice(`${line} --dry-run`), await sluice(`${line} --dry-run -o json`)];
    assert.deepEqual(
      [json.code, ...JSON.parse(json.stdout).map(({ name }: { name: string }) => name)],
      [table.code, ...table.stdout.split("\n").filter(Boolean).map((row) => row.split("\t")[2])],
      line,
    );
  }
  await done("cluster reassign --cancel");
});

Deno.test("--dry-run changes nothing, warns about data loss or lockout, and checks the user's permissions", async (t) => {
  await done("produce t", "a\nb\nc\n");
  for (
    const line of [
      "group reset g --topic t --to 1",
      "user create ann",
      LEAVE_THROTTLE,
      "fault add end-txn --delay 1s",
      "acl add ann write topic:other",
      "quota add --for ann producer_byte_rate=1MiB",
    ]
  ) {
    await done(line);
  }
  const state = () =>
    Promise.all(
      [
        "export",
        "group export g",
        "group list",
        "consume t --exit",
        "cluster log-level",
        "telemetry list",
        "fault list",
      ]
        .map(async (line) => (await done(line)).stdout),
    );
  const before = await state();

  await t.step(
    "for a user with all permissions, --dry-run of every mutating command succeeds and changes nothing",
    async () => {
      for (const row of CHANGES) {
        const [, , risk, input] = row;
        const { stderr } = await done(`${lineOf(row)} --dry-run`, input);
        const json = await done(`${lineOf(row)} --dry-run -o json`, input);
        assert.equal(typeof JSON.parse(json.stdout), "object", lineOf(row));
        assert.doesNotMatch(stderr, /would be refused|not checked/, lineOf(row));
        if (risk !== undefined) {
          assert.match(stderr, risk === "data" ? /loses data/ : /may lock out/, lineOf(row));
        }
      }
      assert.deepEqual(await state(), before);
    },
  );

  // An ACL ends the access that everybody has to a resource without one.
  const rule =
    '{ user: ANONYMOUS, operations: [describe, describe-configs], resources: [cluster, "topic:*", "group:*"] }';
  await done("apply -", `acls: [${rule}]`);
  await eventually(async () => assert.equal((await sluice("topic create new --dry-run")).code, 1));

  await t.step(
    "for a user with only Describe permissions, every mutating command fails and its --dry-run reports the denial",
    async () => {
      for (const row of CHANGES) {
        const preview = await sluice(`${lineOf(row)} --dry-run`, row[3]);
        assert.match(preview.stderr, /would be refused|AUTHORIZATION_FAILED|not authorized/, lineOf(row));
        assert.equal((await sluice(lineOf(row), row[3])).code, 1, lineOf(row));
      }
    },
  );
});
