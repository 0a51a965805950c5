/** HTTP/1.1 over a network: requests one behind the other, and bodies that could be understood in two ways. */

import assert from "node:assert/strict";
import { denoPlatform } from "../../../../../src/common/platform/adapters/deno/deno.ts";
import { http1 } from "../../../../../src/common/platform/adapters/http/http1.ts";
import type { HttpHandler } from "../../../../../src/common/platform/http.ts";
import { exchange } from "../../../../harness/raw_http.ts";
import { TestAuthority } from "../../../../harness/certificates.ts";

/** What a server answers to a text, and the bodies that its handler has read. */
async function answered(text: string, handler?: HttpHandler) {
  const bodies: string[] = [];
  const echo: HttpHandler = async (request) => {
    const body = await request.text();
    // Others come while this one is answered.
    await new Promise((resolve) => setTimeout(resolve, 5));
    bodies.push(`${request.method} ${new URL(request.url).pathname} ${body}`);
    return new Response(`<${body}>`, { headers: { "content-type": "text/plain" } });
  };
  const server = await http1(denoPlatform().network).serve({ host: "127.0.0.1", port: 0 }, handler ?? echo);
  const answer = await exchange(`http://127.0.0.1:${server.address.port}`, text);
  await server.stop(0);
  const statuses = [...answer.matchAll(/HTTP\/1\.1 (\d{3})/g)].map(([, status]) => Number(status));
  return { answer, statuses, bodies };
}

const post = (path: string, body: string, ...headers: string[]) =>
  [`POST ${path} HTTP/1.1`, "host: a", ...headers, `content-length: ${body.length}`, "", body].join("\r\n");
const LAST = "GET /last HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";

Deno.test("pipelined requests get their responses in order", async () => {
  const { answer, statuses, bodies } = await answered(
    post("/1", "a") + post("/2", "b") + post("/3", "") + LAST,
  );
  assert.deepEqual(statuses, [200, 200, 200, 200]);
  assert.deepEqual(bodies, ["POST /1 a", "POST /2 b", "POST /3 ", "GET /last "]);
  assert.match(answer, /<a>.*<b>.*<>.*<>$/s);
});

Deno.test("a handler gets the header values that the Fetch standard's Headers would give", async () => {
  const fields: [string, string][] = [
    ["Host", "a"],
    ["X-Blank", " \t "],
    ["Accept", "\ttext/plain  "],
    ["ACCEPT", " a b"],
    ["x-feed", " \fx\v "],
    ["Connection", "close"],
  ];
  const head = [...fields, ["cookie", "a=1"], ["Cookie", "b=2"]].map((field) => `${field.join(":")}\r\n`)
    .join("");
  let received: unknown;
  await answered(`GET / HTTP/1.1\r\n${head}\r\n`, ({ headers }) => {
    received = Object.fromEntries(headers);
    return new Response(null);
  });
  assert.deepEqual(received, { ...Object.fromEntries(new Headers(fields)), cookie: "a=1; b=2" });
});

Deno.test("a chunked request body with extensions and trailers is decoded, and the next pipelined request is served", async () => {
  const head = "POST /1 HTTP/1.1\r\nhost: a\r\ntransfer-encoding: chunked\r\n\r\n";
  const { bodies } = await answered(
    `${head}3;x=y\r\nabc\r\n0A\r\n0123456789\r\n0\r\ntrailer: 1\r\n\r\n${LAST}`,
  );
  assert.deepEqual(bodies, ["POST /1 abc0123456789", "GET /last "]);
});

Deno.test("a request with ambiguous framing, such as two Content-Length headers, gets one error response and reaches no handler", async () => {
  const chunked = "transfer-encoding: chunked";
  const wrong = {
    "two lengths": post("/", "abc", "content-length: 1"),
    "a length and chunks": post("/", "0\r\n\r\n", chunked),
    "no length": post("/", "abc").replace("length: 3", "length: +3"),
    "a coding that is not known": `POST / HTTP/1.1\r\nhost: a\r\ntransfer-encoding: xchunked\r\n\r\n`,
    "a coding with a no-break space": `POST / HTTP/1.1\r\nhost: a\r\n${chunked}\xa0\r\n\r\n0\r\n\r\n`,
    "a length with a form feed": post("/", "abc").replace("length: 3", "length: 3\f"),
    "a space before the colon": post("/", "abc").replace("length:", "length :"),
    "a folded line": post("/", "abc", "x: 1", " content-length: 1"),
    "a bare line feed": post("/", "abc", "x: 1\ncontent-length: 1"),
    "no host": "GET / HTTP/1.1\r\n\r\n",
    "another version": "GET / HTTP/3.0\r\nhost: a\r\n\r\n",
    "a head without end": `GET / HTTP/1.1\r\nx: ${"y".repeat(70_000)}`,
  };
  for (const [what, text] of Object.entries(wrong)) {
    const { statuses, bodies } = await answered(text + LAST);
    assert.ok(statuses.length === 1 && [400, 431, 501, 505].includes(statuses[0]!), `${what}: ${statuses}`);
    assert.deepEqual(bodies, [], what);
  }
});

Deno.test("a 413 response sent without reading the body is delivered, and the connection is then closed", async () => {
  const { answer, statuses } = await answered(
    post("/", "x".repeat(300_000)) + LAST,
    () => new Response("no\n", { status: 413 }),
  );
  assert.deepEqual(statuses, [413]);
  assert.match(answer, /connection: close\r\n.*no\n$/s);
});

Deno.test("a client that sends Expect: 100-continue gets 100 Continue when the handler reads the body", async () => {
  const server = await http1(denoPlatform().network).serve(
    { host: "127.0.0.1", port: 0 },
    async (request) => new Response(await request.text()),
  );
  using socket = await Deno.connect({ hostname: "127.0.0.1", port: server.address.port });
  const write = (text: string) => socket.write(new TextEncoder().encode(text));
  const target = new Uint8Array(1_000);
  const read = async () => new TextDecoder().decode(target.subarray(0, await socket.read(target) ?? 0));
  await write("POST / HTTP/1.1\r\nhost: a\r\nexpect: 100-continue\r\ncontent-length: 2\r\n\r\n");
  assert.equal(await read(), "HTTP/1.1 100 Continue\r\n\r\n");
  await write("ab");
  assert.match(await read(), /^HTTP\/1\.1 200 OK\r\n.*\r\n\r\nab$/s);
  await server.stop(0);
});

Deno.test("a response stream is cancelled when the client disconnects, whether or not the response has started", async () => {
  for (const delayMs of [0, 50]) {
    const cancelled = Promise.withResolvers<void>();
    const begun = Promise.withResolvers<void>();
    const server = await http1(denoPlatform().network).serve(
      { host: "127.0.0.1", port: 0 },
      async ({ url }) => {
        if (url.endsWith("/1")) return new Response("a");
        begun.resolve();
        await new Promise((resolve) => setTimeout(resolve, delayMs));
        return new Response(new ReadableStream({ cancel: cancelled.resolve }));
      },
    );
    const socket = await Deno.connect({ hostname: "127.0.0.1", port: server.address.port });
    const get = (path: string) =>
      socket.write(new TextEncoder().encode(`GET ${path} HTTP/1.1\r\nhost: a\r\n\r\n`));
    await get("/1");
    await socket.read(new Uint8Array(1_000));
    await get("/2");
    await begun.promise;
    socket.close();
    await cancelled.promise;
    await server.stop(0);
  }
});

Deno.test("closeIdle() returns true when it closes an idle connection, and false on the next call", async () => {
  const server = await http1(denoPlatform().network).serve(
    { host: "127.0.0.1", port: 0 },
    () => new Response(),
  );
  using client = await Deno.connect({ hostname: "127.0.0.1", port: server.address.port });
  await client.write(new TextEncoder().encode("GET / HTTP/1.1\r\nhost: a\r\n\r\n"));
  await client.read(new Uint8Array(1_000));
  while (!server.closeIdle()) await new Promise((resolve) => setTimeout(resolve, 1));
  const isClosedAgain = server.closeIdle();
  await server.stop(0);
  assert.equal(isClosedAgain, false);
});

Deno.test("closeIdle() spares a new connection whose first request has not arrived yet", async () => {
  const server = await http1(denoPlatform().network).serve(
    { host: "127.0.0.1", port: 0 },
    () => new Response(),
  );
  const connect = () => Deno.connect({ hostname: "127.0.0.1", port: server.address.port });
  const isServed = async (client: Deno.TcpConn) => {
    await client.write(new TextEncoder().encode("GET / HTTP/1.1\r\nhost: a\r\n\r\n"));
    return await client.read(new Uint8Array(1_000)) !== null;
  };
  using unused = await connect();
  using used = await connect();
  assert.ok(await isServed(used));
  while (!server.closeIdle(Infinity)) await new Promise((resolve) => setTimeout(resolve, 1));
  assert.ok(await isServed(unused).finally(() => server.stop(0)));
});

Deno.test("the HTTPS server does not serve a client whose certificate is expired or signed by an untrusted CA", async () => {
  const { network, tls } = denoPlatform();
  const authority = await TestAuthority.make();
  const context = await tls!.context(authority.material(await authority.issue("server")));
  const clients = {
    valid: await authority.issue("valid"),
    expired: await authority.issue("expired", { days: -2 }),
    foreign: await (await TestAuthority.make("Others")).issue("foreign"),
  };
  const served: string[] = [];
  const handler: HttpHandler = ({ url }) => {
    served.push(new URL(url).pathname);
    return Promise.resolve(new Response("ok"));
  };
  const server = await http1(network).serve({ host: "127.0.0.1", port: 0 }, handler, {
    side: () => ({ context, clientAuth: "required" }),
    onChange() {},
  });
  for (const [name, identity] of Object.entries(clients)) {
    const side = { context: await tls!.context(authority.material(identity)), checksHost: true };
    const connection = await network.connect(server.address, { tls: side });
    // A rejected client may get a connection reset.
    await connection.write(new TextEncoder().encode(post(`/${name}`, ""))).then(() =>
      connection.read(new Uint8Array(1024))
    ).catch(() => {});
    connection.close();
  }
  await server.stop(0);
  assert.deepEqual(served, ["/valid"]);
});

Deno.test("the server accepts connections again after an accept has failed", async () => {
  const { network } = denoPlatform();
  const listener = network.listen({ host: "127.0.0.1", port: 0 });
  const accept = listener.accept.bind(listener);
  let calls = 0;
  listener.accept = () => calls++ === 0 ? Promise.reject(new Error("too many open files")) : accept();
  const server = await http1({ ...network, listen: () => listener }).serve(
    listener.address,
    () => Promise.resolve(new Response("ok")),
  );
  const answer = await exchange(`http://127.0.0.1:${server.address.port}`, LAST);
  await server.stop(0);
  assert.ok(answer.startsWith("HTTP/1.1 200"));
});
