/**
 * The contract of the outbound HTTP client on all three runtimes: proxies, certificates and timeouts. The client runs
 * in a process of its own, because runtimes read some variables only at their start.
 */

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import { gzipSync } from "node:zlib";
import { temporaryDirectory } from "../harness/broker.ts";
import { TestAuthority } from "../harness/certificates.ts";
import { commandFor, RUNTIMES } from "../harness/on_runtimes.ts";
import type { Call } from "./http_client_run.ts";

const TIMEOUT_MS = 3_000;
/** A slow transfer has this many steps of 100 ms, and so outlasts the timeout. */
const STEPS = 45;
const STEP_BYTES = 1024 * 1024;
/** Linux can buffer 36 MiB of a connection. A client sees no progress in those, so the server reads them at once. */
const BUFFERED_BYTES = 40 * 1024 * 1024;

const respond: RequestListener = async (request, response) => {
  switch (request.url) {
    case "/port":
      return response.end(String(request.socket.remotePort));
    case "/client":
      return response.end((request.socket as TLSSocket).getPeerCertificate()?.subject?.CN ?? "anonymous");
    case "/gzip":
      return response.setHeader("content-encoding", "gzip").end(gzipSync("unpacked"));
    case "/silent":
      return;
    case "/stall":
      return response.write("x");
    case "/truncated":
      return response.setHeader("content-length", 2).write("x", () => response.destroy());
    case "/reset":
      return response.destroy();
    case "/download":
      for (let step = 0; step < STEPS; step++) response.write(await sleep(100, "x"));
      return response.end();
    case "/upload": {
      let length = 0;
      for await (const chunk of request) {
        length += chunk.length;
        if (length <= STEPS * STEP_BYTES && length % STEP_BYTES < chunk.length) await sleep(100);
      }
      return response.end(`${length} of ${request.headers["content-length"]}`);
    }
    default:
      return response.end(`served ${request.url} ${request.headers["proxy-authorization"] ?? ""}`.trim());
  }
};

const LOGIN = `Basic ${btoa("ann:p@ss")}`;

/** Starts a server that is also a proxy. Its tunnels lead to the requested port on loopback, whatever the host. */
async function serve(authority?: TestAuthority, { requestCert = false } = {}) {
  const identity = await authority?.issue("server", { hosts: ["127.0.0.1", "service.invalid"] });
  const server: Server = identity === undefined ? createServer(respond) : createSecureServer(
    {
      key: identity.key,
      cert: identity.certificate,
      ca: authority!.identity.certificate,
      requestCert,
      rejectUnauthorized: false,
    },
    respond,
  );
  server.on("connect", ({ url, headers }, client) => {
    client.on("error", () => client.destroy());
    if (headers["proxy-authorization"] !== LOGIN) return void client.end("HTTP/1.1 407 Who\r\n\r\n");
    const upstream = connect(Number(url!.split(":")[1]), "127.0.0.1").on("error", () => client.destroy());
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    client.on("close", () => upstream.destroy()).pipe(upstream).pipe(client);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `${authority ? "https" : "http"}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url,
    /** This URL works only through a proxy. */
    hiddenUrl: url.replace("127.0.0.1", "service.invalid"),
    proxyUrl: url.replace("//", "//ann:p%40ss@"),
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

for (const runtime of RUNTIMES) {
  Deno.test(`HTTP client on ${runtime}`, { sanitizeOps: false, sanitizeResources: false }, async (test) => {
    const [command, ...args] = await commandFor(runtime, new URL("http_client_run.ts", import.meta.url));
    const [companyCa, serviceCa] = [await TestAuthority.make("Company"), await TestAuthority.make("Service")];
    const companyFile = `${temporaryDirectory()}/company.pem`;
    Deno.writeTextFileSync(companyFile, companyCa.identity.certificate);
    using plain = await serve();
    using company = await serve(companyCa);
    using service = await serve(serviceCa, { requestCert: true });
    const store = serviceCa.material(null);
    const alice = serviceCa.material(await serviceCa.issue("alice"));
    const bundle = { authorities: serviceCa.identity.certificate };
    const inherited = Object.entries(Deno.env.toObject()).filter(([name]) => !/_proxy$/i.test(name));

    async function check(env: Record<string, string>, calls: readonly (readonly [Call, string | RegExp])[]) {
      const { success, stdout, stderr } = await new Deno.Command(command!, {
        args: [...args, JSON.stringify(calls.map(([call]) => call))],
        clearEnv: true,
        signal: AbortSignal.timeout(90_000),
        env: { ...Object.fromEntries(inherited), NODE_EXTRA_CA_CERTS: companyFile, ...env },
      }).output();
      assert.ok(success, await new Blob([stdout, stderr]).text());
      const results: string[] = new TextDecoder().decode(stdout).trim().split("\n").map((line) =>
        JSON.parse(line)
      );
      for (const [index, [, expected]] of calls.entries()) {
        const result = results[index]!;
        const isRight = typeof expected === "string" ? result === expected : expected.test(result);
        assert.ok(isRight, `call ${index}: expected ${expected}, got ${result}`);
      }
      return results;
    }

    const untrusted = /^not sent: .*(certificate|issuer)/i;
    await test.step("a CA bundle adds to NODE_EXTRA_CA_CERTS, and a trust store replaces it", async () => {
      await check(
        {},
        (["fetch", "receive"] as const).flatMap((via) => [
          // This comes first, because the servers of one process can resume each other's TLS sessions.
          [{ via, url: service.url }, untrusted],
          [{ via, url: company.url }, "served /"],
          [{ via, url: company.url, credentials: bundle }, "served /"],
          [{ via, url: company.url, credentials: { ...alice, trusted: null } }, "served /"],
          [{ via, url: company.url, credentials: store }, untrusted],
          [{ via, url: service.url, credentials: bundle }, "served /"],
          [{ via, url: `${service.url}/client`, credentials: alice }, "alice"],
          [{ via, url: `${service.url}/client`, credentials: store }, "anonymous"],
        ]),
      );
    });

    await test.step("HTTP and HTTPS proxies apply with every kind of trust", async () => {
      for (const { proxyUrl } of [plain, company]) {
        await check({ HTTPS_PROXY: proxyUrl, http_proxy: proxyUrl }, [
          [{ url: company.hiddenUrl }, "served /"],
          [{ url: company.hiddenUrl, via: "receive" }, "served /"],
          [{ url: service.hiddenUrl, credentials: bundle }, "served /"],
          [{ url: `${service.hiddenUrl}/client`, credentials: alice }, "alice"],
          [
            { url: `${service.hiddenUrl}/upload`, credentials: store, uploadBytes: 500_000 },
            "500000 of 500000",
          ],
          [{ url: service.hiddenUrl }, untrusted],
          [{ url: company.url.replace("127.0.0.1", "other.invalid") }, untrusted],
          [{ url: company.url.replace("127.0.0.1", "127.0.0.2") }, untrusted],
          [{ url: `${plain.url}/a?b` }, `served ${plain.url}/a?b ${LOGIN}`],
          [{ url: plain.url, via: "fetchDirect" }, "served /"],
        ]);
      }
    });

    await test.step("NO_PROXY bypasses the proxy, and a refusal names the proxy", async () => {
      await check({ HTTPS_PROXY: plain.url, NO_PROXY: "127.0.0.0/8" }, [
        [{ url: company.url }, "served /"],
        [{ url: company.hiddenUrl }, /^not sent: proxy 127.0.0.1:\d+: .* status 407$/],
      ]);
    });

    await test.step("connections are reused, bodies are decoded, and a broken response is an error", async () => {
      const [first, second] = await check({}, [
        [{ url: `${company.url}/port` }, /^\d+$/],
        [{ url: `${company.url}/port` }, /^\d+$/],
        [{ url: `${plain.url}/gzip` }, "unpacked"],
        [{ url: `${plain.url}/truncated` }, /^failed/],
        [{ url: `${plain.url}/reset`, uploadBytes: 1 }, /^failed/],
      ]);
      assert.equal(first, second);
    });

    await test.step("a timeout measures silence, and not the duration of a transfer", async () => {
      const silence = `failed: no response within ${TIMEOUT_MS} ms`;
      const uploadBytes = STEPS * STEP_BYTES + BUFFERED_BYTES;
      const calls: (readonly [Call, string])[] = [
        [{ url: `${plain.url}/upload`, uploadBytes }, `${uploadBytes} of ${uploadBytes}`],
        [{ url: `${company.url}/upload`, uploadBytes }, `${uploadBytes} of ${uploadBytes}`],
        [{ url: `${plain.url}/silent`, uploadBytes }, silence],
        [{ url: `${plain.url}/download` }, "x".repeat(STEPS)],
        [{ url: `${plain.url}/download`, via: "receive" }, "x".repeat(STEPS)],
        [{ url: `${plain.url}/stall` }, silence],
        [{ url: `${plain.url}/stall`, via: "receive" }, silence],
      ];
      await Promise.all(
        calls.map(([call, expected]) =>
          check({}, [
            // The first request loads the client's modules, which can outlast the timeout on a busy machine.
            [{ url: new URL("/port", call.url).href, via: call.via ?? "fetch" }, /^\d+$/],
            [{ ...call, timeoutMs: TIMEOUT_MS }, expected],
          ])
        ),
      );
    });
  });
}
