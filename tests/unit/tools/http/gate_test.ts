/** What every HTTP request passes before any route sees it. */

import assert from "node:assert/strict";
import { FairSlots } from "../../../../src/common/core/work/fair_slots.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { anybody } from "../../../../src/tools/http/sender.ts";
import type { HttpContext } from "../../../../src/tools/http/context.ts";
import { createProbes } from "../../../../src/tools/http/probes.ts";
import { Problem } from "../../../../src/tools/admin/problem.ts";
import { fakeContext } from "./fake_context.ts";
import { type Apps, gateOf, HttpCounters } from "../../../../src/tools/http/gate.ts";
import { fetchResponseOf, type HttpRequest } from "../../../../src/common/platform/http_messages.ts";

const LIMITS = { maxBodyBytes: 100, maxHeaderBytes: 1_000, maxRequests: 2 };
const parts = (counters = new HttpCounters(), load = { awaitedBodies: new FairSlots(() => 2) }) => ({
  limits: LIMITS,
  logger: silentLogger,
  counters,
  load,
});
const info = { remote: { host: "127.0.0.1", port: 1 } };
const at = (path: string, init: RequestInit = {}) => new Request(`http://127.0.0.1:8080${path}`, init);

function appsOf(fetch: (request: HttpRequest) => Response | Promise<Response>): Apps {
  return { all: () => Promise.resolve(fetch), probes: () => Promise.resolve(fetch) };
}

Deno.test("requests to /metrics and /health are served without loading the other routes", async () => {
  const loaded: string[] = [];
  const load = (name: string) => () => {
    loaded.push(name);
    return Promise.resolve(() => new Response(name));
  };
  const gate = gateOf({ probes: load("probes"), all: load("all") }, parts());
  const textOf = async (path: string) => await fetchResponseOf(await gate(at(path), info)).text();
  assert.equal(await textOf("/metrics"), "probes");
  assert.equal(await textOf("/health/ready?x=1"), "probes");
  assert.deepEqual(loaded, ["probes"]);
  assert.equal(await textOf("/topics"), "all");
  await Promise.all([textOf("/"), textOf("/topics/metrics")]);
  assert.deepEqual(loaded, ["probes", "all"], "each is loaded once");
});

Deno.test("a request beyond the concurrency limit gets 503 with Retry-After", async () => {
  const release = Promise.withResolvers<void>();
  const gate = gateOf(
    appsOf(async () => {
      await release.promise;
      return new Response();
    }),
    parts(),
  );
  const waiting = [gate(at("/"), info), gate(at("/"), info)];
  const refused = await gate(at("/"), info);
  assert.equal(refused.status, 503);
  assert.equal(refused.headers.get("retry-after"), "1");
  release.resolve();
  await Promise.all(waiting);
  assert.equal((await gate(at("/"), info)).status, 200, "there is room again");
});

Deno.test("/health and /metrics are served at the concurrency limit, and requests waiting for their body do not count against it", async () => {
  const release = Promise.withResolvers<void>();
  const load = { awaitedBodies: new FairSlots(() => 2) };
  const slow = async (request: HttpRequest) => {
    if (request.url.endsWith("/slow")) await release.promise;
    return new Response();
  };
  const gate = gateOf(appsOf(slow), parts(new HttpCounters(), load));
  const statusOf = async (path: string) => (await gate(at(path), info)).status;
  const waiting = [gate(at("/slow"), info), gate(at("/slow"), info)];
  assert.equal(await statusOf("/topics"), 503);
  assert.equal(await statusOf("/health/live"), 200);
  assert.equal(await statusOf("/metrics"), 200);
  load.awaitedBodies.take("ANONYMOUS");
  assert.equal(await statusOf("/topics"), 200);
  release.resolve();
  await Promise.all(waiting);
});

Deno.test("a HEAD request to an event stream returns 200 without a body and leaves no stream open", async () => {
  let isOpen = false;
  const stream = () =>
    new ReadableStream({
      start: () => void (isOpen = true),
      cancel: () => void (isOpen = false),
    });
  const gate = gateOf(appsOf(({ method }) => new Response(method === "GET" ? stream() : null)), parts());
  const { status, body } = fetchResponseOf(await gate(at("/dashboard/events", { method: "HEAD" }), info));
  assert.deepEqual([status, body, isOpen], [200, null, false]);
});

Deno.test("HTTP responses are counted by status class, including the 4xx response to oversized headers", async () => {
  const counters = new HttpCounters();
  const gate = gateOf(appsOf(() => new Response(null, { status: 204 })), parts(counters));
  await gate(at("/"), info);
  await gate(at("/"), info);
  await gate(at("/", { headers: { "x-large": "x".repeat(2_000) } }), info);
  assert.deepEqual([...counters.responses], [0, 0, 2, 0, 1, 0]);
  assert.equal(counters.active, 0);
});

Deno.test("an unknown path or a failing health check gets a problem+json response that states the cause", async () => {
  const health = {
    checks: () => {
      throw new Problem(503, "no memory is left");
    },
  };
  const app = createProbes({ ...fakeContext({}).context, health } as unknown as HttpContext);
  const gate = gateOf({ probes: () => Promise.resolve(app), all: () => Promise.resolve(app) }, parts());
  for (
    const [path, status, detail] of [
      ["/health", 503, /no memory/],
      ["/health/x", 404, /health\/ready/],
    ] as const
  ) {
    const response = fetchResponseOf(await gate(at(path), info));
    const problem = await response.json();
    assert.deepEqual([response.status, problem.status, problem.instance], [status, status, path]);
    assert.match(problem.detail, detail);
  }
});

Deno.test("a request whose body or headers exceed their limit is refused before it is routed", async () => {
  const gate = gateOf(appsOf(() => new Response("routed")), parts());
  const send = async (headers: Record<string, string>) =>
    fetchResponseOf(await gate(at("/topics/t/produce", { method: "POST", headers }), info));
  assert.equal(await (await send({})).text(), "routed");
  assert.equal((await send({ "content-length": "16000" })).status, 413);
  assert.equal((await send({ "x-large": "x".repeat(2_000) })).status, 431);
});

Deno.test("an internal failure returns 500 without details", async () => {
  const gate = gateOf(
    appsOf(() => {
      throw new Error("a secret");
    }),
    parts(),
  );
  const response = fetchResponseOf(await gate(at("/"), info));
  assert.equal(response.status, 500);
  assert.doesNotMatch(await response.text(), /secret/);
});

Deno.test("a user whose requests fill all slots is refused, and another user is still served", async () => {
  const release = Promise.withResolvers<Response>();
  const gate = gateOf(
    appsOf(({ url }) => url.endsWith("/slow") ? release.promise : new Response("")),
    parts(),
  );
  const statusOf = async (name: string, path: string) => {
    const client = { principal: { type: "User", name }, remote: info.remote };
    return (await gate(at(path), { ...info, sender: { ...anybody, client } })).status;
  };
  const slow = [statusOf("loud", "/slow"), statusOf("loud", "/slow")];
  assert.deepEqual([await statusOf("loud", "/"), await statusOf("calm", "/")], [503, 200]);
  release.resolve(new Response(""));
  await Promise.all(slow);
  assert.equal(await statusOf("loud", "/"), 200);
});
