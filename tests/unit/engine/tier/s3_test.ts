/** The parts of the S3 client that need no service: signatures, credentials, answers in XML. */

import assert from "node:assert/strict";
import { encodeKey, signedHeaders } from "../../../../src/common/security/aws/signature.ts";
import { elementsIn, rootOf, textIn } from "../../../../src/engine/tier/s3/xml.ts";

Deno.test("s3: Signature V4 signing reproduces the example signatures in Amazon's documentation", async () => {
  const signing = {
    credentials: {
      accessKeyId: "AKIAIOSFODNN7EXAMPLE",
      secretAccessKey: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
    },
    region: "us-east-1",
    nowMs: Date.UTC(2013, 4, 24),
  };
  const signatureOf = async (path: string, headers: Readonly<Record<string, string>>) => {
    const url = new URL(`https://examplebucket.s3.amazonaws.com${path}`);
    return (await signedHeaders({ method: "GET", url, headers, hasBody: false }, signing))["authorization"];
  };
  const scope = "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, ";
  assert.equal(
    await signatureOf("/test.txt", { range: "bytes=0-9" }),
    scope + "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, " +
      "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
  );
  assert.equal(
    await signatureOf("/?prefix=J&max-keys=2", {}),
    scope + "SignedHeaders=host;x-amz-content-sha256;x-amz-date, " +
      "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
  );
});

Deno.test("s3: object keys are percent-encoded for Signature V4, except for slashes", () => {
  assert.equal(encodeKey("a b/c+d/(e)*'!.log"), "a%20b/c%2Bd/%28e%29%2A%27%21.log");
});

Deno.test("s3: XML escapes in responses are decoded", () => {
  const xml = rootOf(
    " <L><A><Key>a&amp;b&#x27;&lt;c&#62;</Key><ETag>&quot;1&quot;</ETag></A><!-- <Key>no</Key> -->" +
      "<A><Key><![CDATA[2&]]>\n</Key></A></L>",
  );
  assert.deepEqual(elementsIn(xml, "Key").map(({ text }) => text), ["a&b'<c>", "2&\n"]);
  assert.equal(textIn(xml, "ETag"), '"1"');
  assert.equal(rootOf("<L><A></L>"), null);
});
