/** A cluster behind TLS and logins: what its nodes are configured with, and how tests and clients come in. */

import { logIn } from "../../src/client/connection/log_in.ts";
import { type ClientLogin, scramLogin } from "../../src/common/security/sasl/client_login.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import type { Address, Network } from "../../src/common/platform/network/network.ts";
import { secureNetwork } from "../../src/common/platform/network/secure_network.ts";
import { saslHandshake } from "../../src/common/protocol/messages/17_sasl_handshake.ts";
import { temporaryDirectory } from "./broker.ts";
import { TestAuthority } from "./certificates.ts";
import { WireClient } from "./wire.ts";

const USER = "admin";
const PASSWORD = "adm1n";
const MECHANISM = "SCRAM-SHA-256";

export class Secured {
  /** The file with the certificates of the authorities that clients trust. */
  readonly authority: string;
  /** For each node: brokers and controllers log in to each other over TLS, and nobody else may do anything. */
  readonly configs: Readonly<Record<string, string>>;
  /** For {@link Cluster}s of the test. */
  readonly network: Network;
  readonly login: ClientLogin;
  /** The variables that commands need. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #trusted: readonly string[];

  private constructor(trusted: readonly string[], node: string, network: Network) {
    const directory = temporaryDirectory();
    const write = (name: string, text: string) => {
      Deno.writeTextFileSync(`${directory}/${name}`, text);
      return `${directory}/${name}`;
    };
    this.#trusted = trusted;
    this.authority = write("ca.pem", trusted.join(""));
    this.network = network;
    const random = (length: number) => crypto.getRandomValues(new Uint8Array(length));
    this.login = scramLogin(MECHANISM, { user: USER, password: PASSWORD }, random);
    this.configs = {
      "listener.security.protocol.map": "PLAINTEXT:SASL_SSL,CONTROLLER:SASL_SSL",
      "ssl.keystore.location": write("node.pem", node),
      "ssl.truststore.location": this.authority,
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": `User:${USER}`,
      "cluster.first.users": `${USER}:${PASSWORD}`,
    };
    const module = "org.apache.kafka.common.security.scram.ScramLoginModule";
    const client = [
      "security.protocol=SASL_SSL",
      `ssl.truststore.location=${this.authority}`,
      `sasl.mechanism=${MECHANISM}`,
      `sasl.jaas.config=${module} required username="${USER}" password="${PASSWORD}";`,
    ];
    this.environment = { SLUICE_CLIENT_CONFIG: write("client.properties", client.join("\n")) };
  }

  /** For nodes that are reached at `hosts` and have certificates of the first of the authorities. */
  static async make(hosts: readonly string[], authorities?: readonly TestAuthority[]): Promise<Secured> {
    const all = authorities ?? [await TestAuthority.make()];
    const [authority] = all as [TestAuthority];
    const trusted = all.map((one) => one.identity.certificate);
    const node = await authority.issue("node", { hosts });
    const { network, tls } = denoPlatform();
    const context = await tls!.context(authority.material(null, { trusted: trusted.join("") }));
    return new Secured(
      trusted,
      node.key + node.certificate,
      secureNetwork(network, () => ({ context, checksHost: true })),
    );
  }

  /** What a client brings, whatever library it is of. */
  get access() {
    return { authority: this.authority, mechanism: MECHANISM, user: USER, password: PASSWORD } as const;
  }

  /** A connection that is logged in. */
  async connect(address: Address): Promise<WireClient> {
    const client = await WireClient.connect(address, { caCerts: this.#trusted });
    try {
      await logInWith(client, this.login);
    } catch (error) {
      client.close();
      throw error;
    }
    return client;
  }
}

/** Logs a connection in. */
export async function logInWith(client: WireClient, login: ClientLogin): Promise<void> {
  await logIn(login, (api, request) => client.send(api, api.key === saslHandshake.key ? 1 : 2, request));
}
