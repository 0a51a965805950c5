/** What the tests of `sluice backup` share. */

import assert from "node:assert/strict";
import { Repository } from "../../src/features/backup/repository.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { KeyRing } from "../../src/engine/tier/encoding/key_ring.ts";
import { FolderStore } from "../../src/engine/tier/store/folder_store.ts";
import type { ObjectStore } from "../../src/engine/tier/store/object_store.ts";
import { type BrokerOptions, startBroker, temporaryDirectory } from "./broker.ts";
import { commands } from "./command.ts";

/** Runs the `backup` commands that need no cluster. */
export const offline = commands(null, { group: "backup" });

/** Lines for `produce -k :` with the keys from `k${from}` up to, but without, `k${to}`. */
export const numbers = (from: number, to: number): string =>
  Array.from({ length: to - from }, (_, at) => `k${from + at}:v\n`).join("");

export type Target = Parameters<typeof commands>[0];

export async function recordsOf(target: Target, topic: string): Promise<string[]> {
  const words = ["consume", topic, "--from", "start", "--exit", "--format", "%p %o %T %k %v\\n"];
  return (await commands(target).output(words)).split("\n").sort();
}

/** The paths of all files below a directory, sorted. */
export function filesIn(directory: string): string[] {
  return [...Deno.readDirSync(directory)].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${directory}/${name}`) : `${directory}/${name}`
  ).sort();
}

export async function restoredBroker(url: string, options: BrokerOptions = {}, flags = "") {
  const dataDir = temporaryDirectory();
  await offline.succeed(`restore ${url} --data-dir ${dataDir}${flags}`);
  return await startBroker({ ...options, dataDir });
}

export function flipLastBit(path: string): void {
  const bytes = Deno.readFileSync(path);
  Deno.writeFileSync(path, bytes.with(-1, bytes.at(-1)! ^ 1));
}

/** Opens the backup in a directory. `before` sees each request to the store, and may delay or refuse it. */
export function repositoryAt(
  url: string,
  before: (method: string, key: string, options: unknown) => unknown = () => {},
): Repository {
  const platform = denoPlatform();
  const folder = new FolderStore(platform.disk, url);
  const store = new Proxy<ObjectStore>(folder, {
    get: (_, method: "get") => async (key: string, ...rest: [undefined]) => {
      await before(method, key, rest[0]);
      return await folder[method](key, ...rest);
    },
  });
  const seal = { keys: new KeyRing(new Map()), loop: platform, randomBytes: () => assert.fail() };
  return new Repository(url, store, { seal, keyPairId: null });
}
