/** The brokers of a machine behind the HTTP port of the first one. */

import assert from "node:assert/strict";
import { anybody } from "../../../../src/tools/http/sender.ts";
import { forwardedUser, onlyFromNeighbours } from "../../../../src/node/http/neighbours.ts";
import { MachineRoutes } from "../../../../src/node/http/machine_routes.ts";
import { testPlatform } from "../../../harness/platform.ts";
import { fetchResponseOf } from "../../../../src/common/platform/http_messages.ts";

const remote = { host: "127.0.0.1", port: 1 };
const second = { key: "secret", others: null };

/** Passes on what is asked of node 2, and answers for it with what came there. */
function firstBroker(key: string) {
  const there = onlyFromNeighbours(
    (request, info) => {
      const { url, headers } = request;
      const user = forwardedUser(request, second)?.name;
      return new Response(
        `${url} ${user} ${info.remote.host} ${headers.get("authorization")} ${headers.get("cookie")}`,
      );
    },
    second,
  );
  const http = { fetchDirect: async (request: Request) => fetchResponseOf(await there(request, { remote })) };
  const neighbours = {
    key,
    others: [{ core: 2, nodeId: 2, state: "ready", http: { host: "127.0.0.1", port: 4711 } }] as const,
  };
  const answer =
    new MachineRoutes(() => new Response("mine"), { ...testPlatform(), neighbours, ownId: 1, http }).handle;
  return async (path: string) => {
    const headers = { authorization: "Basic x", cookie: "of the first", "x-sluice-user": "admin" };
    const response = await answer(new Request(`http://first:8080${path}`, { headers }), {
      remote: { host: "127.9.8.7", port: 1 },
      sender: {
        ...anybody,
        client: { principal: { type: "User", name: "zoë" }, remote: { host: "127.0.0.1" } },
      },
    });
    return [response.status, await fetchResponseOf(response).text()];
  };
}

Deno.test("an HTTP request forwarded to another broker on the same machine carries the user's name, but not the password", async () => {
  const ask = firstBroker("secret");
  assert.deepEqual(await ask("/metrics?node=2"), [
    200,
    "http://127.0.0.1:4711/metrics zoë 127.9.8.7 null null",
  ]);
  for (const path of ["/metrics?node=1", "/topics?node=2", "/health/readiness/?x=2"]) {
    assert.deepEqual(await ask(path), [200, "mine"]);
  }
  const [status, problem] = await ask("/health/ready?node=3");
  assert.equal(status, 404);
  assert.match(String(problem), /the nodes on this machine are 1, 2/);
});

Deno.test("an additional broker on a machine responds with 403 to a forwarded HTTP request that has the wrong shared key", async () => {
  const [status] = await firstBroker("a guess")("/metrics?node=2");
  assert.equal(status, 403);
});

Deno.test("the x-sluice-user header is trusted only by the additional brokers of a machine, and only with the shared key", () => {
  const request = (key: string) =>
    new Request("http://second/metrics", {
      headers: { "x-sluice-neighbour": key, "x-sluice-user": "admin" },
    });
  assert.equal(forwardedUser(request("secret"), second)?.name, "admin");
  assert.equal(forwardedUser(request("a guess"), second), null);
  assert.equal(forwardedUser(request("secret"), { key: "secret", others: [] }), null);
  assert.equal(forwardedUser(request("secret"), undefined), null);
});
