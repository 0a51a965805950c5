import assert from "node:assert/strict";
import { CredentialFiles } from "../../../../src/common/security/credential_files.ts";

Deno.test("an unreadable file is reported once, and loaded when only its permissions have changed", async () => {
  const file = { text: "old", modifiedMs: 1, isReadable: true };
  let errors = 0;
  const files = await CredentialFiles.open({
    what: "certificates",
    disk: { modifiedMs: () => file.modifiedMs, fileSize: () => file.text.length },
    logger: { error: () => errors++ },
    paths: () => ["node.pem"],
    load: () => file.isReadable ? Promise.resolve(file.text) : Promise.reject(new Error("permission denied")),
  });
  Object.assign(file, { text: "new", modifiedMs: 2, isReadable: false });
  assert.deepEqual([await files.current(), await files.current(), errors], ["old", "old", 1]);
  file.isReadable = true;
  assert.equal(await files.current(), "new");
});
