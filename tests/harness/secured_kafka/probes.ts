/** Tries a port with every kind of client, and reports who gets in and as which principal. */

import { importPKCS8, SignJWT, UnsecuredJWT } from "jose";
import { BrokerError } from "../../../src/client/errors.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { describeAcls } from "../../../src/common/protocol/messages/29_describe_acls.ts";
import { createDelegationToken } from "../../../src/common/protocol/messages/38_create_delegation_token.ts";
import type { ClientLogin } from "../../../src/common/security/sasl/client_login.ts";
import { passwordLogin } from "../../../src/common/security/sasl/login_choice.ts";
import { bearerLogin } from "../../../src/common/security/sasl/oauth/oauth_login.ts";
import { logInWith } from "../secured.ts";
import { WireClient } from "../wire.ts";
import { passwordVariable } from "./deployment.ts";

/** For each client that gets in, its principal, followed by "(denied)" if it may not describe the cluster. */
export type Verdicts = Record<string, string>;

type Tls = Parameters<typeof WireClient.connect>[1];

/** The holders of client certificates. Only alice's is valid. */
const CERTIFICATES = ["alice", "other_ca", "revoked", "expired"];
const ANY = 1;

export class Probes {
  readonly #read: (name: string) => string;
  readonly #logins: ReadonlyMap<string, ClientLogin>;

  private constructor(read: (name: string) => string, logins: ReadonlyMap<string, ClientLogin>) {
    this.#read = read;
    this.#logins = logins;
  }

  /** `directory` has the security files. */
  static async make(directory: string): Promise<Probes> {
    const read = (name: string) => Deno.readTextFileSync(`${directory}/${name}`);
    const platform = denoPlatform();
    const password = (mechanism: string, user: string, password: string) =>
      passwordLogin(mechanism, { user, password }, platform)!;
    const token = (text: string) => bearerLogin(() => text, platform);
    const nowSeconds = Math.floor(Date.now() / 1000);
    const claims = {
      sub: "tom",
      mail: "tom@acme.example",
      aud: "kafka",
      iss: "provider",
      iat: nowSeconds - 60,
      exp: nowSeconds + 86_400,
    };
    const signed = async (changed: object, keyFile = "provider.key") =>
      token(
        await new SignJWT({ ...claims, ...changed }).setProtectedHeader({ alg: "ES256", kid: "one" }).sign(
          await importPKCS8(read(keyFile), "ES256"),
        ),
      );
    return new Probes(
      read,
      new Map([
        ["PLAIN", password("PLAIN", "bob", "bob-secret")],
        ["PLAIN as a node", password("PLAIN", "node", "node-secret")],
        ["PLAIN with a wrong password", password("PLAIN", "bob", "guess")],
        ["PLAIN with the variable", password("PLAIN", "bob", passwordVariable(directory))],
        ["PLAIN as a SCRAM user", password("PLAIN", "sam", "sam-secret")],
        ["SCRAM", password("SCRAM-SHA-256", "sam", "sam-secret")],
        ["SCRAM with a wrong password", password("SCRAM-SHA-256", "sam", "guess")],
        ["token", await signed({})],
        ["token of another audience", await signed({ aud: "bank" })],
        ["token of another issuer", await signed({ iss: "stranger" })],
        ["token of another key", await signed({}, "alice.key")],
        ["unsigned token", token(new UnsecuredJWT(claims).encode())],
      ]),
    );
  }

  /**
   * The clients connect concurrently. Deno cannot turn off Nagle's algorithm on a TLS connection with a client
   * certificate, so each connection waits about 40 ms for a delayed ACK.
   */
  async verdictsOf(port: number): Promise<Verdicts> {
    const caCerts = [this.#read("ca.pem")];
    const transports = new Map<string, Tls>([
      ["plaintext", undefined],
      ["TLS", { caCerts }],
      ...CERTIFICATES.map((name) =>
        [`certificate ${name}`, {
          caCerts,
          identity: { cert: this.#read(`${name}.crt`), key: this.#read(`${name}.key`) },
        }] as const
      ),
    ]);
    const found = await Promise.all(
      [...transports].map(([transport, tls]) => this.#admittedOver(transport, port, tls)),
    );
    return Object.fromEntries(found.flat());
  }

  /** Returns the clients that get in over one transport, each with its verdict. */
  async #admittedOver(transport: string, port: number, tls: Tls): Promise<(readonly [string, string])[]> {
    const attempt = async (login: ClientLogin | null) => {
      using client = await WireClient.connect({ host: "127.0.0.1", port }, tls);
      return await verdictOf(client, login);
    };
    const anonymous = await attempt(null);
    if (anonymous === "no connection") return [];
    if (anonymous !== "refused") return [[transport, anonymous]];
    // The other certificates show whether TLS lets them through; one valid password or token is enough for that.
    const isMain = !transport.startsWith("certificate") || transport.endsWith("alice");
    const verdicts = await Promise.all(
      [...this.#logins].filter(([name]) => isMain || !name.includes(" "))
        .map(async ([name, login]) => [`${transport}, ${name}`, await attempt(login)] as const),
    );
    return verdicts.filter(([, verdict]) => verdict !== "refused" && verdict !== "no connection");
  }
}

/** Any other failure than a refusal or a closed connection is an error of the test. */
async function isRefused(task: () => Promise<unknown>): Promise<boolean> {
  try {
    await task();
    return false;
  } catch (error) {
    const isClosed = /closed the connection/.test(String(error)) ||
      Object.values(Deno.errors).some((type) => error instanceof type);
    if (isClosed || error instanceof BrokerError) return true;
    throw error;
  }
}

async function verdictOf(client: WireClient, login: ClientLogin | null): Promise<string> {
  const software = { clientSoftwareName: "probe", clientSoftwareVersion: "1" };
  if (await isRefused(() => client.send(apiVersions, 3, software))) return "no connection";
  if (login !== null && await isRefused(() => logInWith(client, login))) return "refused";
  const filter = {
    resourceTypeFilter: ANY,
    resourceNameFilter: null,
    patternTypeFilter: ANY,
    principalFilter: null,
    hostFilter: null,
    operation: ANY,
    permissionType: ANY,
  };
  let errorCode = 0;
  if (await isRefused(async () => ({ errorCode } = await client.send(describeAcls, 2, filter)))) {
    return "refused";
  }
  const token = await client.send(createDelegationToken, 2, { renewers: [], maxLifetimeMs: -1 });
  // A client without a principal of its own gets no token.
  const isAnonymous = token.errorCode === ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
  if (!isAnonymous && token.errorCode !== ErrorCode.NONE) {
    throw new Error(`no token: ${JSON.stringify(token)}`);
  }
  const name = isAnonymous ? "ANONYMOUS" : token.principalName;
  return errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED ? `${name} (denied)` : name;
}
