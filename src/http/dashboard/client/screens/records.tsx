/** @jsxImportSource preact */
/** Records of a topic: the newest, those from an offset or a time on, those that come, and those that contain something. */

import { useEffect, useMemo } from "preact/hooks";
import { count, plural } from "../format.ts";
import { Empty, Note, Panel } from "../parts/basics.tsx";
import { Choice, TextField } from "../parts/fields.tsx";
import { ALL, FOLLOW, RecordSearch } from "../records/record_search.ts";
import { noteInAddress, route } from "../state/route.ts";
import type { TopicView } from "../state/view.ts";
import { RecordTable } from "./record_table.tsx";

const beginnings = [
  ["newest", "the newest"],
  ["earliest", "the oldest"],
  ["offset", "an offset"],
  ["time", "a time"],
  [FOLLOW, "what comes now"],
] as const;

const types = [
  ["", "written"] as const,
  ...["long", "int", "short", "double", "uuid", "hex", "string"].map((type) => [type, type] as const),
];

function SearchForm({ search, topic }: { search: RecordSearch; topic: TopicView }) {
  const partitions = [
    [ALL, "all"] as const,
    ...topic.partitions.map(({ index }) => [String(index), String(index)] as const),
  ];
  const { from } = search;
  return (
    <form
      class="row end"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        noteInAddress(search.inAddress);
        void search.start(topic.partitions.length);
      }}
    >
      <Choice label="Partition" value={search.partition} options={partitions} class="narrow" />
      <Choice label="Start at" value={from} options={beginnings} class="narrow" />
      {from.value === "offset" && (
        <TextField label="Offset" type="number" min={0} value={search.offset} class="narrow" />
      )}
      {from.value === "time" && <TextField label="Time" type="datetime-local" value={search.time} />}
      <TextField label="Key contains" type="search" value={search.key} class="grow" />
      <TextField label="Value contains" type="search" value={search.value} class="grow" />
      <Choice label="Read keys as" value={search.keyAs} options={types} class="narrow" />
      <Choice label="Read values as" value={search.valueAs} options={types} class="narrow" />
      <button type="submit" class="button main-action">{from.value === FOLLOW ? "Follow" : "Look"}</button>
      {search.isBusy.value && (
        <button type="button" class="button" onClick={() => search.stop()}>
          Stop
        </button>
      )}
    </form>
  );
}

function wordsFor({ found, scanned, isDone, isFollowing, isBusy }: RecordSearch): string {
  const shown = plural(found.length, "record");
  if (isFollowing) return `${shown} of ${count(scanned)} that came${isBusy.value ? " so far" : ""}`;
  const words = `${shown} of ${count(scanned)} looked at${isDone ? ", which is all" : ""}`;
  return isBusy.value ? `Looking: ${words}` : words;
}

function Nothing({ search, topic }: { search: RecordSearch; topic: TopicView }) {
  if (search.isBusy.value) {
    return <Empty title={search.isFollowing ? "Waiting for the next record" : "Looking"} />;
  }
  if (search.scanned > 0) {
    return (
      <Empty title="Nothing matches">
        <p class="quiet">
          {search.isDone
            ? "No record here has this in its key or value; upper and lower case do not matter."
            : "Continue the search, or start elsewhere."}
        </p>
      </Empty>
    );
  }
  return (
    <Empty title="No records here">
      <pre>{`echo '{"hello":"world"}' | sluice produce ${topic.name}`}</pre>
    </Empty>
  );
}

export function Records({ topic }: { topic: TopicView }) {
  const search = useMemo(() => new RecordSearch(topic.name, route.peek().query), []);
  useEffect(() => {
    void search.start(topic.partitions.length);
    return () => search.stop();
  }, []);
  search.changes.value;
  return (
    <div class="stack">
      <SearchForm search={search} topic={topic} />
      {search.problem.value !== null && <Note tone="bad">{search.problem.value}</Note>}
      <Panel
        title="Records"
        flush
        aside={<span role={search.isFollowing ? undefined : "status"}>{wordsFor(search)}</span>}
      >
        {search.found.length > 0
          ? <RecordTable records={search.found} />
          : <Nothing search={search} topic={topic} />}
        {!search.isBusy.value && !search.isDone && !search.isFollowing && (
          <div class="more">
            <button type="button" class="button" onClick={() => void search.resume()}>
              Continue the search
            </button>
          </div>
        )}
      </Panel>
    </div>
  );
}
