/** Registering schemas: ids, versions, levels, references and modes, as Confluent's registry has them. */

import assert from "node:assert/strict";
import { deleteSubject, deleteVersion } from "../../../../../src/tools/registry/changes/delete.ts";
import { RegistryError } from "../../../../../src/tools/registry/errors.ts";
import { register } from "../../../../../src/tools/registry/changes/register.ts";
import { findRegistered, lookUp, type SentSchema } from "../../../../../src/tools/registry/changes/sent.ts";
import { changeConfig, changeMode } from "../../../../../src/tools/registry/changes/settings.ts";
import { ParsedSchemas } from "../../../../../src/tools/registry/parsed.ts";
import { sandboxInProcess } from "../sandbox_in_process.ts";
import { parsePlain } from "../plain_schema.ts";
import { memoryRegistry, sent } from "../memory_registry.ts";

function world(limits = {}) {
  const { registry, topic } = memoryRegistry(limits);
  return {
    registry,
    topic,
    add: async (subject: string, schema: string, options: Partial<SentSchema> = {}) => {
      const { version } = await registry.change((basis) => register(sent(subject, schema, options), basis));
      return [version.id, version.version];
    },
  };
}

async function refused(code: number, task: Promise<unknown>, message = /./): Promise<void> {
  await assert.rejects(task, (error: RegistryError) => {
    assert.ok(error instanceof RegistryError, String(error));
    assert.equal(error.code, code, error.message);
    assert.match(error.message, message);
    return true;
  });
}

Deno.test("registry: registering the same schema again, or under another subject, returns the same id", async () => {
  const { add, topic } = world();
  assert.deepEqual(await add("a-value", "x"), [1, 1]);
  assert.deepEqual(await add("a-value", "x"), [1, 1]);
  assert.deepEqual(await add("b-value", "x"), [1, 1]);
  assert.deepEqual(await add("b-value", "x,y?"), [2, 2]);
  assert.deepEqual(await add("a-value", "x,y?"), [2, 2]);
  assert.equal(topic.log.length, 4);
  assert.equal(topic.log[0]!.key, '{"keytype":"SCHEMA","subject":"a-value","version":1,"magic":1}');
  assert.equal(
    topic.log[0]!.value,
    '{"subject":"a-value","version":1,"id":1,"schema":"x","deleted":false}',
  );
});

Deno.test("registry: each context assigns ids from 1, and a new context writes exactly one CONTEXT record", async () => {
  const { add, topic } = world();
  assert.deepEqual(await add("a", "x"), [1, 1]);
  assert.deepEqual(await add(":.team:a", "y"), [1, 1]);
  assert.deepEqual(await add(":.team:b", "x"), [2, 1]);
  assert.deepEqual(topic.state.contexts, [".", ".team"]);
  const contexts = topic.log.filter(({ key }) => key.includes("CONTEXT"));
  assert.equal(contexts.length, 1);
  assert.equal(contexts[0]!.key, '{"keytype":"CONTEXT","tenant":"default","context":".team","magic":0}');
});

Deno.test("registry: the same schema change is accepted or rejected depending on the subject's compatibility level", async () => {
  const { add, registry } = world();
  const level = (compatibilityLevel: string) =>
    registry.change((basis) => changeConfig("a", { compatibilityLevel }, basis));
  await add("a", "x");
  await refused(40901, add("a", "x,y"), /incompatible with an earlier schema for subject "a", details: \[/);
  await refused(42203, level("SOMETIMES"));
  await level("none");
  assert.deepEqual(await add("a", "x,y"), [2, 2]);
  await level("BACKWARD_TRANSITIVE");
  await refused(40901, add("a", "x,y,z?"), /'y' is missing.*oldSchemaVersion: 1\}.*BACKWARD_TRANSITIVE/);
  for (const forward of ["FORWARD", "FULL", "FULL_TRANSITIVE"]) {
    await level(forward);
    await refused(40901, add("a", "x,w?"), /'y' is missing.*oldSchemaVersion: 2\}/);
  }
  await refused(40901, add("a", "x,w"), /'y' is missing.*'w' is missing/);
  await level("BACKWARD");
  assert.deepEqual(await add("a", "x,y,z?"), [3, 3]);
});

Deno.test("registry: references are resolved, and a referenced version cannot be deleted", async () => {
  const { add, registry } = world();
  await add("base", "x");
  const references = [{ name: "Base", subject: "base", version: 1 }];
  await refused(42201, add("user", "@Base"), /@Base is not known/);
  await refused(
    42201,
    add("user", "@Base", { references: [{ ...references[0]!, version: 2 }] }),
    /No schema reference found for subject "base" and version 2/,
  );
  assert.deepEqual(await add("user", "@Base", { references }), [2, 1]);
  // The newest version may be asked for, and its number is what is stored.
  assert.deepEqual(await add("user", "@Base", { references: [{ ...references[0]!, version: -1 }] }), [2, 1]);
  await refused(
    42206,
    registry.change((basis) => deleteSubject("base", basis, false)),
    /^One or more references exist to the schema \{magic=1,keytype=SCHEMA,subject=base,version=1\}\.$/,
  );
  await registry.change((basis) => deleteSubject("user", basis, false));
  await registry.change((basis) => deleteSubject("user", basis, true));
  assert.deepEqual(await registry.change((basis) => deleteSubject("base", basis, false)), [1]);
});

Deno.test("registry: a schema gets a new id if the version that it references was permanently deleted and replaced", async () => {
  const { add, registry } = world();
  const remove = (subject: string, isPermanent: boolean) =>
    registry.change((basis) => deleteSubject(subject, basis, isPermanent));
  const references = [{ name: "Base", subject: "base", version: 1 }];
  await add("base", "cents");
  assert.deepEqual(await add("user", "@Base", { references }), [2, 1]);
  await remove("user", false);
  assert.deepEqual(await add("user", "@Base", { references }), [2, 2], "a soft delete keeps the id");
  await remove("user", false);
  await remove("base", false);
  await refused(42206, remove("base", true), /soft-deleted schema refers to version 1 of subject 'base'/);
  await refused(42206, registry.change((basis) => deleteVersion("base", 1, basis, true)));
  await remove("user", true);
  await remove("base", true);
  assert.deepEqual(await add("base", "euros"), [3, 1]);
  assert.deepEqual(await add("user", "@Base", { references }), [4, 1]);
});

Deno.test("registry: a subject whose version 2 references its version 1 can be deleted permanently", async () => {
  const { add, registry } = world();
  await registry.change((basis) => changeConfig("a", { compatibilityLevel: "NONE" }, basis));
  await add("a", "x");
  await add("a", "@A", { references: [{ name: "A", subject: "a", version: 1 }] });
  for (const version of [2, 1]) await registry.change((basis) => deleteVersion("a", version, basis, false));
  assert.deepEqual(await registry.change((basis) => deleteSubject("a", basis, true)), [1, 2]);
});

Deno.test("registry: circular references are refused", async () => {
  const { add, registry } = world();
  await registry.change((basis) => changeMode(null, "IMPORT", basis, true));
  await add("a", "x", { id: 1, version: 1 });
  await add("b", "@A", { id: 2, version: 1, references: [{ name: "A", subject: "a", version: 1 }] });
  await add("a", "@B", { id: 3, version: 1, references: [{ name: "B", subject: "b", version: 1 }] });
  await refused(
    42201,
    add("c", "@A", { id: 4, version: 1, references: [{ name: "A", subject: "a", version: 1 }] }),
    /circular reference/,
  );
});

Deno.test("registry: the number of a soft-deleted version is not reused until that version is deleted permanently", async () => {
  const { add, registry, topic } = world();
  await add("a", "x");
  await add("a", "x,y?");
  const remove = (version: number | "latest", isPermanent = false) =>
    registry.change((basis) => deleteVersion("a", version, basis, isPermanent));
  await refused(40407, remove(1, true));
  assert.equal(await remove("latest"), 2);
  await refused(40406, remove(2));
  await refused(40402, remove(7));
  assert.deepEqual(await add("a", "x,y?"), [2, 3]);
  assert.deepEqual(topic.state.versions("a").map(({ version }) => version), [1, 3], "3 stands for 2 now");
  await add("a", "x,z?");
  assert.equal(await remove("latest"), 4);
  assert.equal(await remove(4, true), 4);
  await refused(40405, registry.change((basis) => deleteSubject("a", basis, true)));
  assert.deepEqual(await registry.change((basis) => deleteSubject("a", basis, false)), [1, 3]);
  await refused(40404, registry.change((basis) => deleteSubject("a", basis, false)));
  assert.equal(topic.state.byId(1).length, 1);
  assert.deepEqual(await registry.change((basis) => deleteSubject("a", basis, true)), [1, 3]);
  await refused(40401, registry.change((basis) => deleteSubject("a", basis, true)));
  // An id that data may still have is given to no other schema, also when compaction has removed the last trace of it.
  topic.compact();
  assert.deepEqual(await add("a", "z"), [4, 1]);
  assert.deepEqual(await registry.change((basis) => deleteSubject("a", basis, false)), [1]);
  assert.deepEqual(await registry.change((basis) => deleteSubject("a", basis, true)), [1]);
  assert.deepEqual(await add("a", "z"), [4, 1], "the same schema has its id again");
});

Deno.test("registry: re-registering a soft-deleted schema adds a new version, and keeps the old version if another schema references it", async () => {
  const { add, registry, topic } = world();
  const remove = (subject: string) => registry.change((basis) => deleteVersion(subject, 1, basis, false));
  await add("part", "x");
  await add("whole", "@part", { references: [{ name: "part", subject: "part", version: 1 }] });
  await remove("whole");
  await remove("part");
  assert.deepEqual(await add("part", "x"), [1, 2]);
  assert.deepEqual(topic.state.versions("part").map(({ version }) => version), [1, 2]);
});

Deno.test("registry: the id of a schema that an import replaced is not reused for another schema", async () => {
  for (const isDeleted of [false, true]) {
    const { add, registry, topic } = world();
    const mode = (name: string) => registry.change((basis) => changeMode("a", name, basis, !isDeleted));
    await mode("IMPORT");
    await add("a", "x", { id: 50, version: 1 });
    if (isDeleted) {
      await registry.change((basis) => deleteSubject("a", basis, false));
      await mode("READWRITE");
      await mode("IMPORT");
    }
    await add("a", "y", { id: 3, version: 1 });
    topic.compact();
    await mode("READWRITE");
    assert.deepEqual(await add("b", "z"), [51, 1]);
  }
});

Deno.test("registry: an explicit id is accepted only in IMPORT mode, and read-only mode refuses new versions", async () => {
  const { add, registry, topic } = world();
  const mode = (subject: string | null, name: string, isForced = false) =>
    registry.change((basis) => changeMode(subject, name, basis, isForced));
  await refused(42205, add("a", "x", { id: 7 }), /not in import mode/);
  await refused(42204, mode("a", "sideways"));
  await mode("a", "import");
  assert.equal(topic.log.at(-1)!.key, '{"keytype":"MODE","subject":"a","prefix":false,"magic":0}');
  await refused(42205, add("a", "x"), /not in read-write mode/);
  assert.deepEqual(await add("a", "x", { id: 7, version: 3 }), [7, 3]);
  await refused(42205, add("a", "y", { id: 7, version: 4 }), /Overwrite new schema with id 7/);
  await refused(42205, mode(null, "IMPORT"), /found existing subjects/);
  await mode("a", "READWRITE");
  assert.deepEqual(await add("a", "x,y?"), [8, 4]);
  await mode(null, "READONLY");
  await refused(42205, add("b", "x"), /read-only/);
  await mode(null, "READONLY_OVERRIDE");
  await refused(42205, add("a", "x,z?"), /read-only/);
  assert.deepEqual(await add("a", "x,y?"), [8, 4], "what is there is answered in every mode");
});

Deno.test("registry: a new version inherits the previous version's metadata, which overrides defaultMetadata but not overrideMetadata", async () => {
  const { add, registry, topic } = world();
  await registry.change((basis) =>
    changeConfig("a", {
      defaultMetadata: { properties: { owner: "nobody", tier: "1" } },
      overrideMetadata: { properties: { tier: "2" } },
    }, basis)
  );
  await add("a", "x", { metadata: { properties: { owner: "me" } } });
  await add("a", "x,y?");
  const found = topic.state.versions("a").map(({ metadata }) => metadata?.properties);
  assert.deepEqual(found, [{ owner: "me", tier: "2" }, { owner: "me", tier: "2" }]);
});

Deno.test("registry: with validateFields, using a field listed in confluent:reserved or removing a reservation gets 40901", async () => {
  const { add, registry } = world();
  const reserved = (names: string) => ({ metadata: { properties: { "confluent:reserved": names } } });
  assert.deepEqual(await add("b", "x", reserved("x")), [1, 1], "nobody looks unless validateFields is set");
  await registry.change((basis) => changeConfig(null, { validateFields: true }, basis));
  await refused(40901, add("a", "x,y?", reserved("y?")), /FIELD_CONFLICTS_WITH_RESERVED_FIELD/);
  assert.deepEqual(await add("a", "x", reserved("y?, z?")), [2, 1]);
  await refused(40901, add("a", "x,w?", reserved("y?")), /RESERVED_FIELD_REMOVED.* z\?/);
});

Deno.test("registry: registering the same schema with the next version number creates that version and sets confluent:version", async () => {
  const { add, topic } = world();
  const numbered = (number: string) => ({ metadata: { properties: { "confluent:version": number } } });
  assert.deepEqual(await add("a", "x"), [1, 1]);
  assert.deepEqual(await add("a", "x", { version: 2 }), [2, 2]);
  assert.deepEqual(topic.state.version("a", 2)!.metadata, numbered("2").metadata);
  await refused(42201, add("a", "x", { version: 2 }), /not one more than previous version/);
  assert.deepEqual(await add("a", "x", { version: -1 }), [2, 2], "the newest version will do");
  assert.deepEqual(await add("a", "x"), [1, 1], "nobody asked for a number");
  assert.deepEqual(await add("a", "x", numbered("1")), [1, 1]);
  assert.deepEqual(await add("a", "x", numbered("2")), [2, 2]);
  assert.deepEqual(await add("a", "x,y?", { version: -1 }), [3, 3]);
});

Deno.test("registry: a lookup with normalize=true finds an equivalent schema that was stored without normalization", async () => {
  const { add, registry } = world();
  assert.deepEqual(await add("a", "y?,x?"), [1, 1]);
  const find = async (schema: string, normalize: boolean) =>
    (await lookUp(sent("a", schema, { normalize }), registry.known, "without"))?.version;
  assert.equal(await find("x?,y?", false), undefined);
  assert.equal(await find("x?,y?", true), 1);
  assert.equal(await find("x?", true), undefined);
});

Deno.test("registry: a lookup with normalize=true and default 0.0 finds a schema that an earlier release stored with default 0", () => {
  const versions = ['{"default":0}', '{"default":"0"}'].map((schema, index) => ({
    ...sent("a", schema),
    id: index + 1,
    version: index + 1,
    deleted: false,
  }));
  const find = (schema: string, normalize = true) =>
    findRegistered(sent("a", schema, { normalize }), versions)?.version;
  assert.deepEqual([find('{"default":0.0}'), find('{"default":0.0}', false)], [1, undefined]);
  assert.deepEqual([find('{"default":"0.0"}'), find('{"default":0.05}')], [undefined, undefined]);
});

Deno.test("registry: equivalent schemas registered with normalize=true get the same id, and invalid or empty schemas get 42201", async () => {
  const { add } = world();
  assert.deepEqual(await add("a", "y?,x?", { normalize: true }), [1, 1]);
  assert.deepEqual(await add("a", " x?, y?", { normalize: true }), [1, 1]);
  assert.deepEqual(await add("a", "y?,x?"), [2, 2]);
  await refused(42201, add("a", "!"), /there is a ! in it/);
  await refused(42201, add("b", " "), /Empty schema/);
});

Deno.test("registry: at schema.registry.max.bytes, new versions get 42209 until others are deleted permanently", async () => {
  const { add, registry } = world({ maxBytes: 3_000 });
  const text = "x".repeat(1_000);
  await add("a", text);
  await add("b", text);
  await refused(42209, add("c", text), /is full.* of 3000 bytes \(schema.registry.max.bytes\)/);
  assert.deepEqual(await add("a", text), [1, 1]);
  await registry.change((basis) => deleteSubject("a", basis, false));
  await refused(42209, add("c", text));
  await registry.change((basis) => deleteSubject("a", basis, true));
  assert.deepEqual(await add("c", text), [1, 1]);
});

Deno.test("registry: a schema that uses one reference name for two different targets gets 42201", async () => {
  const { add } = world();
  await add("a", "x");
  await add("b", "y");
  const to = (...subjects: string[]) => ({
    references: subjects.map((subject) => ({ name: "r", subject, version: 1 })),
  });
  await refused(42201, add("c", "@r", to("a", "b")), /"r" names both version 1 of "a" and version 1 of "b"/);
  assert.deepEqual(await add("c", "@r", to("a", "a")), [3, 1]);
});

Deno.test("registry: a Protobuf import that references several versions of a subject resolves to the newest, in any order", async () => {
  const { add, topic } = world();
  const to = (subject: string, version = 1) => ({ name: subject, subject, version });
  await add("m", "x");
  await add("m", "x,y?");
  await add("old", "a", { references: [to("m", 1)] });
  await add("new", "b", { references: [to("m", 2)] });
  const schemas = new ParsedSchemas(sandboxInProcess(() => Promise.resolve(parsePlain)), {
    monotonicMs: () => 0,
  });
  for (const given of [[to("old"), to("m", 2)], [to("new"), to("m", 1)], [to("old"), to("new")]]) {
    for (const references of [given, given.toReversed()]) {
      const { source } = schemas.of(
        { subject: "t", schemaType: "PROTOBUF", schema: "t", references },
        topic.state,
        "with",
      );
      assert.equal(new Map(source.references).get("m"), "x,y?", JSON.stringify(references));
    }
  }
});

Deno.test("registry: a full registry leaves room for each further user, up to twice its limit", async () => {
  const { registry } = world({ maxBytes: 100_000 });
  let subjects = 0;
  const fill = async (user: string) => {
    const author = { user, owns: (topic: string) => topic.startsWith(user) };
    for (let count = 0;; count++) {
      const schema = sent(`${user}${subjects++}-value`, "x".repeat(1_000));
      try {
        await registry.change((basis) => register(schema, basis), { author });
      } catch (error) {
        assert.equal((error as RegistryError).code, 42209);
        return count;
      }
    }
  };
  const counts = [await fill("a"), await fill("b"), await fill("c"), await fill("d")];
  assert.deepEqual(counts.map((count) => Math.round(counts[0]! / count)), [1, 2, 4, 8]);
  assert.deepEqual([await fill("a"), await fill("b")], [0, 0]);
  assert.ok((await registry.newest()).state.sizeBytes <= 200_000);
});
