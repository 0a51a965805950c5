// Makes the certificates, key stores and token keys of the security cases, with OpenSSL and Java's keytool.

import { Buffer } from "node:buffer";
import { createPublicKey } from "node:crypto";
import { STORE_PASSWORD } from "../../tests/harness/secured_kafka/deployment.ts";
import type { SecurityFiles } from "../../tests/harness/secured_kafka/files.ts";
import { run } from "./java.ts";

/** The certificates name this port for their revocation list. Only Kafka asks it, during the recording. */
export const REVOCATION_PORT = 18_099;
const DAYS = "36500";
const NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
/** Few iterations keep the hundreds of starts short. */
const FEW_ITERATIONS = ["keyPbe", "certPbe", "mac"].map((name) =>
  `-J-Dkeystore.pkcs12.${name}IterationCount=2`
);
const CA_CONFIG = `[ca]
default_ca = own
[own]
database = index.txt
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = any
x509_extensions = leaf
[any]
O = supplied
OU = supplied
CN = supplied
[leaf]
basicConstraints = CA:FALSE
subjectAltName = IP:127.0.0.1
crlDistributionPoints = URI:http://127.0.0.1:${REVOCATION_PORT}/ca.crl
`;

/** Works in the empty directory `directory`. */
export async function makeSecurityFiles(directory: string): Promise<SecurityFiles> {
  const read = (name: string) => Deno.readTextFileSync(`${directory}/${name}`);
  const write = (name: string, text: string) => Deno.writeTextFileSync(`${directory}/${name}`, text);
  const openssl = (...words: string[]) => run("openssl", words, directory);
  const keytool = (...words: string[]) =>
    run("keytool", [...FEW_ITERATIONS, "-noprompt", ...words], directory);
  const asAuthority = (name: string, ...words: string[]) =>
    openssl(
      "ca",
      "-batch",
      "-config",
      "ca.cnf",
      "-cert",
      `${name}.pem`,
      "-keyfile",
      `${name}_root.key`,
      ...words,
    );
  write("ca.cnf", CA_CONFIG);
  write("index.txt", "");
  const stores = [["jks", "JKS"], ["p12", "PKCS12"]] as const;
  for (const name of ["ca", "other_ca"]) {
    await openssl(
      "req",
      "-x509",
      ...NEW_KEY,
      "-keyout",
      `${name}_root.key`,
      "-subj",
      `/CN=${name}`,
      "-days",
      DAYS,
      "-out",
      `${name}.pem`,
    );
    for (const [suffix, type] of stores) {
      await keytool(
        "-importcert",
        "-file",
        `${name}.pem`,
        "-keystore",
        `${name}.${suffix}`,
        "-storetype",
        type,
        "-storepass",
        STORE_PASSWORD,
      );
    }
  }
  const holders = ["node", "alice", "other_ca", "revoked", "expired"];
  for (const name of holders) {
    const subject = `/O=Acme/OU=${name === "node" ? "Brokers" : "Sales Team"}/CN=${name.replace("_", "")}`;
    const validity = name === "expired"
      ? ["-startdate", "200101000000Z", "-enddate", "200201000000Z"]
      : ["-startdate", "200101000000Z", "-days", DAYS];
    await openssl(
      "req",
      "-new",
      ...NEW_KEY,
      "-keyout",
      `${name}.key`,
      "-subj",
      subject,
      "-out",
      "request.pem",
    );
    await asAuthority(
      name === "other_ca" ? name : "ca",
      "-notext",
      "-in",
      "request.pem",
      "-out",
      `${name}.crt`,
      ...validity,
    );
  }
  await asAuthority("ca", "-revoke", "revoked.crt");
  await asAuthority("ca", "-gencrl", "-crldays", DAYS, "-out", "ca.crl");
  write("node.pem", read("node.key") + read("node.crt") + read("ca.pem"));
  await openssl(
    "pkcs12",
    "-export",
    "-in",
    "node.pem",
    "-name",
    "node",
    "-passout",
    `pass:${STORE_PASSWORD}`,
    "-out",
    "source.p12",
  );
  for (
    const [name, type] of [
      ["node.jks", "JKS"],
      ["node.p12", "PKCS12"],
      ["node_with_secret.p12", "PKCS12"],
    ] as const
  ) {
    const source = ["-srckeystore", "source.p12", "-srcstorepass", STORE_PASSWORD];
    await keytool(
      "-importkeystore",
      ...source,
      "-destkeystore",
      name,
      "-deststoretype",
      type,
      "-deststorepass",
      STORE_PASSWORD,
    );
  }
  await keytool(
    "-genseckey",
    "-keyalg",
    "AES",
    "-keysize",
    "128",
    "-keystore",
    "node_with_secret.p12",
    "-storepass",
    STORE_PASSWORD,
  );
  await openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", "provider.key");
  const key = { ...createPublicKey(read("provider.key")).export({ format: "jwk" }), kid: "one" };
  const keySets = {
    "jwks.json": key,
    "jwks_to_sign_and_verify.json": { ...key, key_ops: ["sign", "verify"] },
    "jwks_to_encrypt.json": { ...key, key_ops: ["encrypt"] },
  };
  for (const [name, one] of Object.entries(keySets)) write(name, JSON.stringify({ keys: [one] }));
  write("secrets.properties", "bob=bob-secret\n");
  const names = [
    ...["ca", "other_ca", "node"].flatMap((name) =>
      ["pem", "jks", "p12"].map((suffix) => `${name}.${suffix}`)
    ),
    ...holders.slice(1).flatMap((name) => [`${name}.key`, `${name}.crt`]),
    ...["node_with_secret.p12", "ca.crl", "provider.key", "secrets.properties", ...Object.keys(keySets)],
  ];
  return Object.fromEntries(
    names.map((name) => [name, Buffer.from(Deno.readFileSync(`${directory}/${name}`)).toString("base64")]),
  );
}
