/** `sluice consume --group` with `-- COMMAND` or `--no-commit`: nothing is committed that no command has processed. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { commands, launchCommand } from "../../harness/command.ts";
import { eventually, until } from "../../harness/eventually.ts";

const shared = sharedBroker({ configs: { "offsets.topic.num.partitions": 1 } });
const sluice = commands(shared);
const linesOf = (count: number) => Array.from({ length: count }, (_, index) => `${index + 1}\n`).join("");

/** A test with a topic and a group called `name`. Scripts run in a directory of their own. */
function pipeTest(title: string, name: string, count: number, run: (setup: Setup) => Promise<void>): void {
  Deno.test({ name: title, ignore: Deno.build.os === "windows" }, async () => {
    const directory = await Deno.makeTempDir();
    try {
      await sluice.succeed(`produce ${name}`, linesOf(count));
      await run(setupOf(name, directory));
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  });
}

type Setup = ReturnType<typeof setupOf>;

function setupOf(name: string, directory: string) {
  const launch = (...words: string[]) =>
    launchCommand([
      "consume",
      name,
      "-g",
      name,
      "-b",
      bootstrapOf(shared.address),
      "--timeout",
      "30s",
      ...words,
    ]);
  return {
    directory,
    launch,
    pipe: (script: string, ...flags: string[]) =>
      launch(...flags.length > 0 ? flags : ["--exit"], "--", "sh", "-c", `cd "$0"; ${script}`, directory),
    uncommitted: () => sluice.output(`consume ${name} -g ${name} --no-commit --exit`),
    read: (file: string) => Deno.readTextFile(`${directory}/${file}`),
    remove: (file: string) => Deno.remove(`${directory}/${file}`),
    awaitFile: (file: string) => until(() => existsSync(`${directory}/${file}`), file),
  };
}

pipeTest("the records are committed only once a command has succeeded", "once", 100, async (setup) => {
  const failed = await setup.pipe("cat >first; exit 3").ended;
  assert.deepEqual([failed.code, await setup.read("first")], [1, linesOf(100)]);
  assert.match(failed.stderr, /"sh" exited with 3; nothing was committed/);
  assert.equal((await setup.pipe("cat >/dev/null; kill -TERM $$").ended).code, 1);
  assert.equal(await setup.uncommitted(), linesOf(100));
  assert.equal((await setup.pipe("cat /dev/stdin >some", "--count", "98").ended).code, 0);
  assert.deepEqual([await setup.read("some"), await setup.uncommitted()], [linesOf(98), "99\n100\n"]);
  for (const expected of ["99\n100\n", ""]) {
    assert.equal((await setup.pipe("cat >rest").ended).code, 0);
    assert.equal(await setup.read("rest"), expected);
  }
});

for (const count of [3, 200_000]) {
  pipeTest(
    `a command that exits with 0 before it has read ${count} records commits none`,
    `early-${count}`,
    count,
    async (setup) => {
      for (const script of ["true", "read line"]) {
        const { code, stderr } = await setup.pipe(script).ended;
        assert.equal(code, 1);
        assert.match(stderr, /exited with 0 before it had read all records; nothing was committed/);
      }
      assert.equal(await setup.uncommitted(), linesOf(count));
    },
  );
}

pipeTest("a failed command ends the wait for further records", "waiting", 3, async ({ pipe }) => {
  assert.equal((await pipe("exit 1", "--count", "4").ended).code, 1);
});

pipeTest(
  "a command that cannot be started, or whose input would not end, is refused",
  "refused",
  3,
  async (setup) => {
    for (
      const [words, reason] of [
        [["--exit", "--", "./missing"], /cannot start ".\/missing": no such executable file/],
        [["--exit", "--"], /missing command/],
        [["--", "cat"], /requires --exit, --count or --idle-timeout/],
        [["--exit", "--no-commit", "--", "cat"], /requires --group without --no-commit/],
      ] as const
    ) {
      const { code, stderr } = await setup.launch(...words).ended;
      assert.equal(code, 2);
      assert.match(stderr, reason);
    }
    assert.match((await sluice.run("consume refused --no-commit")).stderr, /--no-commit requires --group/);
    assert.equal(await setup.uncommitted(), linesOf(3));
  },
);

for (const count of [3, 200_000]) {
  pipeTest(
    `an interrupt terminates a command that has got ${count} records, and commits none`,
    `stop-${count}`,
    count,
    async (setup) => {
      const { process, ended } = setup.pipe(
        "trap 'touch terminated; cat >/dev/null; exit 0' TERM; touch started; while [ -e started ]; do sleep 0.05; done",
      );
      await setup.awaitFile("started");
      process.signal("SIGTERM");
      assert.equal((await ended).code, 130);
      assert.deepEqual([await setup.read("terminated"), await setup.uncommitted()], ["", linesOf(count)]);
    },
  );
}

pipeTest("an interrupt also terminates the pipeline of a shell", "pipeline", 3, async (setup) => {
  const last = "trap 'touch terminated; exit' TERM; touch started; while [ -e started ]; do sleep 0.05; done";
  const { process, ended } = setup.pipe(`cat | { ${last}; }`);
  await setup.awaitFile("started");
  process.signal("SIGTERM");
  assert.equal((await ended).code, 130);
  await setup.awaitFile("terminated");
});

for (const [stop, status] of [["--exit", 0], ["--count=4", 0], ["--count=4", 1]] as const) {
  const name = `joined${stop.slice(1, 3)}-${status}`;
  pipeTest(
    `a new member waits for a slow command with ${stop} that exits with ${status}`,
    name,
    3,
    async (setup) => {
      const first = setup.pipe(
        `touch started; cat >got; while [ -e started ]; do sleep 0.05; done; exit ${status}`,
        ...[stop, "--session-timeout", "6s"],
      );
      await setup.awaitFile("started");
      assert.equal(await setup.uncommitted(), linesOf(3), "--no-commit does not wait for the group");
      const second = setup.launch("--exit");
      await eventually(async () =>
        assert.match(await sluice.output(`group describe ${name} -o json`), /PreparingRebalance/)
      );
      await setup.remove("started");
      assert.deepEqual([(await first.ended).code, await setup.read("got")], [status, linesOf(3)]);
      assert.equal((await second.ended).stdout, status === 0 ? "" : linesOf(3));
    },
  );
}

Deno.test("--no-commit starts where a member would: at the oldest record if the committed offset is gone", async () => {
  await sluice.succeed("produce trimmed", linesOf(5));
  const peek = (flags = "") => sluice.output(`consume trimmed -g trimmed --no-commit --exit${flags}`);
  assert.equal(await peek(" --from 3"), "4\n5\n");
  await sluice.succeed("consume trimmed -g trimmed --count 1");
  assert.equal(await peek(" --from 3"), "2\n3\n4\n5\n");
  await sluice.succeed("topic trim trimmed --before 2 --force");
  assert.equal(await peek(" --from 3"), "3\n4\n5\n");
});

pipeTest("a group reads single-object Avro up to a record of another schema", "single", 0, async (setup) => {
  const records = ["c3018f5c393f1ad5757206", "c301b71df49344e154d008"].map((hex) => ({
    valueBase64: Uint8Array.fromHex(hex).toBase64(),
  }));
  await sluice.succeed("produce single --format json", records.map((one) => JSON.stringify(one)).join("\n"));
  const schema = `${setup.directory}/int.avsc`;
  await Deno.writeTextFile(schema, '"int"');
  for (const expected of ["3\n", ""]) {
    const { code, stderr } = await setup.pipe("cat >got", "--exit", "--value-as", schema).ended;
    assert.deepEqual([code, await setup.read("got")], [1, expected]);
    assert.match(stderr, /offset 1: .* another Avro schema, with the fingerprint b71df49344e154d0/);
  }
});
