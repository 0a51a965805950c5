/** @jsxImportSource preact */
/**
 * The records screen of a topic. It searches from the newest record, an offset or a time, or follows new records as
 * they arrive.
 */

import { type Signal, useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { count, plural, zone } from "../format.ts";
import { Empty, Note, Panel } from "../parts/basics.tsx";
import { Choice, TextField, TimeField } from "../parts/fields.tsx";
import { hrefOf, noteInAddress, route, useAddress } from "../state/route.ts";
import type { TopicView } from "../state/view.ts";
import { ExportDialog, SendAllDialog } from "./bulk.tsx";
import { ALL, FOLLOW, MAX_DRAWN, MISSED, RecordSearch } from "./record_search.ts";
import { RecordTable } from "./record_table.tsx";
import { columnsIn } from "./columns.ts";
import { unreadableText } from "../../../../admin/records/unreadable.ts";

const beginnings = [
  ["newest", "the newest"],
  ["earliest", "the oldest"],
  ["offset", "an offset"],
  ["time", "a time"],
  [FOLLOW, "new records"],
] as const;

const types = [
  ["", "written"] as const,
  ...["long", "int", "short", "double", "uuid", "hex", "string"].map((type) => [type, type] as const),
];

const isolations = [["", "committed"], ["read_uncommitted", "all"]] as const;

function SearchForm(
  { search, topic, columns }: { search: RecordSearch; topic: TopicView; columns: Signal<string> },
) {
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
      {from.value === "time" && <TimeField label="Time" value={search.time} />}
      {from.value === "time" && <TimeField label="Until" value={search.until} />}
      <TextField label="Key contains" type="search" value={search.key} class="grow" />
      <TextField label="Value contains" type="search" value={search.value} class="grow" />
      <Choice label="Read keys as" value={search.keyAs} options={types} class="narrow" />
      <Choice label="Read values as" value={search.valueAs} options={types} class="narrow" />
      <Choice label="Transactions" value={search.isolation} options={isolations} class="narrow" />
      <TextField
        label="Filter"
        type="search"
        value={search.filter}
        class="widest mono"
        hint={/timestamp|Date/.test(search.filter.value)
          ? `A time without a zone is UTC; this page shows UTC${zone()}.`
          : undefined}
        placeholder='value.total > 100 && key.startsWith("eu-")'
      />
      <TextField label="Columns" value={columns} class="grow mono" placeholder="value.total, headers.trace" />
      <button type="submit" class="button main-action">{from.value === FOLLOW ? "Follow" : "Search"}</button>
      {search.held.value !== null
        ? <button type="button" class="button" onClick={search.showHeld}>Resume</button>
        : search.isBusy.value && search.arrived.value !== null && (
          <button type="button" class="button" onClick={search.pause}>Pause</button>
        )}
      {search.isBusy.value && (
        <button type="button" class="button" onClick={() => search.stop()}>
          Stop
        </button>
      )}
    </form>
  );
}

function statusOf({ found, progress: { value: progress }, arrived, held, isBusy }: RecordSearch): string {
  if (arrived.value !== null) {
    return `${held.value === null ? "" : "Paused: "}${plural(found.value.length, "record")} shown, ${
      count(arrived.value)
    } arrived`;
  }
  if (progress === null) return isBusy.value ? "Searching" : "";
  const matches = plural(found.value.length, "match", "matches");
  if (progress.isDone && progress.unreadable !== undefined) {
    return `${matches}; ${count(progress.unreadable.count)} of ${
      plural(progress.scanned, "record")
    } could not be read`;
  }
  if (progress.isDone) return `${matches}; read all ${plural(progress.scanned, "record")}`;
  return `${isBusy.value ? "Searching: " : ""}${matches}; read ${count(progress.covered)} of ${
    count(progress.total)
  }`;
}

function Nothing({ search: { isBusy, arrived, progress, problem, topic } }: { search: RecordSearch }) {
  if (isBusy.value) {
    return <Empty title={arrived.value === null ? "Searching" : "Waiting for the next record"} />;
  }
  if (problem.value !== null || progress.value?.isDone !== true) return <Empty title="No match so far" />;
  if (progress.value.unreadable !== undefined) return <Empty title="No match among the readable records" />;
  if (progress.value.scanned > 0) {
    return (
      <Empty title="Nothing matches">
        <p class="quiet">
          See <a href={hrefOf(["manual", "searching"])}>how to write filters</a>.
        </p>
      </Empty>
    );
  }
  return (
    <Empty title="No records here">
      <pre>{`echo '{"hello":"world"}' | sluice produce ${topic}`}</pre>
    </Empty>
  );
}

/** Shows buttons for the previous and next page when a search has more matches than the table displays. */
function Pager({ search }: { search: RecordSearch }) {
  const first = search.firstDrawn.value;
  const total = search.found.value.length;
  if (total <= MAX_DRAWN) return null;
  return (
    <div class="more actions">
      <span class="quiet" role="status">
        Matches {count(first + 1)} to {count(first + MAX_DRAWN)} are shown.
      </span>
      <button
        type="button"
        class="button"
        disabled={first === 0}
        onClick={() => search.drawFrom(first - MAX_DRAWN)}
      >
        Previous matches
      </button>
      <button
        type="button"
        class="button"
        disabled={first + MAX_DRAWN >= total}
        onClick={() => search.drawFrom(first + MAX_DRAWN)}
      >
        Next matches
      </button>
    </div>
  );
}

/** The most partitions that the note about resets names. */
const MAX_RESETS = 3;

function Resets({ texts }: { texts: readonly string[] }) {
  if (texts.length === 0) return null;
  const more = texts.length > MAX_RESETS
    ? `The position was reset in ${plural(texts.length, "partition")}. `
    : "";
  return (
    <Note tone="warn">
      {`${more}${
        texts.slice(0, MAX_RESETS).join(" ")
      } Records may be missing here, or may be gone from the topic.`}
    </Note>
  );
}

export function Records({ topic }: { topic: TopicView }) {
  const search = useMemo(() => new RecordSearch(topic.name, route.peek().query), []);
  useEffect(() => {
    void search.start(topic.partitions.length);
    return () => search.stop();
  }, []);
  const columns = useAddress("columns");
  const dialog = useSignal<"export" | "send" | null>(null);
  const close = () => dialog.value = null;
  const { found: { value: found }, progress: { value: progress }, firstDrawn: { value: first } } = search;
  return (
    <div class="stack">
      <SearchForm search={search} topic={topic} columns={columns} />
      {search.problem.value !== null && <Note tone="bad">{search.problem.value}</Note>}
      {columnsIn(columns.value).problems.map((text) => <Note key={text} tone="bad">{text}</Note>)}
      {search.unreadable.value && <Note tone="warn">{unreadableText(search.unreadable.value)}</Note>}
      {progress?.hasMissed && <Note tone="warn">{MISSED}</Note>}
      <Resets texts={[...search.resets.value.values()]} />
      {dialog.value === "export" && (
        <ExportDialog search={search} columns={columnsIn(columns.value)} onClose={close} />
      )}
      {dialog.value === "send" && <SendAllDialog search={search} onClose={close} />}
      <Panel
        title="Records"
        flush
        aside={<span role={search.arrived.value === null ? "status" : undefined}>{statusOf(search)}</span>}
      >
        <Pager search={search} />
        {found.length > 0
          ? (
            <RecordTable
              records={found.slice(first, first + MAX_DRAWN)}
              columns={columns.value}
              onOpen={search.pause}
            />
          )
          : <Nothing search={search} />}
        {progress !== null && (
          <div class="more actions">
            {!search.isBusy.value && !progress.isDone && (
              <button
                type="button"
                class="button"
                onClick={() => void search.continue()}
              >
                Continue the search
              </button>
            )}
            {found.length > 0 && (
              <>
                <button type="button" class="button" onClick={() => dialog.value = "export"}>
                  Export all matches
                </button>
                <button type="button" class="button changes" onClick={() => dialog.value = "send"}>
                  Send all matches again
                </button>
              </>
            )}
          </div>
        )}
      </Panel>
    </div>
  );
}
