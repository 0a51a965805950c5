import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { nodeId } from "../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { lockDirectories, nodeDirectories, openMetas } from "../../../../src/engine/data_dir/directories.ts";
import { writeNotes } from "../../../../src/engine/data_dir/node_notes.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { FsDisk } from "../../../../src/common/platform/adapters/disk/fs_disk.ts";
import { DiskError, type DiskErrorCode } from "../../../../src/common/platform/disk.ts";
import { temporaryDirectory } from "../../../harness/broker.ts";

const platform = denoPlatform();
const logger = silentLogger;

Deno.test("metadata.log.dir is recognized as an entry of log.dirs when the paths differ only by a trailing slash", () => {
  const directory = temporaryDirectory();
  const config = BrokerConfig.of({ "log.dirs": `${directory}/`, "metadata.log.dir": directory });
  const found = nodeDirectories(config, { ...platform, logger });
  for (const lock of lockDirectories(found, platform)) lock.release();
  assert.equal(found.metadata, `${directory}/`);
});

Deno.test("a node starts without a log directory that has become read-only, as Kafka does", async () => {
  const [first, second] = [temporaryDirectory(), temporaryDirectory()];
  const id = "AAAAAAAAAAAAAAAAAAAAAQ" as never;
  await writeNotes(platform.disk, first, {
    controllerPort: 0,
    controllers: [],
    logDirs: new Map([[second, id]]),
  });
  Deno.writeTextFileSync(`${second}/meta.properties`, "version=1\n");
  const config = BrokerConfig.of({ "log.dirs": `${first},${second}` });
  const missingWith = (code: DiskErrorCode) => {
    const disk = new FsDisk((path) => {
      if (path === first) return platform.disk.lockDirectory(path);
      throw new DiskError(code, path, `lock ${path}: ${code}`);
    });
    return nodeDirectories(config, { disk, logger }).missing;
  };
  assert.deepEqual(missingWith("denied"), new Map([[second, id]]));
  assert.deepEqual(missingWith("locked"), new Map());
});

Deno.test("two log directories with the same directory.id are refused", async () => {
  const [first, second, copy] = [temporaryDirectory(), temporaryDirectory(), temporaryDirectory()];
  const open = (...logs: string[]) =>
    openMetas({ logs, metadata: first, missing: new Map() }, platform, {
      nodeId: nodeId(1),
      clusterId: undefined,
    });
  await open(first, second);
  Deno.copyFileSync(`${second}/meta.properties`, `${copy}/meta.properties`);
  await assert.rejects(
    open(first, second, copy),
    new RegExp(RegExp.escape(`${second} and ${copy} have the same directory.id`)),
  );
  await open(first, copy);
});
