/** `sluice apply` and `sluice export` against any Kafka that has an authorizer and a listener with SCRAM. */

import assert from "node:assert/strict";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";

const file = (partitions: number, password: string) => `configs: { log.retention.ms: 3d }
topics:
  filed: { partitions: ${partitions}, configs: { retention.ms: 7d, min.cleanable.dirty.ratio: 1, cleanup.policy: [compact, delete] } }
groups: { filed: { configs: { share.auto.offset.reset: earliest } } }
users: { filed: { password: ${password} } }
acls: [{ user: filed, operations: [read, describe], resources: ["topic:filed", "group:filed-*"] }]
quotas: [{ user: filed, clientId: "*", limits: { producer_byte_rate: 1MiB } }]
`;

/** `login` has the flags of an administrator. Brokers learn of changes a little after the controller. */
export async function checkClusterFile(login: readonly string[], env: Record<string, string>): Promise<void> {
  const { run } = commands(null, { flags: login, env });
  const applied = async (input: string, ...flags: string[]) => {
    const { code, stdout, stderr } = await run(["apply", "-", ...flags], input);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const settles = (input: string) => eventually(async () => assert.equal(await applied(input, "--plan"), ""));
  assert.equal((await applied(file(2, "one"))).trimEnd().split("\n").length, 9);
  await settles(file(2, "one"));
  assert.equal(
    await applied(file(3, "two")),
    "change\ttopic\tfiled\tpartitions: 2 -> 3\nchange\tuser\tfiled\tnew password\n",
  );
  await settles(file(3, "two"));
  assert.match(
    (await run(["apply", "-"], file(1, "two"))).stderr,
    /:3: topics.filed.partitions: cannot reduce/,
  );
  const exported = await run(["export"]);
  assert.match(exported.stdout, /^ {2}filed:\n {4}partitions: 3\n/m, exported.stderr);
  // An export names a variable for each password. A user without one keeps it.
  const withoutPasswords = exported.stdout.replace(/^ {4}password:.*\n( {6}.*\n)?/gm, "    {}\n");
  assert.equal(await applied(withoutPasswords, "--prune", "--plan"), "");
}
