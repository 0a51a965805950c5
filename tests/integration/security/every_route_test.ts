/**
 * Enumerates all HTTP endpoints and admin operations, with a user who lacks each permission in turn. A new endpoint is
 * tested without a change here; if it needs a body, this test fails until it has an entry in SAMPLES.
 */

import assert from "node:assert/strict";
import { operations } from "../../../src/tools/admin/operations.ts";
import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { messageOf } from "../../../src/common/core/errors.ts";
import { needsOf, nodeEndpoints } from "../../../src/tools/http/login/needs.ts";
import { registryRoutes } from "../../../src/tools/http/registry/routes/routes.ts";
import { MEMORY_HOST } from "../../../src/common/platform/network/compose_networks.ts";
import { impersonate } from "../../../src/common/protocol/own/impersonate.ts";
import {
  ClusterPermission,
  GroupPermission,
  TopicPermission,
} from "../../../src/common/security/acl/permissions.ts";
import { asUser, clientOf } from "../../harness/client.ts";
import { EVERYTHING, grantText, SECRETS } from "../../harness/permissions/grants.ts";
import { probe } from "../../harness/permissions/probe.ts";
import { sampleInputOf } from "../../harness/permissions/sample_inputs.ts";
import { SAMPLES } from "../../harness/permissions/samples.ts";
import {
  type Grant,
  SECRET,
  type SecuredNodes,
  startSecuredNodes,
  USER,
} from "../../harness/permissions/secured_nodes.ts";
import { Rest } from "../../harness/rest.ts";
import { sendSample } from "../../harness/permissions/sample_request.ts";

const filled = (path: string, valueOf: (param: string) => string) =>
  path.replaceAll(/\{(\w+)\}/g, (_, param) => valueOf(param));

/** Sends a request as the user. Returns its response, and the number of lines that it added to the audit log. */
async function send(nodes: SecuredNodes, method: string, path: string, body: object = {}) {
  const before = nodes.auditLines().length;
  return { ...await sendSample(nodes.user, method, path, body), lines: nodes.auditLines().length - before };
}

async function checkEndpoint(
  nodes: SecuredNodes,
  method: string,
  pattern: string,
  name: string,
): Promise<void> {
  await nodes.createResources(name);
  const sample = await SAMPLES[`${method} ${pattern}`]?.(name, nodes) ?? {};
  const params: Record<string, string> = { broker: "1", partition: "0", ...sample.params };
  const path = filled(pattern, (param) => params[param] ?? name);
  const request = (query = sample.query) =>
    send(nodes, method, query ? `${path}?${query}` : path, sample.body);
  const declared = needsOf(method, path).map(({ permission, name }): Grant =>
    name === null ? [permission] : [permission, name]
  );
  const needs = [...declared, ...sample.needs ?? []];
  assert(method === "GET" || needs.length > 0, "a change needs a permission");

  for (const missing of needs.filter(([permission]) => !sample.filtersBy?.includes(permission))) {
    await nodes.setAcls(needs, [missing]);
    for (const query of [sample.query, ...sample.otherQueries ?? []]) {
      await probe(async () => {
        const { status, text, lines } = await request(query);
        const what = `without ${grantText(missing)} (query: ${query}): ${status}, ${lines} lines, ${text}`;
        assert(status === 403 && (lines === 0 || sample.stopsPartway), what);
      });
    }
  }

  // As in Kafka, DESCRIBE on the cluster allows listing all groups.
  for (const allowed of method === "GET" && path !== "/consumer-groups" ? [[], EVERYTHING] : [[]]) {
    await nodes.setAcls(allowed, SECRETS);
    await probe(async () => {
      const { text, lines } = await request();
      assert(!text.includes(SECRET) && lines === 0, `with ${allowed.length} ACLs: ${lines} lines, ${text}`);
    });
  }

  await nodes.setAcls(needs);
  const { status, text, lines } = await request();
  assert(
    sample.status === undefined ? status < 300 : status === sample.status,
    `when allowed: ${status} ${text}`,
  );
  assert.equal(
    sample.lines === "some" && lines > 0 ? "some" : lines,
    sample.lines ?? (method === "GET" ? 0 : 1),
    nodes.auditLines().slice(-lines).join("\n"),
  );
}

async function checkEndpoints(t: Deno.TestContext, endpoints = nodeEndpoints): Promise<void> {
  await using nodes = await startSecuredNodes();
  // A test broker keeps no deleted topic.
  await using keeping = await startSecuredNodes({ "test.controls.enable": false });
  // The reset comes last, because it deletes the secret resources.
  const isReset = ({ path }: { readonly path: string }) => Number(path === "/cluster/reset");
  for (
    const [index, { method, path }] of endpoints.toSorted((a, b) => isReset(a) - isReset(b)).entries()
  ) {
    const target = path.startsWith("/deleted-topics") ? keeping : nodes;
    await t.step(`${method} ${path}`, () => checkEndpoint(target, method, path, `sample-${index}`));
  }
}

Deno.test(
  "each HTTP endpoint requires all of its declared permissions, reveals no unauthorized resource names, and logs its changes",
  (t) => checkEndpoints(t),
);

Deno.test("each endpoint enforces the same permissions when the other broker is an older release without the Impersonate API", async (t) => {
  const { prototype } = ClientConnection;
  const { versionsOf } = prototype;
  prototype.versionsOf = function (api) {
    return api === impersonate && this.address.host !== MEMORY_HOST ? undefined : versionsOf.call(this, api);
  };
  try {
    // Such a release has no test controls either, and keeps no deleted topic.
    await checkEndpoints(
      t,
      nodeEndpoints.filter(({ path }) =>
        !/^\/faults|^\/deleted-topics\/|\/clean$|^\/cluster\/reset/.test(path)
      ),
    );
  } finally {
    prototype.versionsOf = versionsOf;
  }
});

Deno.test("each route of the schema registry needs a permission on the subject's topic or the cluster", async () => {
  await using nodes = await startSecuredNodes();
  const { guid } = await nodes.admin.done("GET", `/subjects/${SECRET}-value/versions/1`);
  const params: Record<string, string> = { subject: `${SECRET}-value`, context: ".other", guid };
  const body = { schema: '"bytes"', compatibility: "NONE", mode: "READWRITE" };
  for (const { method, path } of registryRoutes) {
    const isChange = method !== "GET" && !(method === "POST" && /^\/compatibility|\{subject\}$/.test(path));
    await nodes.setAcls(isChange ? [[TopicPermission.READ]] : []);
    await probe(async () => {
      const { status, text, lines } = await send(
        nodes,
        method,
        filled(path, (param) => params[param] ?? "1"),
        body,
      );
      const what = `${method} ${path}: ${status} ${text}`;
      assert.equal(lines, 0, what);
      if (isChange || /\{subject\}|^\/(config|mode)$/.test(path)) assert.equal(status, 403, what);
      else assert.doesNotMatch(text, new RegExp(`${SECRET}|string`), what);
    });
  }
  await nodes.setAcls([[TopicPermission.WRITE]]);
  for (const expected of [1, 0]) {
    const { status, lines } = await send(nodes, "POST", `/subjects/${SECRET}-value/versions`, body);
    assert.deepEqual([status, lines], [200, expected], "only a new version is a change");
  }
});

Deno.test("an admin operation without a REST route changes nothing for a user who lacks one of its permissions", async () => {
  await using nodes = await startSecuredNodes();
  await nodes.createResources("sample");
  for (const operation of operations.filter(({ route }) => route === undefined)) {
    const input = sampleInputOf(operation);
    for (const missing of operation.needs) {
      await nodes.setAcls(operation.needs.map((permission) => [permission]), [[missing]]);
      const before = nodes.auditLines();
      using cluster = clientOf([nodes.address], { impersonation: asUser(USER) });
      const result = await operation.run(cluster, input).then(
        (output) => Deno.inspect(output, { depth: 10 }),
        messageOf,
      );
      const what = `${operation.name} without ${grantText([missing])}: ${result}`;
      // Some operations first change a config, which needs only ALTER_CONFIGS.
      const isAllowed = (line: string) =>
        missing === ClusterPermission.ALTER && line.includes("AlterConfigs");
      const denied = (lines: readonly string[]) => lines.filter((line) => !isAllowed(line));
      assert.deepEqual(denied(nodes.auditLines()), denied(before), what);
    }
  }
});

Deno.test("a failing /health response includes an offline topic's name only for a user who may describe that topic", async () => {
  await using nodes = await startSecuredNodes();
  nodes.takeOffline(SECRET);
  for (const login of [undefined, `${USER}:wrong`, `${USER}:${USER}`, "admin:admin"]) {
    await probe(async () => {
      const response = await new Rest(nodes.httpAddress, login).request("GET", "/health");
      const isNamed = (await response.text()).includes(SECRET);
      assert.deepEqual([response.status, isNamed], [503, login === "admin:admin"], login);
    });
  }
});

Deno.test("/metrics includes a group's name only for a user who may describe that group", async () => {
  await using nodes = await startSecuredNodes();
  const user = new Rest(nodes.httpAddress, `${USER}:${USER}`);
  await nodes.admin.done("POST", `/consumer-groups/payroll/topics/${SECRET}/partitions/0/commit`, {
    offset: 0,
  });
  for (const isDenied of [false, true]) {
    await nodes.setAcls(EVERYTHING, isDenied ? [[GroupPermission.DESCRIBE, "payroll"]] : []);
    await probe(async () => {
      const response = await user.request("GET", "/metrics");
      assert.deepEqual([response.status, (await response.text()).includes("payroll")], [200, !isDenied]);
    });
  }
});

Deno.test("the dashboard's event stream ends when its user's ACLs are removed", async () => {
  await using nodes = await startSecuredNodes();
  await probe(async () => {
    await nodes.setAcls(EVERYTHING);
    const response = await nodes.user.request("GET", "/dashboard/events");
    assert.equal(response.status, 200);
    await nodes.setAcls([]);
    for await (const part of response.body!.pipeThrough(new TextDecoderStream())) {
      assert.doesNotMatch(part, /isQuorumHidden/, "an event was sent after the change");
    }
  });
});
