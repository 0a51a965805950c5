import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { UsageError } from "../../../../src/common/core/errors.ts";
import { type LogFields, silentLogger } from "../../../../src/common/core/logger.ts";
import {
  firstUserRecords,
  firstUsers,
  parseFirstUsers,
  tellLateUsers,
} from "../../../../src/engine/controller/first_users.ts";
import { emptyImage } from "../../../../src/common/metadata/image.ts";
import type { UserScramCredentialRecord } from "../../../../src/common/metadata/records.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";

Deno.test("initial users are read from separate lines, and in the syntax of kafka-storage format (KIP-900)", () => {
  const users = parseFirstUsers(
    '# the first\nadmin: pass:word \n\nSCRAM-SHA-512=[name=bob,password="b=1",iterations=8192]',
    "c",
  );
  assert.deepEqual(
    users.map(({ mechanism, name, password, iterations }) => [mechanism.name, name, password, iterations]),
    [
      ["SCRAM-SHA-256", "admin", " pass:word ", 4096],
      ["SCRAM-SHA-512", "admin", " pass:word ", 4096],
      ["SCRAM-SHA-512", "bob", "b=1", 8192],
    ],
  );
});

Deno.test("an invalid line in cluster.first.users is refused with its line number, and the error contains no password", () => {
  const wrong = [
    "hunter2",
    "admin:",
    "SCRAM-SHA-256=[password=hunter2]",
    "SCRAM-SHA-1=[name=a,password=hunter2]",
    "SCRAM-SHA-256=[name=a,password=hunter2,iterations=5]",
    "SCRAM-SHA-256=[name=a,saltedpassword=hunter2]",
    "SCRAM-SHA-256=[name=a,passwort=hunter2]",
  ];
  for (const line of wrong) {
    assert.throws(() => parseFirstUsers(`\n${line}`, "cluster.first.users"), (error: unknown) => {
      assert.ok(error instanceof UsageError);
      assert.match(error.message, /^cluster\.first\.users: line 2: /);
      return !error.message.includes("hunter2");
    });
  }
});

Deno.test("an initial user's SCRAM credential record has the stored key and server key of the example in RFC 7677", () => {
  const config = BrokerConfig.of({
    "cluster.first.users": "SCRAM-SHA-256=[name=user,password=pencil,salt=W22ZaJ0SNY7soEsUEjb6gQ==]",
  });
  const [record] = firstUserRecords(config, denoPlatform());
  assert.equal(record?.type, "UserScramCredentialRecord");
  const { name, salt, storedKey, serverKey, iterations } = record.data as UserScramCredentialRecord;
  assert.deepEqual([name, iterations, salt.toBase64()], ["user", 4096, "W22ZaJ0SNY7soEsUEjb6gQ=="]);
  // As PostgreSQL and others store them for this password and salt.
  assert.equal(storedKey.toBase64(), "WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=");
  assert.equal(serverKey.toBase64(), "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=");
});

Deno.test("initial users are read from cluster.first.users.file, and a file without any user is refused", () => {
  const file = Deno.makeTempFileSync();
  Deno.writeTextFileSync(file, "carol:secret\n");
  const config = BrokerConfig.of({ "cluster.first.users.file": file });
  const users = firstUsers(config, denoPlatform().disk);
  Deno.writeTextFileSync(file, "\n# nobody yet\n");
  assert.throws(
    () => firstUserRecords(config, denoPlatform()),
    /contains no user; add one NAME:PASSWORD line per user/,
  );
  Deno.removeSync(file);
  assert.deepEqual([...new Set(users.map(({ name }) => name))], ["carol"]);
});

Deno.test("initial users configured after the cluster was formed cause a warning only if the cluster has no users", () => {
  const warned: unknown[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, fields?: LogFields) => void warned.push(fields?.["users"]),
  };
  const tools = { disk: denoPlatform().disk, logger };
  const none = emptyImage("here").scramCredentials;
  const some = none.with("alice", {} as UserScramCredentialRecord);
  const named = BrokerConfig.of({ "cluster.first.users": "alice:a\nbob:b" });
  tellLateUsers(named, { scramCredentials: some }, tools);
  tellLateUsers(BrokerConfig.of({}), { scramCredentials: none }, tools);
  tellLateUsers(
    BrokerConfig.of({ "cluster.first.users.file": "/nowhere" }),
    { scramCredentials: none },
    tools,
  );
  assert.deepEqual(warned, []);
  tellLateUsers(named, { scramCredentials: none }, tools);
  assert.deepEqual(warned, ["alice, bob"]);
});
