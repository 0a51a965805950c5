/**
 * `deno task mutate:permissions`: shows that the permission tests fail if any one check is removed.
 *
 * The tests run once, in this process. Whenever a probe is denied, the stack tells which checks have asked. The probe is
 * then repeated while the authorizer allows everything to one of these checks, and must fail.
 */

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { messageOf } from "../../src/common/core/errors.ts";
import { Authorizer } from "../../src/common/security/acl/authorizer.ts";
import { Access } from "../../src/engine/server/access/access.ts";
import golden from "../../tests/golden/rights.json" with { type: "json" };
import { startMatrixNode } from "../../tests/harness/permissions/matrix_node.ts";
import { type Probe, setProbeRunner } from "../../tests/harness/permissions/probe.ts";
import {
  askAs,
  caseName,
  commitOffset,
  type PermissionsAnswers,
  perUser,
  prepare,
  targetOf,
} from "../../tests/harness/permissions_matrix.ts";

/** Matches the name of the method in a call that checks a permission. */
const CHECK = new RegExp(
  [
    /(?<=access(\(\))?\.)(has|hasAny|allows|allowsImpersonation|onCluster|operations)\(/,
    /(?<=sender\.)(has|demand)\(/,
    /(?<=user\.)(has|needs|needsOnTopics|allowedTopics)\(/,
    /(?<=this\.)(has|allows)\([^()]*ClusterPermission/,
    /\ballows\(client, need/,
    /(?<!function )\b(configsError|mayWriteApplications|clusterOperations)\(/,
  ].map(({ source }) => source).join("|"),
  "g",
);
const RULES_FILE = "src/node/http/local_authorization/local_rules.ts";

/** Returns each check as `FILE:LINE:COLUMN`. */
function findChecks(): string[] {
  const files = readdirSync("src", { recursive: true, encoding: "utf8" }).filter((name) =>
    name.endsWith(".ts")
  );
  return files.flatMap((name) =>
    readFileSync(`src/${name}`, "utf8").split("\n").flatMap((line, at) =>
      /^\s*(\*|\/[/*])/.test(line)
        ? []
        : [...line.matchAll(CHECK)].map(({ index }) => `src/${name}:${at + 1}:${index + 1}`)
    )
  );
}

const checks = new Set(findChecks());
const noticed = new Set<string>();
/** Rules share their helpers, so each of their checks must also be noticed for each API that reaches it. */
const checksOfRules = new Set<string>();
const failedProbes: string[] = [];
let current: { readonly disabled: string | null; readonly denied: Set<string> } | null = null;
/** The check that created the guard that is running. */
let guardChecks: readonly string[] = [];

Error.stackTraceLimit = 20;
function checksOnStack(): string[] {
  return (new Error().stack!.match(/src\/[\w/]+\.ts:\d+:\d+/g) ?? []).filter((frame) => checks.has(frame));
}

/** Records a denial, and returns whether it is overridden. */
function onDenial(): boolean {
  if (current === null) return false;
  const asking = [...guardChecks, ...checksOnStack()];
  for (const check of asking) current.denied.add(check);
  return current.disabled !== null && asking.includes(current.disabled);
}

const { allows, allowsAny } = Authorizer.prototype;
Authorizer.prototype.allows = function (...args) {
  return allows.apply(this, args) || onDenial();
};
Authorizer.prototype.allowsAny = function (...args) {
  return allowsAny.apply(this, args) || onDenial();
};
const { onCluster } = Access.prototype;
Access.prototype.onCluster = function (...permissions) {
  const guard = onCluster.apply(this, permissions);
  const creators = checksOnStack();
  return (context) => {
    guardChecks = creators;
    const refusal = guard(context);
    guardChecks = [];
    return refusal;
  };
};

async function attempt(run: Probe, disabled: string | null) {
  const denied = new Set<string>();
  current = { disabled, denied };
  try {
    await run();
    return { denied, failure: null };
  } catch (error) {
    if (!(error instanceof assert.AssertionError)) throw error;
    return { denied, failure: messageOf(error) };
  } finally {
    current = null;
  }
}

setProbeRunner(async (run, rule) => {
  const { denied, failure } = await attempt(run, null);
  if (failure !== null) return void failedProbes.push(failure);
  for (const check of denied) {
    const name = rule !== undefined && check.startsWith(RULES_FILE) ? `${check} for ${rule}` : check;
    if (name !== check) checksOfRules.add(name);
    if (noticed.has(name)) continue;
    // A probe proves nothing if it also fails with all checks, because an earlier run has changed the state.
    if ((await attempt(run, null)).failure !== null) return;
    const mutated = await attempt(run, check);
    if (mutated.failure !== null && mutated.denied.has(check)) noticed.add(name).add(check);
  }
});

/** These users of `permissions_test.ts` reach the same checks as all of them together. */
const USERS = [
  "none",
  "only describe topic",
  "all but describe topic",
  "all but read topic",
  "all but write topic",
  "all but read group",
  "all but delete group",
  "all but write transactional_id",
  "all but describe_configs topic",
  "all but alter cluster",
  "all but describe cluster",
];

Deno.test("a sample of permissions_test.ts", async () => {
  await using node = await startMatrixNode();
  const target = await targetOf(node.address, node.node.controllerAddress!);
  const ids = await prepare(target);
  await commitOffset(target);
  const answers = Object.entries(golden as unknown as Record<string, PermissionsAnswers[]>);
  const expected = new Map(answers.map(([name, ranges]) => [name, perUser(ranges)]));
  for (const user of USERS) {
    await askAs(user, target, (one, version, answer) => {
      const ofKafka = expected.get(caseName(one))!.get(`v${version} ${user}`) ?? answer;
      assert.equal(answer, ofKafka, `${caseName(one)} v${version} as "${user}"`);
    }, ids);
  }
});

await import("../../tests/unit/node/http/every_rule_test.ts");
await import("../../tests/integration/security/every_api_test.ts");
await import("../../tests/integration/security/every_route_test.ts");
await import("../../tests/integration/security/conditional_checks_test.ts");
await import("../../tests/integration/security/waiting_requests_test.ts");

Deno.test("the tests notice each disabled check", () => {
  const groups = Map.groupBy(checks, (check) => check.split("/", 3).join("/"));
  for (const [name, all] of groups.set("checks of rules, by API", [...checksOfRules])) {
    console.log(`${name}: ${all.filter((one) => noticed.has(one)).length} of ${all.length}`);
  }
  // A disabled check may let a request through that changes the result of later ones.
  console.log(`${failedProbes.length} probes failed with all checks, and do not count:`, failedProbes);
  assert.deepEqual([...checks, ...checksOfRules].filter((one) => !noticed.has(one)), []);
});
