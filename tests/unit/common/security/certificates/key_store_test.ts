/** Stores made with keytool and openssl (tests/golden/certificates). */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { UsageError } from "../../../../../src/common/core/errors.ts";
import {
  keyWithChain,
  openStore,
  pemContent,
} from "../../../../../src/common/security/certificates/key_store.ts";
import { type SslConfigs, tlsMaterial } from "../../../../../src/common/security/ssl_configs.ts";
import golden from "../../../../golden/certificates/key_stores.json" with { type: "json" };
import { TestAuthority } from "../../../../harness/certificates.ts";

const { password, stores } = golden;

for (const { name, keyPassword, hasKey, content } of stores) {
  Deno.test(`the key store ${name} opens with its passwords, and a wrong password or truncated file is a UsageError`, async () => {
    const bytes = new Uint8Array(Buffer.from(content, "base64"));
    const opened = await openStore(bytes, { store: password, key: keyPassword });
    assert.equal(opened.keys.length, hasKey ? 1 : 0);
    if (hasKey) {
      const { key, chain } = keyWithChain(opened, null);
      assert.ok(new X509Certificate(chain).checkPrivateKey(createPrivateKey(key)));
    } else assert.match(new X509Certificate(opened.certificates[0]!).subject, /CN=/);
    await assert.rejects(openStore(bytes, { store: "wrong", key: null }), UsageError);
    await assert.rejects(openStore(bytes.subarray(0, -7), { store: password, key: null }), UsageError);
    if (keyPassword !== null) {
      await assert.rejects(
        openStore(bytes, { store: password, key: "wrong" }),
        /password of the private key is wrong/,
      );
    }
  });
}

for (const name of ["both.jks", "both.p12"]) {
  Deno.test(`the issuer of a node's certificate is not trusted just because it is in ${name}, as in Java`, async () => {
    const { content } = stores.find((one) => one.name === name)!;
    const settings = { "ssl.truststore.location": "a", "ssl.truststore.password": password };
    const readFile = () => new Uint8Array(Buffer.from(content, "base64"));
    const { trusted } = await tlsMaterial({ ...configsOf(settings), readFile });
    const subjects = pemContent(trusted!).certificates.map((one) => new X509Certificate(one).subject);
    assert.deepEqual(subjects.sort(), ["CN=node", "CN=private authority"]);
  });
}

function configsOf(
  settings: Parameters<typeof BrokerConfig.of>[0],
  files: Record<string, string> = {},
): SslConfigs {
  const config = BrokerConfig.of(settings);
  return { get: (name) => config.get(name), readFile: (path) => new TextEncoder().encode(files[path] ?? "") };
}

Deno.test("an inline PEM key and certificate chain load without line breaks, and the chain is reordered with the leaf first", async () => {
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("node");
  const texts = [authority.identity.certificate, certificate].join("").replaceAll("\n", " ");
  const { chain, trusted } = await tlsMaterial(configsOf({
    "ssl.keystore.key": key.replaceAll("\n", " "),
    "ssl.keystore.certificate.chain": texts,
    "ssl.truststore.certificates": authority.identity.certificate,
  }));
  const subjects = pemContent(chain!).certificates.map((one) => new X509Certificate(one).subject);
  assert.deepEqual(subjects, ["CN=node", "CN=Test authority"]);
  assert.equal(pemContent(trusted!).certificates.length, 1);
});

Deno.test("a DER certificate exported by Windows is accepted as a trust store", async () => {
  const { certificate } = (await TestAuthority.make()).identity;
  const { raw } = new X509Certificate(certificate);
  const { keys, certificates } = await openStore(new Uint8Array(raw), { store: null, key: null });
  assert.deepEqual(keys, []);
  assert.deepEqual(certificates.map((one) => new X509Certificate(one).raw), [raw]);
});

Deno.test("a key store error names the responsible ssl.* config and does not contain the passwords", async () => {
  const [one, other] = [await TestAuthority.make(), await TestAuthority.make()];
  const [node, stranger] = [await one.issue("node"), await other.issue("stranger")];
  const secrets = { "ssl.keystore.password": "hunter2", "ssl.key.password": "hunter3" };
  const cases: [Parameters<typeof BrokerConfig.of>[0], string, RegExp][] = [
    [
      { "ssl.keystore.location": "a" },
      node.certificate,
      /^ssl\.keystore\.location: "a": the key store contains no private key/,
    ],
    [
      { "ssl.keystore.location": "a" },
      node.key + stranger.certificate,
      /no certificate in the key store matches/,
    ],
    [{ "ssl.keystore.location": "a" }, "what is this", /neither PEM nor PKCS#12 nor JKS/],
    [{ "ssl.keystore.location": "a", "ssl.keystore.type": "PEM" }, "what is this", /not a PEM file/],
    [
      { "ssl.truststore.location": "a" },
      node.key,
      /^ssl\.truststore\.location: "a": the trust store contains no certificate/,
    ],
    [{ "ssl.keystore.key": node.key }, "", /must be set together/],
    [{ "ssl.enabled.protocols": "TLSv1.1" }, "", /no TLS version is usable .* to allow TLSv1\.2 or TLSv1\.3/],
  ];
  for (const [settings, file, reason] of cases) {
    const material = tlsMaterial(configsOf({ ...settings, ...secrets }, { a: file }));
    await assert.rejects(material, (error: Error) => {
      assert.ok(error instanceof UsageError && reason.test(error.message), error.message);
      return !/hunter|PRIVATE KEY/.test(error.message);
    });
  }
});

Deno.test("ssl.cipher.suites accepts Java or OpenSSL names, and limits the TLS versions to those that the suites support", async () => {
  const of = async (suites: string) => await tlsMaterial(configsOf({ "ssl.cipher.suites": suites }));
  const old = await of("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");
  assert.deepEqual([old.minVersion, old.maxVersion], ["TLSv1.2", "TLSv1.2"]);
  assert.deepEqual(old.ciphers, ["ECDHE-RSA-AES256-GCM-SHA384", "ECDHE-ECDSA-CHACHA20-POLY1305"]);
  const { minVersion, ciphers } = await of("TLS_AES_128_GCM_SHA256");
  assert.deepEqual([minVersion, ciphers], ["TLSv1.3", ["TLS_AES_128_GCM_SHA256"]]);
  const rsa = await of("TLS_RSA_WITH_AES_128_CBC_SHA256,AES256-SHA");
  assert.deepEqual(rsa.ciphers, ["AES128-SHA256", "AES256-SHA"]);
});

Deno.test("ssl.protocol sets the maximum TLS version, and a trust store opens only with the correct password", async () => {
  const { maxVersion } = await tlsMaterial(configsOf({ "ssl.protocol": "TLSv1.2" }));
  assert.equal(maxVersion, "TLSv1.2");
  const bytes = new Uint8Array(Buffer.from(stores.find(({ hasKey }) => !hasKey)!.content, "base64"));
  const trustedWith = (secret: string) => {
    const settings = { "ssl.truststore.location": "a", "ssl.truststore.password": secret };
    return tlsMaterial({ ...configsOf(settings), readFile: () => bytes });
  };
  assert.match((await trustedWith(password)).trusted!, /BEGIN CERTIFICATE/);
  await assert.rejects(trustedWith("wrong"), UsageError);
  const typed = configsOf({ "ssl.truststore.location": "a", "ssl.truststore.type": "PEM" });
  await assert.rejects(
    tlsMaterial({ ...typed, readFile: () => bytes }),
    /the store type is set to PEM, but the file is not a PEM/,
  );
});

Deno.test("a JKS key store whose key has a separate password loads as a trust store with only the store password", async () => {
  const { content } = stores.find((one) => one.name === "EC-JKS")!;
  const settings = { "ssl.truststore.location": "a", "ssl.truststore.password": password };
  const readFile = () => new Uint8Array(Buffer.from(content, "base64"));
  const { trusted } = await tlsMaterial({ ...configsOf(settings), readFile });
  assert.match(trusted!, /BEGIN CERTIFICATE/);
});
