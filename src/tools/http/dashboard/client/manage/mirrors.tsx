/** @jsxImportSource preact */
/** The mirrors of the cluster, with the lag of each topic. */

import type { listMirrors, MirrorStatus } from "../../../../admin/mirrors/status.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { count, duration } from "../format.ts";
import { Empty, Loaded, Note, PageHead, topicLink } from "../parts/basics.tsx";
import { ListPanel } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { hrefOf } from "../state/route.ts";

function Mirror({ name, source, state, lag, progress, topics, problems }: MirrorStatus) {
  const remaining = progress.remainingMs ? `, about ${duration(progress.remainingMs)} remaining` : "";
  return (
    <>
      <ListPanel
        title={name}
        aside={`${state}, from ${source}, lag ${count(lag)}${remaining}`}
        label={`Topics of ${name}`}
        rows={topics}
        empty="No mirrored topics"
        keyOf={(topic) => topic.name}
        columns={[
          { head: "Topic", cell: (topic) => topicLink(topic.name) },
          { head: "State", cell: "state" },
          { head: "Partitions", number: "partitionCount" },
          { head: "Lag", number: "lag" },
          { head: "Time behind", number: "lagMs", format: duration },
        ]}
      />
      {problems.map((problem) => <Note key={problem}>{problem}</Note>)}
    </>
  );
}

export function Mirrors() {
  const listing = useResponse<OutputOf<typeof listMirrors>>("/mirrors");
  return (
    <>
      <PageHead
        title="Mirrors"
        crumb={{ label: "Topics", href: "#/topics" }}
        lead="Topics that are copied from other clusters with the same offsets. They are read-only until they are promoted."
      >
        <a class="button" href={hrefOf(["manual", "mirroring"])}>How to mirror</a>
      </PageHead>
      <div class="stack">
        <Loaded of={listing}>
          {({ mirrors }) =>
            mirrors.length === 0
              ? <Empty title="No mirrors" />
              : <>{mirrors.map((one) => <Mirror key={one.name} {...one} />)}</>}
        </Loaded>
      </div>
    </>
  );
}
