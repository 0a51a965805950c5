/** What every network must do that speaks TLS: all that it does without, and letting in only who is let in. */

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import type { Address, Connection, Listener } from "../../src/common/platform/network/network.ts";
import type { ClientAuth, TlsContext, TlsMaterial } from "../../src/common/platform/network/tls.ts";
import { TestAuthority } from "../harness/certificates.ts";
import { bytesOf, type Case, failsOnNetwork, type Subject, textOf } from "./case.ts";
import { connectionCases, type Pair, pairsOf, readExactly } from "./network.ts";

/** Made once: keys take their time. */
let made: Promise<{ readonly authority: TestAuthority; readonly server: TlsMaterial }> | undefined;

async function authorities() {
  const authority = await TestAuthority.make();
  return { authority, server: authority.material(await authority.issue("server")) };
}

const shared = () => made ??= authorities();

async function listen(
  { platform, host }: Subject,
  material: TlsMaterial,
  clientAuth: ClientAuth = "none",
): Promise<Listener> {
  const context = await platform.tls!.context(material);
  return platform.network.listen({ host, port: 0 }, { tls: () => ({ context, clientAuth }) });
}

async function connect(
  { platform }: Subject,
  address: Address,
  material: TlsMaterial,
  checksHost = true,
): Promise<Connection> {
  const context = await platform.tls!.context(material);
  return await platform.network.connect(address, { timeoutMs: 5000, tls: { context, checksHost } });
}

async function securePair(subject: Subject): Promise<Pair> {
  const { authority, server: material } = await shared();
  const listener = await listen(subject, material);
  const [client, server] = await Promise.all([
    connect(subject, listener.address, authority.material(null)),
    listener.accept(),
  ]);
  assert(server);
  // With this the client has read what TLS sends after the handshake: closing before would cut the connection.
  await server.write(bytesOf("!"));
  await readExactly(client, 1);
  return { client, server, listener };
}

/** What a server finds out about a client that shows `client`, and the words that passed. */
async function meet(subject: Subject, client: TlsMaterial, clientAuth: ClientAuth, server?: TlsMaterial) {
  const listener = await listen(subject, server ?? (await shared()).server, clientAuth);
  const serving = listener.accept().then(async (server) => {
    try {
      const session = await server!.secured!;
      if (session.distrust === null) await server!.write(bytesOf("welcome"));
      return session;
    } finally {
      setTimeout(() => server!.close(), 50);
    }
  });
  const asking = connect(subject, listener.address, client).then(async (connection) => {
    const said = textOf(await readExactly(connection, 7));
    connection.close();
    return said;
  });
  const outcome = await Promise.allSettled([serving, asking]);
  listener.close();
  return outcome;
}

const identityCases: readonly Case[] = [
  {
    name: "a client is known by its certificate, or comes without one where it may",
    needs: "tls",
    async run(subject) {
      const { authority } = await shared();
      for (const clientAuth of ["requested", "required"] as const) {
        const known = authority.material(await authority.issue("alice"));
        const [session, said] = await meet(subject, known, clientAuth);
        assert(session.status === "fulfilled" && said.status === "fulfilled", String(Object(session).reason));
        assert.equal(said.value, "welcome");
        assert.equal(new X509Certificate(session.value.peer!).subject, "CN=alice");
        assert.equal(session.value.distrust, null);
        assert.equal(session.value.version, "TLSv1.3");
      }
      const [session, said] = await meet(subject, authority.material(null), "requested");
      assert(session.status === "fulfilled" && said.status === "fulfilled");
      assert.deepEqual([session.value.peer, session.value.distrust], [null, null]);
    },
  },
  {
    name: "a client without the certificate that it has to show is refused, and both are told",
    needs: "tls",
    async run(subject) {
      const { authority } = await shared();
      const [session, said] = await meet(subject, authority.material(null), "required");
      assert(session.status === "rejected" && said.status === "rejected");
      assert.match(String(session.reason), /the client sent no certificate, but one is required/);
    },
  },
  {
    name: "a foreign and an expired client certificate are not trusted",
    needs: "tls",
    async run(subject) {
      const { authority } = await shared();
      const stranger = await (await TestAuthority.make("Others")).issue("mallory");
      const late = await authority.issue("late", { days: -2 });
      for (const [identity, reason] of [[stranger, /CA that issued it/], [late, /expired/]] as const) {
        const [session, said] = await meet(subject, authority.material(identity), "required");
        assert(session.status === "fulfilled", String(Object(session).reason));
        assert.match(session.value.distrust ?? "", reason);
        assert.equal(said.status, "rejected");
      }
    },
  },
  {
    name:
      "whatever is in the trust store is trusted, be it an intermediate authority or the certificate itself",
    needs: "tls",
    async run(subject) {
      const root = await TestAuthority.makeRoot();
      const middle = await root.intermediate();
      const issued = await middle.issue("peer");
      const chain = issued.certificate + middle.identity.certificate;
      const peer = root.material(issued, { chain });
      const stranger = await (await root.intermediate("Other intermediate")).issue("stranger");
      for (const trusted of [root.identity, middle.identity, issued].map((one) => one.certificate)) {
        const side = root.material(issued, { chain, trusted });
        const [session, said] = await meet(subject, peer, "required", side);
        assert(session.status === "fulfilled", String(Object(session).reason));
        assert.equal(session.value.distrust, null);
        assert.equal(said.status, "fulfilled", String(Object(said).reason));
        // As a client it trusts the same.
        const [, answer] = await meet(subject, side, "required", peer);
        assert.equal(answer.status, "fulfilled", String(Object(answer).reason));
        if (trusted === root.identity.certificate) continue;
        const [refused] = await meet(subject, root.material(stranger), "required", side);
        assert(refused.status === "rejected" || refused.value.distrust !== null);
      }
    },
  },
  {
    name:
      "a client refuses a server that is foreign, expired or another one, unless told not to look at the name",
    needs: "tls",
    async run(subject) {
      const { authority } = await shared();
      const client = authority.material(null);
      const others = await TestAuthority.make("Others");
      const wrong: [TlsMaterial, RegExp][] = [
        [others.material(await others.issue("server")), /the CA that issued it is not trusted/],
        [authority.material(await authority.issue("server", { days: -2 })), /it has expired/],
        [authority.material(await authority.issue("server", { hosts: ["db.example"] })), /db\.example/],
      ];
      for (const [material, reason] of wrong) {
        const listener = await listen(subject, material);
        listener.accept().catch(() => {});
        const { message } = await failsOnNetwork(["tls"], () => connect(subject, listener.address, client));
        assert.match(message, reason);
        listener.close();
      }
      const listener = await listen(subject, wrong[2]![0]);
      listener.accept().catch(() => {});
      (await connect(subject, listener.address, client, false)).close();
      listener.close();
    },
  },
];

const handshakeCases: readonly Case[] = [
  {
    name: "what is not TLS fails the handshake with the reason, on both sides",
    needs: "tls",
    async run(subject) {
      const { authority, server } = await shared();
      const { network } = subject.platform;
      const listener = await listen(subject, server);
      const plain = await network.connect(listener.address);
      await plain.write(new Uint8Array([0, 0, 0, 20, 0, 18, 0, 3, 0, 0, 0, 1, 0, 1, 65, 0, 1, 65, 1, 65, 0]));
      const accepted = await listener.accept();
      const { message } = await failsOnNetwork(["tls"], () => accepted!.secured!);
      assert.match(message, /received data that is not TLS/);
      for (const end of [plain, accepted!, listener]) end.close();

      const clear = network.listen({ host: subject.host, port: 0 });
      const answering = clear.accept().then((one) => one!.write(bytesOf("HTTP/1.1 400 Bad Request\r\n\r\n")));
      await failsOnNetwork(["tls", "reset"], () => connect(subject, clear.address, authority.material(null)));
      await answering;
      clear.close();
    },
  },
  {
    name: "two sides without a version in common do not agree",
    needs: "tls",
    async run(subject) {
      const { authority, server } = await shared();
      const listener = await listen(subject, { ...server, minVersion: "TLSv1.3" });
      const old = authority.material(null, { maxVersion: "TLSv1.2" });
      const accepting = listener.accept().then((one) => failsOnNetwork(["tls"], () => one!.secured!));
      await failsOnNetwork(["tls", "reset"], () => connect(subject, listener.address, old));
      assert.match(
        (await accepting).message,
        /no TLS version in common|peer supports none of the offered TLS parameters/,
      );
      listener.close();
    },
  },
  {
    name: "a handshake that does not come to an end leaves others alone, and ends with its connection",
    needs: "tls",
    async run(subject) {
      const { authority, server } = await shared();
      const { network } = subject.platform;
      const listener = await listen(subject, server);
      const silent = await network.connect(listener.address);
      const waiting = await listener.accept();
      const [client, other] = await Promise.all([
        connect(subject, listener.address, authority.material(null)),
        listener.accept(),
      ]);
      await other!.secured;
      silent.close();
      await failsOnNetwork(["reset", "closed"], () => waiting!.secured!);
      const gone = await network.connect(listener.address);
      const closed = await listener.accept();
      closed!.close();
      await failsOnNetwork(["reset", "closed"], () => closed!.secured!);
      for (const end of [client, other!, gone, listener]) end.close();
    },
  },
  {
    name: "new certificates count from the next connection on, and cut none",
    needs: "tls",
    async run(subject) {
      const { authority, server } = await shared();
      const { platform, host } = subject;
      const renewed = authority.material(await authority.issue("renewed"));
      const contexts = [await platform.tls!.context(server), await platform.tls!.context(renewed)];
      let current = contexts[0]!;
      const tls = (): { context: TlsContext; clientAuth: ClientAuth } => ({
        context: current,
        clientAuth: "none",
      });
      const listener = platform.network.listen({ host, port: 0 }, { tls });
      const open = async () => {
        const ends = [
          connect(subject, listener.address, authority.material(null)),
          listener.accept(),
        ] as const;
        const [client, accepted] = await Promise.all(ends);
        const shown = (await client.secured!).peer!;
        return { client, server: accepted!, subject: new X509Certificate(shown).subject };
      };
      const before = await open();
      current = contexts[1]!;
      const after = await open();
      assert.deepEqual([before.subject, after.subject], ["CN=server", "CN=renewed"]);
      await before.server.write(bytesOf("still"));
      assert.equal(textOf(await readExactly(before.client, 5)), "still");
      for (const end of [before.client, before.server, after.client, after.server, listener]) end.close();
    },
  },
];

export const tlsCases: readonly Case[] = [
  ...connectionCases(pairsOf(securePair)).map((one): Case => ({ ...one, needs: "tls" })),
  ...identityCases,
  ...handshakeCases,
];
