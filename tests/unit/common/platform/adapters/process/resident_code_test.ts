import assert from "node:assert/strict";
import { codeMappings } from "../../../../../../src/common/platform/adapters/process/resident_code.ts";

Deno.test("only the memory mappings of the executable and its libraries are selected for locking in RAM", () => {
  const program = "/usr/bin/a program";
  const maps = [
    `00200000-01a39000 r--p 00000000 fe:00 530            ${program}`,
    `01a40000-0684a000 r-xp 01838000 fe:00 530            ${program}`,
    `06867000-0869f000 rw-p 0665e000 fe:00 530            ${program}`,
    "7e0000000000-7e0000010000 rw-s 00000000 fe:00 532    /data/state.sqlite-shm",
    "7f0000000000-7f0000010000 rwxp 00000000 00:00 0 ",
    "7f0000010000-7f0000020000 r-xp 00000000 fe:00 531    /usr/lib/libc.so.6",
  ].join("\n");
  assert.deepEqual(codeMappings(maps, program), [
    { start: 0x200000, length: 0x1839000, filePosition: 0, hasModules: false },
    { start: 0x1a40000, length: 0x4e0a000, filePosition: 0x1838000, hasModules: false },
    { start: 0x6867000, length: 0x1e38000, filePosition: 0x665e000, hasModules: true },
    { start: 0x7f0000010000, length: 0x10000, filePosition: 0, hasModules: false },
  ]);
});
