/** @jsxImportSource preact */
/**
 * The panel with the unfinished jobs of a share group. A job is a record that the group processes as a queue item.
 * Depending on its state, the user can cancel it, skip its delay or redrive it.
 */

import { signal, useSignal } from "@preact/signals";
import type { listJobs } from "../../../../../admin/groups/jobs.ts";
import type { OutputOf } from "../../../../../admin/operation.ts";
import type { SearchResult } from "../../../../rest/records/browse.ts";
import { path } from "../../api.ts";
import { count, plural, timestamp } from "../../format.ts";
import { Button, Chip, Loaded, Note, Panel } from "../../parts/basics.tsx";
import { Check, Choice, TextField } from "../../parts/fields.tsx";
import { OperationButton } from "../../parts/operation.tsx";
import { List, useLimit } from "../../parts/table.tsx";
import { preview, recordHref } from "../../records/record_table.tsx";
import { storedRecord, textOf } from "../../records/stored_record.ts";
import { useResponse } from "../../state/response.ts";
import { useAddress } from "../../state/route.ts";

type JobList = OutputOf<typeof listJobs>;
type Job = JobList["jobs"][number];

const FIRST_JOBS = 1_000;
const MAX_JOBS = 100_000;
const STATES = ["all", "running", "retrying", "failed", "dead", "ready", "delayed", "blocked"];
const ACTIONS = [
  { label: "Run now", operation: "runJobNow", states: ["delayed", "retrying"] },
  {
    label: "Cancel job",
    operation: "cancelJob",
    states: ["ready", "delayed", "blocked", "retrying", "failed"],
  },
];

const nameOf = ({ topic, partition, offset }: Job) => `${topic}-${partition}@${offset}`;
const timeOf = ({ due, deadLetter }: Job) => deadLetter?.timestamp ?? (due === null ? null : Date.parse(due));

/** The names of the selected dead jobs of each group. They outlive the page, so that Back returns to them. */
const selections = signal<ReadonlyMap<string, readonly string[]>>(new Map());
const selectionOf = (groupId: string) => selections.value.get(groupId) ?? [];
const select = (groupId: string, jobs: readonly string[]) =>
  selections.value = new Map(selections.value).set(groupId, jobs);

/** Shows that a queue has dead jobs, which its lag leaves out. */
export function DeadJobs({ groupId }: { groupId: string }) {
  const { jobs = [], hasMore } =
    useResponse<JobList>(`${path("consumer-groups", groupId, "jobs")}?state=dead`, {
      everyMs: 30_000,
    }).response ?? {};
  return jobs.length === 0
    ? null
    : <Chip tone="warn">{hasMore && "Over "}{plural(jobs.length, "dead job")}</Chip>;
}

/** The dialog begins with the selected jobs, or else with all dead jobs. */
export function RedriveButton(
  { label, groupId, disabled = false }: { label: string; groupId: string; disabled?: boolean },
) {
  return (
    <OperationButton
      label={label}
      title={`Redrive dead-letter records of ${groupId}`}
      action="Redrive"
      operation="redriveGroup"
      // The plan fills in `ends`.
      given={{ group: groupId, ends: undefined }}
      initial={{ job: selectionOf(groupId).join("\n") }}
      main={["job", "skipUnsendable"]}
      disabled={disabled}
      onDone={() => select(groupId, [])}
    />
  );
}

/** The value of a job, which costs a fetch and is therefore loaded on request, and again with each new `list`. */
function JobValue({ job, list }: { job: Job; list: readonly Job[] }) {
  const isWanted = useSignal(false);
  const { topic, partition, offset } = job.deadLetter ?? job;
  const address = `${path("topics", topic, "records")}?partition=${partition}&from=${offset}&limit=1`;
  const found = useResponse<SearchResult>(isWanted.value ? address : null, { everyMs: 60_000, after: list });
  if (!isWanted.value) {
    return (
      <Button
        isCompact
        aria-label={`Show the value of ${nameOf(job)}`}
        onClick={() => isWanted.value = true}
      >
        Show
      </Button>
    );
  }
  return (
    <Loaded of={found}>
      {({ records: [record] }) =>
        record?.offset === offset ? preview(textOf(storedRecord(record), "value")) : "The record is deleted."}
    </Loaded>
  );
}

export function GroupJobs({ groupId }: { groupId: string }) {
  const state = useAddress("state", "all");
  const find = useAddress("find");
  const { limit, button } = useLimit(FIRST_JOBS, MAX_JOBS);
  const query = new URLSearchParams({
    limit: String(limit),
    ...state.value !== "all" && { state: state.value },
  });
  const listing = useResponse<JobList>(`${path("consumer-groups", groupId, "jobs")}?${query}`);
  const rows =
    listing.response?.jobs.filter((job) =>
      [nameOf(job), job.state, job.key, job.reason].join("\n").toLowerCase().includes(
        find.value.trim().toLowerCase(),
      )
    ) ?? [];
  const dead = rows.flatMap(({ deadLetter }) => deadLetter?.jobName ?? []);
  const selected = new Set(selectionOf(groupId));
  const selectsAll = {
    get value() {
      return dead.every((name) => selected.has(name));
    },
    set value(isOn) {
      select(groupId, isOn ? dead : []);
    },
  };
  const actionsOf = (job: Job) => {
    const { topic, partition, offset } = job;
    const name = nameOf(job);
    if (job.deadLetter) {
      const { jobName } = job.deadLetter;
      return (
        <label class="check changes">
          <input
            type="checkbox"
            aria-label={`Select ${name}`}
            checked={selected.has(jobName)}
            onChange={() => select(groupId, [...selected.symmetricDifference(new Set([jobName]))])}
          />
          Select
        </label>
      );
    }
    return (
      <span class="row">
        {ACTIONS.filter(({ states }) => states.includes(job.state)).map(({ label, operation }) => (
          <OperationButton
            key={operation}
            label={label}
            title={`${label}: ${name}`}
            operation={operation}
            given={{ group: groupId, topic, partition, offset }}
            danger={operation === "cancelJob"}
            isInRow
          />
        ))}
      </span>
    );
  };
  const controls = (
    <div class="row end">
      <Choice label="State" value={state} class="narrow" options={STATES} />
      <TextField label="Find" type="search" value={find} />
      {dead.length > 0 && <Check label="Select all" value={selectsAll} />}
      {dead.length > 0 && (
        <RedriveButton label="Redrive selected" groupId={groupId} disabled={selected.size === 0} />
      )}
    </div>
  );
  return (
    <Panel title={listing.response?.hasMore ? `First ${count(limit)} jobs` : "Jobs"} aside={controls} flush>
      <Loaded of={listing}>
        {({ jobs, warnings, hasMore }) => (
          <>
            {warnings.map((text) => <Note key={text}>{text}</Note>)}
            <List
              label="Jobs"
              rows={rows}
              isMain
              isFiltered
              keyOf={(job) => `${nameOf(job)} ${job.deadLetter?.partition} ${job.deadLetter?.offset}`}
              empty={jobs.length > 0
                ? "No job matches"
                : `No ${state.value === "all" ? "unfinished" : state.value} jobs`}
              columns={[
                { head: "Job", cell: (job) => <a href={recordHref(job.deadLetter ?? job)}>{nameOf(job)}</a> },
                {
                  head: "State",
                  cell: "state",
                },
                {
                  head: "Key",
                  cell: "key",
                },
                { head: "Value", class: "wrap", cell: (job) => <JobValue job={job} list={jobs} /> },
                {
                  head: "Deliveries",
                  number: "deliveries",
                },
                {
                  head: "Due or failed",
                  value: timeOf,
                  cell: (job) => timeOf(job) === null ? "" : timestamp(timeOf(job)).replace(/\.\d+/, ""),
                },
                { head: "Reason", cell: "reason" },
                { head: "Actions", isHeadHidden: true, cell: actionsOf },
              ]}
            />
            {hasMore && button}
          </>
        )}
      </Loaded>
    </Panel>
  );
}
