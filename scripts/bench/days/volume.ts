/** A rented volume on this machine: a real file system on a slow device. It needs Linux, root and a free loop device. */

import { fileURLToPath } from "node:url";
import { runClient } from "../peers/process.ts";

/** A fifth of a common volume, so that two cores can fill three of them. */
export const VOLUME = { bytesPerSecond: 25e6, requestsPerSecond: 3000, delayMs: 1 };
/** The kernel slows writers at so much unwritten data, as on a machine with little memory. */
const DIRTY_BYTES = 128 * 2 ** 20;
const SIZE_BYTES = 6 * 2 ** 30;
const MAKE_OPTIONS = { ext4: ["-E", "lazy_itable_init=0,lazy_journal_init=0"], xfs: [] };

export type FileSystem = keyof typeof MAKE_OPTIONS;

function run(command: string, ...args: string[]): Promise<string> {
  return runClient(command, args, { timeoutMs: 120_000 });
}

/** Mounts a new volume at `path`, which it creates, with its parts beside it. */
export async function attachVolume(path: string, fileSystem: FileSystem): Promise<AsyncDisposable> {
  await using undo = new AsyncDisposableStack();
  const [image, file] = [`${path}.image`, `${path}.device`];
  await Deno.mkdir(path, { recursive: true });
  for (const one of [image, file]) await Deno.writeTextFile(one, "");
  await Deno.truncate(image, SIZE_BYTES);
  await run(`mkfs.${fileSystem}`, "-q", ...MAKE_OPTIONS[fileSystem], image);
  const server = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", fileURLToPath(new URL("slow_device.ts", import.meta.url)), image, file],
    stdout: "piped",
  }).spawn();
  if ((await server.stdout.getReader().read()).done) throw new Error(`failed to mount ${file} with FUSE`);
  undo.defer(async () => void await Promise.all([run("umount", "--lazy", file), server.status]));
  const device = (await run("losetup", "--find", "--show", "--direct-io=on", file)).trim();
  undo.defer(async () => void await run("losetup", "--detach", device));
  const set = (name: string, value: number) =>
    Deno.writeTextFile(`/sys/block/${device.slice(5)}/${name}`, `${value}`);
  await set("bdi/strict_limit", 1);
  await set("bdi/max_bytes", DIRTY_BYTES);
  undo.defer(() => set("bdi/strict_limit", 0).then(() => set("bdi/max_ratio", 100)));
  await run("mount", device, path);
  undo.defer(async () => void await run("umount", path));
  // Kafka refuses a data directory that holds `lost+found`.
  await Deno.remove(`${path}/lost+found`).catch(() => {});
  return undo.move();
}
