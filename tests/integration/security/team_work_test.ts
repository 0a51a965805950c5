/**
 * Runs every command and HTTP route as a user who has permissions only on one prefix. The lists come from the catalogs,
 * so a new command fails here until it has an entry, and so does a route that needs a sample.
 * tests/interop/console/team_test.ts does the same for the dashboard's pages.
 */

import assert from "node:assert/strict";
import { catalog } from "../../../src/cli/catalog.ts";
import type { Group } from "../../../src/cli/command_tree.ts";
import { nodeEndpoints } from "../../../src/tools/http/login/needs.ts";
import { registryRoutes } from "../../../src/tools/http/registry/routes/routes.ts";
import { ResourceType } from "../../../src/common/security/acl/names.ts";
import { createApplicationTopics } from "../../../src/client/stream_applications.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { startNode } from "../../harness/node.ts";
import { type Sample, SAMPLES } from "../../harness/permissions/samples.ts";
import { startTeam, type Team } from "../../harness/permissions/team.ts";
import {
  LOCAL_COMMANDS,
  OPERATOR_COMMANDS,
  runAsTeam,
  TEAM_COMMANDS,
} from "../../harness/permissions/team_commands.ts";
import { sendSample } from "../../harness/permissions/sample_request.ts";

const namesIn = (group: Group): string[] =>
  group.commands.flatMap((one) =>
    "commands" in one ? namesIn(one).map((name) => `${one.name} ${name}`) : one.name
  );

/** Another team's resources, about which no permitted request may ask. */
async function addOtherTeam({ admin, operator }: Team): Promise<void> {
  await admin.succeed("produce web.clicks", "click\n");
  await admin.succeed("consume web.clicks -g web.app --from start --exit");
  await operator.admin.done("POST", "/subjects/web.clicks-value/versions", { schema: '"bytes"' });
  await createApplicationTopics(operator.cluster, 1);
}

Deno.test("each command either works for a team and logs no denial, or is refused for a missing permission", async (t) => {
  assert.deepEqual(
    [...Object.keys(TEAM_COMMANDS), ...Object.keys(OPERATOR_COMMANDS), ...LOCAL_COMMANDS].sort(),
    namesIn(catalog).sort(),
  );
  await using cluster = await startTeam();
  await addOtherTeam(cluster);
  for (const [name, works] of Object.entries(TEAM_COMMANDS)) {
    await t.step(name, () =>
      cluster.withoutDenials(async () => {
        for (const work of works) {
          await (typeof work === "string" ? cluster.team.succeed(work) : work(cluster));
        }
      }));
  }
  // These come last, because the limit on the rate of logged denials could hide one of the work above.
  for (const name of Object.keys(OPERATOR_COMMANDS)) {
    await t.step(`${name} is refused`, async () => {
      const { code, stdout, stderr } = await runAsTeam(cluster, name);
      assert.match(stdout + stderr, /AUTHORIZATION_FAILED|permission|may not|not authorized/);
      assert.notEqual(code, 0, stdout + stderr);
    });
  }
});

interface Call extends Pick<Sample, "query" | "body" | "status"> {
  readonly method: string;
  readonly path: string;
  readonly params: Readonly<Record<string, string>>;
  readonly name: string;
}

/** Sends a request as the team, and asserts its status, by default any success. */
async function call(
  { rest }: Team,
  { method, path, params, name, query, body = {}, status }: Call,
): Promise<void> {
  const filled = path.replaceAll(/\{(\w+)\}/g, (_, param) => params[param] ?? name) +
    (query ? `?${query}` : "");
  const response = await sendSample(rest, method, filled, body);
  assert(status === undefined ? response.status < 300 : response.status === status, JSON.stringify(response));
}

/** A test broker keeps no deleted topic, so the routes for those need another one. */
async function checkRoutes(
  t: Deno.TestContext,
  { isTestBroker }: { readonly isTestBroker: boolean },
): Promise<void> {
  await using cluster = await startTeam({ isTestBroker });
  await using source = await startNode();
  await addOtherTeam(cluster);
  const nodes = { ...cluster.operator, source: bootstrapOf(source.address) };
  const refused: Call[] = [];
  for (const [index, { method, path, needs, orAnyTopic }] of nodeEndpoints.entries()) {
    if (path.startsWith("/deleted-topics") === isTestBroker) continue;
    const name = `shop.${index}`;
    await nodes.admin.done("POST", `/topics/${name}`, {});
    await nodes.admin.done("POST", `/topics/${name}/produce`, { value: "job" });
    await nodes.admin.done("POST", `/consumer-groups/${name}/topics/${name}/partitions/0/commit`, {
      offset: 0,
    });
    const sample = await SAMPLES[`${method} ${path}`]?.(name, nodes) ?? {};
    const request = {
      ...sample,
      method,
      path,
      name,
      params: { broker: "1", partition: "0", ...sample.params },
    };
    const needsMore =
      (!orAnyTopic && needs.some(({ resourceType }) => resourceType === ResourceType.CLUSTER)) ||
      sample.needs?.some(([, resource]) => !resource?.includes("shop."));
    if (needsMore) refused.push({ ...request, status: 403 });
    else await t.step(`${method} ${path}`, () => cluster.withoutDenials(() => call(cluster, request)));
  }
  for (const one of refused) await t.step(`${one.method} ${one.path} is refused`, () => call(cluster, one));
}

Deno.test("each REST route that needs no permission outside a team's prefix works and logs no denial", async (t) => {
  for (const isTestBroker of [true, false]) await checkRoutes(t, { isTestBroker });
});

Deno.test("each route of the schema registry works for a team's subjects and logs no denial, except for shared settings", async (t) => {
  await using cluster = await startTeam();
  await addOtherTeam(cluster);
  const { admin } = cluster.operator;
  const isShared = ({ path }: { readonly path: string }) => /^\/(config|mode|contexts\/.*)$/.test(path);
  const routes = registryRoutes.toSorted((a, b) => Number(isShared(a)) - Number(isShared(b)));
  for (const [index, { method, path }] of routes.entries()) {
    const name = `shop.${index}-value`;
    const schema = JSON.stringify({ type: "record", name: `Order${index}`, fields: [] });
    const body = { schema, compatibility: "NONE", mode: "READWRITE" };
    const metadata = { properties: { owner: "shop" } };
    await admin.done("POST", `/subjects/${name}/versions`, { schema, metadata });
    for (const setting of ["config", "mode"]) await admin.done("PUT", `/${setting}/${name}`, body);
    const headers = { "confluent-accept-unknown-properties": "true" };
    const { id, guid } = (await admin.ask("GET", `/subjects/${name}/versions/1`, { headers })).body;
    const query = path.endsWith("/metadata") ? "key=owner&value=shop" : "";
    const request = {
      method,
      path,
      name,
      body,
      query,
      params: { id, guid, version: "1", context: ".other" },
    };
    await t.step(
      `${method} ${path}`,
      () =>
        isShared({ path })
          ? call(cluster, { ...request, status: 403 })
          : cluster.withoutDenials(() => call(cluster, request)),
    );
  }
});
