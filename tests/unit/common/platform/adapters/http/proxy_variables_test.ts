import assert from "node:assert/strict";
import { proxyFor } from "../../../../../../src/common/platform/adapters/http/proxy_variables.ts";

Deno.test("the proxy comes from the variable of the URL's scheme, or else from ALL_PROXY", () => {
  const proxy = (environment: Record<string, string>) =>
    proxyFor(new URL("https://s3.example"), environment)?.origin;
  assert.equal(proxy({ HTTP_PROXY: "a:1" }), undefined);
  assert.equal(proxy({ HTTPS_PROXY: "a:1", https_proxy: "b:1", ALL_PROXY: "c:1" }), "http://b:1");
  assert.equal(proxy({ HTTPS_PROXY: "", ALL_PROXY: "https://c:1" }), "https://c:1");
  assert.equal(proxy({ ALL_PROXY: "socks5://c:1" }), undefined);
  assert.throws(
    () => proxy({ HTTPS_PROXY: "socks5://ann:secret@c:1" }),
    /HTTPS_PROXY: invalid proxy; expected/,
  );
});

Deno.test("plain HTTP to loopback goes to no proxy on another machine", () => {
  const registry = new URL("http://127.0.0.1:8080/subjects");
  assert.equal(proxyFor(registry, { HTTP_PROXY: "proxy.example:3128" }), null);
  assert.equal(proxyFor(registry, { HTTP_PROXY: "localhost:3128" })?.port, "3128");
});

Deno.test("NO_PROXY matches domains, addresses, ranges and ports", () => {
  for (
    const [host, matching, others] of [
      [
        "s3.corp.example",
        "* CORP.example .corp.example *.corp.example s3.corp.example:443",
        "orp.example corp.example:80",
      ],
      ["10.1.2.3", "10.1.2.3 10.0.0.0/8 10.1.2.3:443", "2.3 10.2.0.0/16 10.0.0.0/99 ::/0"],
      ["[fd00::1]", "fd00::1 [fd00:0::1]:443 fd00::/8", "fd00::2 [fd00::1]:80"],
    ] as const
  ) {
    const isDirect = (entry: string) =>
      proxyFor(new URL(`https://${host}`), { HTTPS_PROXY: "proxy:1", NO_PROXY: `localhost, ${entry}` }) ===
      null;
    assert.equal(`${matching} ${others}`.split(" ").filter(isDirect).join(" "), matching);
  }
});
