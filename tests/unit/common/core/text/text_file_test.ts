/** Files as Windows, old editors and spreadsheets save them mean the same, wherever a command or a node reads them. */

import assert from "node:assert/strict";
import { parseProperties } from "../../../../../src/common/config/sources/properties_file.ts";
import { parseFirstUsers } from "../../../../../src/engine/controller/first_users.ts";
import { UsageError } from "../../../../../src/common/core/errors.ts";
import { anyText, propertiesText, savedText } from "../../../../../src/common/core/text/text_file.ts";
import { openStore } from "../../../../../src/common/security/certificates/key_store.ts";
import { TestAuthority } from "../../../../harness/certificates.ts";

const utf8 = (text: string) => new TextEncoder().encode(text);
const utf16 = (text: string, isLittle: boolean) => {
  const bytes = new Uint8Array(text.length * 2);
  const view = new DataView(bytes.buffer);
  for (let index = 0; index < text.length; index++) {
    view.setUint16(index * 2, text.charCodeAt(index), isLittle);
  }
  return bytes;
};

/** The same text, saved in other ways. */
const saved: Readonly<Record<string, (text: string) => Uint8Array>> = {
  "UTF-8": utf8,
  "UTF-8 with a mark": (text) => utf8(`\uFEFF${text}`),
  "UTF-16 of Windows": (text) => utf16(`\uFEFF${text}`, true),
  "UTF-16 with the high byte first": (text) => utf16(`\uFEFF${text}`, false),
  "lines that end as on Windows": (text) => utf8(text.replaceAll("\n", "\r\n")),
  "lines that end as on old Macs": (text) => utf8(text.replaceAll("\n", "\r")),
};

for (const [how, save] of Object.entries(saved)) {
  Deno.test(`users, client configs and certificates are read from ${how}`, async () => {
    const users = parseFirstUsers(savedText("users", save("alice:a\nbob:p\u00e4ss\n")), "users");
    assert.deepEqual(
      [...new Set(users.map(({ name, password }) => `${name} ${password}`))],
      ["alice a", "bob p\u00e4ss"],
    );
    const client = parseProperties(anyText(save("security.protocol=SSL\nssl.key.password=x\n")));
    assert.deepEqual([...client], [["security.protocol", "SSL"], ["ssl.key.password", "x"]]);
    const { certificate, key } = (await TestAuthority.make()).identity;
    const store = await openStore(save(key + certificate), { store: null, key: null });
    assert.deepEqual([store.keys.length, store.certificates.length], [1, 1]);
  });
}

Deno.test("a text file in a legacy code page is rejected with the advice to save the file as UTF-8", () => {
  assert.throws(
    () => savedText("users.txt", Uint8Array.of(0x62, 0xf6, 0x62, 0x3a, 0x61)),
    (error: unknown) =>
      error instanceof UsageError && /^users\.txt is neither .* save it as UTF-8$/.test(error.message),
  );
});

Deno.test("UTF-16 without a byte-order mark is refused by name", () => {
  const bytes = new Uint8Array(Buffer.from("security.protocol=SSL\n", "utf16le"));
  for (const read of [savedText, propertiesText]) {
    assert.throws(() => read("client.properties", bytes), /client.properties .* byte-order mark/);
  }
});

Deno.test("an invalid Unicode escape in a properties file is refused, without quoting the value", () => {
  assert.throws(
    () => parseProperties("ssl.key.password=C:\\unknown\n"),
    (error: unknown) =>
      error instanceof UsageError && /four hexadecimal/.test(error.message) && !/nknown/.test(error.message),
  );
});
