/** The Debian package under systemd, in a container. */

import assert from "node:assert/strict";
import { VERSION } from "../../src/common/core/version.ts";
import { eventually } from "../trial/session.ts";
import { RUN, withPodman } from "./podman.ts";
import { RELEASE } from "./tools.ts";

export function systemd(folder: string): Promise<void> {
  return withPodman(folder, async (podman) => {
    const options = [
      "--detach",
      "--name=debian",
      "--systemd=always",
      "--cap-add=SYS_ADMIN",
      "-v",
      `${RELEASE}:/release:ro`,
    ];
    await podman(...RUN, ...options, "debian", "/sbin/init");
    const inside = (line: string) => podman("exec", "debian", "sh", "-ec", line);
    await eventually(() => inside("systemctl is-active multi-user.target"));
    await inside(`dpkg --install /release/sluice_${VERSION}_amd64.deb; echo kept | sluice produce orders`);
    const state = () => inside("systemctl show --property=MainPID,ActiveState sluice");
    const before = await state();
    const reloadWith = (line: string) =>
      inside(`echo ${line} >>/etc/sluice/server.properties; systemctl reload sluice`);

    await reloadWith("num.partitions=5");
    await eventually(async () =>
      assert.match(await inside("sluice config get num.partitions --broker 1"), /\b5\b/)
    );
    await reloadWith("broker.cores=2");
    await eventually(async () => assert.match(await inside("sluice cluster status"), /^broker\t2\t.*alive/m));
    await reloadWith("num.partitions=7");
    await eventually(async () =>
      assert.match(await inside("sluice config get num.partitions --broker 2"), /\b7\b/)
    );
    assert.equal(await inside("sluice consume orders --from start --exit --timeout 30s"), "kept");
    assert.equal(await state(), before);
  });
}
