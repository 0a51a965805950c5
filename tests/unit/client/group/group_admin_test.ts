/** What an administrator of groups is told. */

import assert from "node:assert/strict";
import { Cluster } from "../../../../src/client/cluster.ts";
import { GroupAdmin, listGroups } from "../../../../src/client/group/group_admin.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { listGroups as listGroupsApi } from "../../../../src/common/protocol/messages/16_list_groups.ts";
import { deleteGroups } from "../../../../src/common/protocol/messages/42_delete_groups.ts";
import { FakeGroups } from "./fake_groups.ts";

Deno.test("group admin: a failed group deletion returns the broker's error code and error message (KIP-1331)", async () => {
  const groups = new FakeGroups();
  const refusal = { errorCode: ErrorCode.GROUP_DELETION_FAILED, errorMessage: "it has positions elsewhere" };
  groups.cluster.handle(deleteGroups, () => ({ results: [{ groupId: "g", ...refusal }] }));
  const cluster = groups.cluster.client();
  try {
    assert.deepEqual(await new GroupAdmin(cluster, "g").delete(), { name: "g", ...refusal });
  } finally {
    cluster.close();
    groups.close();
  }
});

Deno.test("group admin: deleting and listing groups report COORDINATOR_LOAD_IN_PROGRESS and retry until they succeed", async () => {
  const groups = new FakeGroups();
  const problems: string[] = [];
  const codeUntil = (count: number) =>
    problems.length < count ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NONE;
  groups.cluster.handle(deleteGroups, () => ({ results: [{ groupId: "g", errorCode: codeUntil(1) }] }));
  groups.cluster.handle(listGroupsApi, () => ({ errorCode: codeUntil(2), groups: [] }));
  const cluster = new Cluster({
    ...groups.cluster.client().options,
    onLoading: ({ message }) => problems.push(message),
  });
  try {
    assert.equal((await new GroupAdmin(cluster, "g").delete()).errorCode, ErrorCode.NONE);
    assert.deepEqual(await listGroups(cluster), []);
    assert.match(problems[0]!, /group "g": the coordinator is still loading/);
    assert.match(problems[1]!, /cannot list the groups .* the coordinator is still loading/);
  } finally {
    cluster.close();
    groups.close();
  }
});
