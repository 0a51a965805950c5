/** The files of a release, as somebody who downloads them uses them. */

import assert from "node:assert/strict";
import { VERSION } from "../../src/common/core/version.ts";
import { NATIVE, RELEASE, run, shell } from "./tools.ts";

export async function installs(folder: string): Promise<void> {
  await shell('cd "$1"; sha256sum --check --quiet SHA256SUMS', RELEASE);
  await run("sh", `${RELEASE}/install.sh`, "", folder);
  await run("cmp", `${folder}/sluice`, NATIVE);
  for (const [architecture, processor] of [["amd64", "x64"], ["arm64", "arm64"]]) {
    const file = `${RELEASE}/sluice_${VERSION}_${architecture}.deb`;
    assert.equal(await run("dpkg-deb", "--field", file, "Architecture"), architecture);
    await shell(
      'dpkg-deb --fsys-tarfile "$1" | tar -xO ./usr/bin/sluice | cmp - "$2"',
      file,
      `${RELEASE}/sluice-linux-${processor}`,
    );
  }
}
