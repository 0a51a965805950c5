/** The manual's recipe that converts the positions of a group for a copy of a topic. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { debianPackage } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";

const page = Deno.readTextFileSync(new URL("../../../src/manual/backup.md", import.meta.url));
const linesOf = (items: readonly object[]) => items.map((one) => `${JSON.stringify(one)}\n`).join("");

requires(debianPackage("jq")).test(
  "after a topic export and import, a translated group offset points to the first record that the group has not read",
  async () => {
    await using broker = await startBroker({ configs: { "offsets.topic.num.partitions": 1 } });
    const directory = temporaryDirectory();
    const sluice = async (line: string, input = "") =>
      (await commands(broker).output(line, input)).split("\n").filter(Boolean);
    const states = ["aborted", undefined, "aborted", "aborted", undefined, "pending", "aborted", "pending"];
    // The offsets begin after 0, and have gaps.
    const records = states.flatMap((transaction, index) =>
      [0, 1].map((partition) => (
        { partition, offset: 3 + 2 * index, value: `${partition}/${3 + 2 * index}`, transaction }
      ))
    );
    const positions = Array.from(
      { length: 20 },
      (_, at) =>
        [at, 19 - at].map((offset, partition) => ({ group: `g${at}`, topic: "orders", partition, offset })),
    )
      .flat();
    Deno.writeTextFileSync(`${directory}/orders.jsonl`, linesOf(records));
    Deno.writeTextFileSync(`${directory}/billing.jsonl`, linesOf(positions));
    await sluice("topic create orders --partitions 2");
    await sluice("produce orders --format json", linesOf(records));
    execFileSync("sh", ["-c", /^jq .*converted\.jsonl$/m.exec(page)![0]], { cwd: directory });
    const converted = Deno.readTextFileSync(`${directory}/converted.jsonl`);
    await sluice("group import", converted);

    const copies = (await sluice("consume orders --from start --exit --format json")).map((one) =>
      JSON.parse(one)
    );
    for (const [index, old] of positions.entries()) {
      const { offset } = JSON.parse(converted.split("\n")[index]!);
      const own = copies.filter(({ partition }) => partition === old.partition);
      assert.equal(
        offset,
        own.filter(({ value }) => Number(value.split("/")[1]) < old.offset).length,
        old.group,
      );
    }
  },
);
