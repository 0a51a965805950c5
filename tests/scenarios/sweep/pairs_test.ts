/**
 * Damages two files of one replica at once: a note about a log, and a file that it describes. By default the note is
 * the inventory. `SWEEP_SEED` adds the other notes and corruptions, and `SWEEP_ONLY` picks the cases whose names
 * contain it.
 */

import assert from "node:assert/strict";
import { messageOf } from "../../../src/common/core/errors.ts";
import { Prng } from "../../simulator/prng.ts";
import { parentOf } from "../../../src/engine/log/files/paths.ts";
import { damages, samplesOf } from "./corruptions.ts";
import { type Changes, outcomeOf, OUTCOMES } from "./outcome.ts";
import { TOPICS, type UsedDisks, useDisks } from "./used_disks.ts";

const SEED = Deno.env.get("SWEEP_SEED");
const ONLY = Deno.env.get("SWEEP_ONLY") ?? "";
const NOTE = SEED === undefined ? /inventory$/ : /(inventory|-checkpoint|cleanshutdown|running)$/;
const DESCRIBED = SEED === undefined ? /\.(log|txnindex)$/ : /\.(log|txnindex|index|snapshot)$/;

function* pairsOf({ disks, older }: UsedDisks): Generator<readonly [name: string, Changes]> {
  const [files, olderFiles] = [new Map(disks[0]!.files("")), new Map(older.files(""))];
  const prng = new Prng(Number(SEED ?? 1));
  const corrupt = (paths: readonly string[], hows: readonly string[]) =>
    paths.flatMap((path) =>
      hows.flatMap((how) => {
        const content = damages[how]!(files.get(path)!.view(), olderFiles.get(path)?.view(), prng);
        return content === undefined ? [] : [{ name: `${path} ${how}`, path, content }];
      })
    );
  for (const topic of TOPICS) {
    const paths = samplesOf(disks[0]!).filter((path) => new RegExp(`^/data/(${topic}-0/)?[^/]+$`).test(path));
    for (const note of corrupt(paths.filter((path) => NOTE.test(path)), ["removed", "outdated"])) {
      const hows = SEED !== undefined && note.path.endsWith("inventory") ? ["removed", "cut"] : ["removed"];
      for (const other of corrupt(paths.filter((path) => DESCRIBED.test(path)), hows)) {
        yield [
          `${note.name}, ${other.name}`,
          new Map([note, other].map(({ path, content }) => [path, content])),
        ];
      }
    }
    const startNotes = paths.filter((path) => /(inventory|log-start-offset-checkpoint)$/.test(path));
    const all = corrupt([...startNotes, paths.find((path) => path.endsWith(".log"))!], ["removed"]);
    yield [
      `${topic}: the first segment and both notes of the start`,
      new Map(all.map(({ path, content }) => [path, content])),
    ];
  }
}

/** The manual names this case: after a crash, only the saved high watermark shows where the last segment ended. */
function hidesEnd({ disks }: UsedDisks, changes: Changes): boolean {
  const [note = "", file = ""] = changes.keys();
  const logs = samplesOf(disks[0]!).filter((path) =>
    path.endsWith(".log") && parentOf(path) === parentOf(file)
  );
  return /(running|replication-offset-checkpoint)$/.test(note) && file === logs.at(-1);
}

for (const nodes of [1, 3]) {
  for (const ending of ["stopped", "killed"] as const) {
    Deno.test(`two corrupt files on one node of ${nodes}, ${ending}, never lose a record silently`, async () => {
      const used = await useDisks(nodes, ending);
      const allowed = OUTCOMES.slice(0, nodes === 1 ? 2 : 1);
      const failures: string[] = [];
      for (const [name, changes] of pairsOf(used)) {
        if (!name.includes(ONLY) || nodes === 1 && ending === "killed" && hidesEnd(used, changes)) continue;
        try {
          const outcome = await outcomeOf(used, changes);
          assert(allowed.includes(outcome), outcome);
        } catch (error) {
          failures.push(`${name}: ${messageOf(error).replace(/\s+/g, " ").slice(0, 400)}`);
        }
      }
      assert(failures.length === 0, failures.join("\n"));
    });
  }
}
