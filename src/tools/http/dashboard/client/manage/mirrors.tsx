/** @jsxImportSource preact */
/** The mirrors of the cluster, with the lag of each topic. */

import type { listMirrors, MirrorStatus } from "../../../../admin/mirrors/status.ts";
import type { OutputOf } from "../../../../admin/operation.ts";
import { count, duration, UNKNOWN } from "../format.ts";
import { Empty, Loaded, Note, PageHead, Panel } from "../parts/basics.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { hrefOf } from "../state/route.ts";

const REFRESH_MS = 5_000;

const lagText = (lag: number | null) => lag === null ? UNKNOWN : count(lag);

function Mirror({ name, source, state, lag, progress, topics, problems }: MirrorStatus) {
  const remaining = progress.remainingMs ? `, about ${duration(progress.remainingMs)} remaining` : "";
  return (
    <>
      <Panel title={name} aside={`${state}, from ${source}, lag ${lagText(lag)}${remaining}`} flush>
        {topics.length === 0 ? <Empty title="No mirrored topics" /> : (
          <ColumnTable
            label={`Topics of ${name}`}
            rows={topics}
            keyOf={(topic) => topic.name}
            columns={[
              { head: "Topic", cell: (topic) => <a href={hrefOf(["topics", topic.name])}>{topic.name}</a> },
              { head: "State", cell: (topic) => topic.state },
              { head: "Partitions", class: "number", cell: (topic) => count(topic.partitionCount) },
              { head: "Lag", class: "number", cell: (topic) => lagText(topic.lag) },
              {
                head: "Time behind",
                class: "number",
                cell: ({ lagMs }) => lagMs === null ? UNKNOWN : duration(lagMs),
              },
            ]}
          />
        )}
      </Panel>
      {problems.map((problem) => <Note key={problem}>{problem}</Note>)}
    </>
  );
}

export function Mirrors() {
  const listing = useResponse<OutputOf<typeof listMirrors>>("/mirrors", { everyMs: REFRESH_MS });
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
