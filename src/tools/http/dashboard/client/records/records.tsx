/** @jsxImportSource preact */
/**
 * The records screen of a topic. It searches from the newest record, an offset or a time, or follows new records as
 * they arrive.
 */

import type { Signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";
import { count, plural } from "../format.ts";
import { Button, Empty, Note, Panel } from "../parts/basics.tsx";
import { Choice, TextField } from "../parts/fields.tsx";
import { DialogButton } from "../parts/dialog.tsx";
import { OpenTransactions } from "../screens/open_transactions.tsx";
import { bootstrap } from "../screens/first_record.tsx";
import { hrefOf, noteInAddress, route, useAddress, visits } from "../state/route.ts";
import type { TopicView } from "../state/view.ts";
import { CountDialog, ExportDialog, SendAllDialog } from "./bulk.tsx";
import { ALL, FOLLOW, MAX_DRAWN, MISSED, type RecordSearch } from "./record_search.ts";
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

const types = [["", "automatic"], "long", "int", "short", "double", "uuid", "hex", "string"] as const;
const isolations = [["", "committed"], ["read_uncommitted", "all"]] as const;

function SearchForm(
  { search, topic, columns }: { search: RecordSearch; topic: TopicView; columns: Signal<string> },
) {
  const { form, form: { from } } = search;
  return (
    <form
      class="row end"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        noteInAddress(search.inAddress);
        search.start();
      }}
    >
      <Choice
        label="Partition"
        value={form.partition}
        options={[ALL, ...topic.partitions.keys()]}
        class="narrow"
      />
      <Choice label="Start at" value={from} options={beginnings} class="narrow" />
      {from.value === "offset" && (
        <TextField label="Offset" type="number" min={0} value={form.offset} class="narrow" />
      )}
      {from.value === "time" && (
        <TextField label="Time (UTC)" value={form.time} placeholder="-10m or 2026-01-31T12:00" />
      )}
      {from.value === "time" && <TextField label="Until (UTC)" value={form.until} placeholder="now" />}
      <TextField label="Key contains" type="search" value={form.key} class="grow" />
      <TextField label="Value contains" type="search" value={form.value} class="grow" />
      <Choice label="Read keys as" value={form.keyAs} options={types} class="narrow" />
      <Choice label="Read values as" value={form.valueAs} options={types} class="narrow" />
      <Choice label="Transactions" value={form.isolation} options={isolations} class="narrow" />
      <TextField
        label="Filter"
        type="search"
        value={form.filter}
        class="widest mono"
        placeholder='value.total > 100 && key.startsWith("eu-")'
      />
      <TextField label="Columns" value={columns} class="grow mono" placeholder="value.total, headers.trace" />
      <button type="submit" class="button main-action">{from.value === FOLLOW ? "Follow" : "Search"}</button>
      {search.isPaused.value
        ? <Button onClick={search.resume}>Resume</Button>
        : search.isFollowing && <Button onClick={search.pause}>Pause</Button>}
      {search.isBusy.value && !search.isFollowing && <Button onClick={() => search.stop()}>Stop</Button>}
    </form>
  );
}

function statusOf(
  { found, progress: { value: progress }, followed, isPaused, isBusy, offline }: RecordSearch,
): string {
  if (followed.value !== null) {
    const { arrived, skipped } = followed.value;
    const shown = `${isPaused.value ? "Paused: " : ""}${plural(found.value.length, "record")} shown`;
    return `${shown}, ${count(arrived)} arrived${skipped > 0 ? `, ${count(skipped)} skipped` : ""}`;
  }
  if (progress === null) return isBusy.value ? "Searching" : "";
  const matches = plural(found.value.length, "match", "matches");
  if (progress.isDone && progress.unreadable !== undefined) {
    return `${matches}; ${count(progress.unreadable.count)} of ${
      plural(progress.scanned, "record")
    } could not be read`;
  }
  const scope = offline.value.length > 0 ? " of the available partitions" : "";
  if (progress.isDone) return `${matches}; read all ${plural(progress.scanned, "record")}${scope}`;
  return `${isBusy.value ? "Searching: " : ""}${matches} so far; read ${count(progress.covered)} of ${
    count(progress.total)
  }`;
}

function Nothing(
  { search: { isBusy, followed, progress, problem, topic, conditions, offline } }: { search: RecordSearch },
) {
  if (offline.value.length > 0) return <Empty title="No match in the available partitions" />;
  if (isBusy.value) {
    return <Empty title={followed.value === null ? "Searching" : "Waiting for the next record"} />;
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
  if ("since" in conditions || (conditions["from"] ?? "earliest") !== "earliest") {
    return <Empty title="No records at or after this position" />;
  }
  return (
    <Empty title="No records here">
      <pre>{`echo '{"hello":"world"}' | sluice produce ${topic}${bootstrap().option}`}</pre>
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
      <Button disabled={first === 0} onClick={() => search.drawFrom(first - MAX_DRAWN)}>
        Previous matches
      </Button>
      <Button disabled={first + MAX_DRAWN >= total} onClick={() => search.drawFrom(first + MAX_DRAWN)}>
        Next matches
      </Button>
    </div>
  );
}

/** The most partitions that the note about gaps names. */
const MAX_GAPS = 3;

function Gaps({ texts }: { texts: readonly string[] }) {
  if (texts.length === 0) return null;
  const more = texts.length > MAX_GAPS ? `${plural(texts.length, "partition")} have gaps. ` : "";
  return (
    <Note tone="warn">
      {`${more}${
        texts.slice(0, MAX_GAPS).join(" ")
      } Records may be missing here, or may be gone from the topic.`}
    </Note>
  );
}

function Offline({ partitions }: { partitions: readonly number[] }) {
  if (partitions.length === 0) return null;
  const names = partitions.toSorted((a, b) => a - b).join(", ");
  return (
    <Note tone="warn">
      {partitions.length === 1
        ? `Partition ${names} was offline, so its`
        : `Partitions ${names} were offline, so their`}{" "}
      records are incomplete here until you search or follow again. To count, export or send matches, choose
      an available partition.
    </Note>
  );
}

/** Says so if a search that begins at one record, as its link does, has found a later record first. */
function MissingRecord({ search: { conditions, found } }: { search: RecordSearch }) {
  const { partition, from, key, value, filter } = conditions;
  const isLater = found.value.length > 0 && found.value.every(({ offset }) => offset > Number(from));
  if (partition === undefined || (key ?? value ?? filter) !== undefined || !isLater) return null;
  return (
    <Note tone="warn">
      Partition {partition} has no record to show at offset{" "}
      {from}. It may have been deleted, or belong to a transaction that is not committed. These are the next
      records.
    </Note>
  );
}

/** The actions on all matches of a search, also on those that it has not found yet. */
function BulkActions({ search, columns }: { search: RecordSearch; columns: string }) {
  return (
    <div class="actions">
      {!search.progress.value?.isDone && (
        <DialogButton label="Count all matches" hasPreview>
          <CountDialog search={search} />
        </DialogButton>
      )}
      <DialogButton label="Export all matches" hasPreview>
        <ExportDialog search={search} columns={columnsIn(columns)} />
      </DialogButton>
      <DialogButton label="Send all matches again">
        <SendAllDialog search={search} />
      </DialogButton>
    </div>
  );
}

export function Records({ topic, search }: { topic: TopicView; search: RecordSearch }) {
  useLayoutEffect(() => search.open(route.peek().query), [search, visits.value]);
  const columns = useAddress("columns");
  const { found: { value: found }, progress: { value: progress }, firstDrawn: { value: first } } = search;
  const drawn = found.slice(first, first + MAX_DRAWN);
  const { since, until } = search.conditions;
  return (
    <div class="stack">
      <SearchForm search={search} topic={topic} columns={columns} />
      {progress !== null && (since ?? until) !== undefined && (
        <p class="quiet">From {since ?? "the start"} until {until ?? "the end"}.</p>
      )}
      {search.problem.value !== null && (
        <Note tone={search.isBusy.value ? "warn" : "bad"}>{search.problem.value}</Note>
      )}
      {columnsIn(columns.value).problems.map((text) => <Note key={text} tone="bad">{text}</Note>)}
      {search.unreadable.value && <Note tone="warn">{unreadableText(search.unreadable.value)}</Note>}
      {progress?.hasMissed && <Note tone="warn">{MISSED}</Note>}
      <OpenTransactions topic={topic.name} />
      <Offline partitions={search.offline.value} />
      <Gaps texts={[...search.gaps.value.values()]} />
      <MissingRecord search={search} />
      {search.isUnordered.value && (
        <Note>The timestamps of a partition are out of order, so unread records may belong among these.</Note>
      )}
      {progress !== null && found.length > 0 && search.offline.value.length === 0 && (
        <BulkActions search={search} columns={columns.value} />
      )}
      <Panel
        title="Records"
        flush
        aside={<span role={search.followed.value === null ? "status" : undefined}>{statusOf(search)}</span>}
      >
        <Pager search={search} />
        {found.length > 0
          ? <RecordTable records={drawn} columns={columns.value} search={search} />
          : <Nothing search={search} />}
        {progress?.isDone === false && !search.isBusy.value && (
          <div class="more">
            <Button onClick={() => search.continue()}>Continue the search</Button>
          </div>
        )}
      </Panel>
    </div>
  );
}
