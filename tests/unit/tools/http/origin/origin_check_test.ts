/** Who may not use a port that anybody's browser reaches: DNS rebinding by the Host, CSRF by the page. */

import assert from "node:assert/strict";
import { OriginCheck } from "../../../../../src/tools/http/origin/origin_check.ts";
import { normalizedUrl } from "../../../../../src/tools/http/origin/url.ts";
import { isHost, isOurHost, isPrivateHost } from "../../../../../src/tools/http/origin/host_names.ts";

Deno.test("IP addresses and localhost are allowed hosts, and other names only if configured", () => {
  for (const host of ["127.0.0.1", "127.0.0.1:8080", "10.1.2.3:80", "[::1]:8080", "[::1]"]) {
    assert.ok(isOurHost(host, []), host);
  }
  for (const host of ["localhost", "LOCALHOST:8080", "localhost.:8080", "sluice.localhost"]) {
    assert.ok(isOurHost(host, []), host);
  }
  for (
    const host of ["evil.example", "evil.example:8080", "localhost.evil.example", "127.0.0.1.evil.example"]
  ) {
    assert.ok(!isOurHost(host, []), host);
    assert.ok(isHost(host), host);
  }
  for (
    const host of [
      "",
      ":8080",
      "a b",
      "evil.example@localhost",
      "[::1",
      "localhost:808080",
      "x\\health\\a",
      "1.2.3.400",
    ]
  ) {
    assert.ok(!isHost(host), host);
  }
  assert.ok(isOurHost("Broker-1.Internal:8080", ["broker-1.internal"]));
  assert.ok(isOurHost("broker-1.internal", ["broker-1.internal."]));
});

Deno.test("host names that cannot exist in public DNS, such as single-label names, are classified as private", () => {
  const inNetworks = [
    "sluice",
    "node-1:8080",
    "my_broker",
    "Sluice.",
    "broker.local",
    "b.home.arpa",
    "b.test",
  ];
  const inKubernetes = ["sluice-0.sluice", "b.kafka-headless", "b.ns.svc", "b.ns.svc.cluster.local:8080"];
  for (const host of [...inNetworks, ...inKubernetes, "b.internal", "b.localhost", "b.rack1"]) {
    assert.ok(isPrivateHost(host), host);
  }
  for (
    const host of [
      "evil.example",
      "local.com",
      "sluice.com.",
      "svc.io:80",
      "arpa.net",
      "b.xn--p1ai",
      "b.arpa",
    ]
  ) assert.ok(!isPrivateHost(host), host);
});

Deno.test("request URLs are normalized to a canonical form, and a URL with invalid percent-encoded UTF-8 gives null", () => {
  const at = (path: string) => `http://localhost:8080${path}`;
  for (
    const [sent, url] of [
      ["/topics/a.b/records?from=-1", "/topics/a.b/records?from=-1"],
      ["/consumer-groups/..\\health", "/health"],
      ["/a/%2e%2E/health", "/health"],
      ["//health", "//health"],
      ["/a%2fb/%5c..", "/a%2fb/%5c.."],
      ["/100%", "/100%25"],
      ["/é?é#f", "/%C3%A9?%C3%A9"],
    ] as const
  ) assert.equal(normalizedUrl(at(sent)), at(url), sent);
  assert.equal(normalizedUrl(at("/%ff")), null);
});

/** The status of an answer where pages of console.example are allowed. */
async function statusOf(headers: Record<string, string>, method = "GET", path = "/topics"): Promise<number> {
  const check = new OriginCheck({ names: () => ["sluice.example"], origins: ["https://console.example"] });
  const handler = check.before(() => new Response(null, { status: 204 }));
  const request = { method, url: `http://127.0.0.1:8080${path}`, headers: new Headers(headers), body: null };
  return (await handler(request as Request, { remote: { host: "127.0.0.1", port: 1 } })).status;
}

Deno.test("cross-origin requests get 403 for every method, but following a link from another site is allowed", async () => {
  const host = "localhost:8080";
  const evil = { host, origin: "https://evil.example" };
  for (const method of ["GET", "HEAD", "POST", "DELETE"]) {
    assert.equal(await statusOf(evil, method), 403, method);
    assert.equal(await statusOf({ host, origin: "null" }, method), 403, method);
    assert.equal(await statusOf({ host, "sec-fetch-site": "cross-site" }, method), 403, method);
    assert.equal(await statusOf({ host, "sec-fetch-site": "same-site" }, method), 403, method);
    assert.equal(await statusOf({ host }, method), 204, method);
    assert.equal(await statusOf({ host, origin: "http://localhost:8080" }, method), 204, method);
    assert.equal(await statusOf({ host, origin: "https://console.example" }, method), 204, method);
  }
  const link = { host, "sec-fetch-site": "cross-site", "sec-fetch-mode": "navigate" };
  assert.equal(await statusOf({ ...link, "sec-fetch-dest": "document" }), 204);
  assert.equal(await statusOf({ ...link, "sec-fetch-dest": "document" }, "POST"), 403);
  assert.equal(await statusOf({ ...link, "sec-fetch-dest": "iframe" }), 403);
  assert.equal(await statusOf(evil, "GET", "/health/live"), 204);
});

Deno.test("behind a proxy that rewrites Host, a POST is accepted if Sec-Fetch-Site or X-Forwarded-Host shows the same origin", async () => {
  const page = { host: "127.0.0.1:8080", origin: "https://sluice.company.example" };
  assert.equal(await statusOf(page, "POST"), 403);
  assert.equal(await statusOf({ ...page, "sec-fetch-site": "same-origin" }, "POST"), 204);
  assert.equal(await statusOf({ ...page, "x-forwarded-host": "sluice.company.example" }, "POST"), 204);
  // Somebody who points a name of his own at this node is of the same origin as his page.
  const rebound = { host: "evil.example", origin: "http://evil.example", "sec-fetch-site": "same-origin" };
  assert.equal(await statusOf(rebound), 421);
  assert.equal(await statusOf(rebound, "GET", "/metrics"), 421);
});
