/** @jsxImportSource preact */
/**
 * The panel with the unfinished jobs of a share group. A job is a record that the group processes as a queue item.
 * Depending on its state, the user can cancel it or skip its delay.
 */

import { useSignal } from "@preact/signals";
import type { listJobs } from "../../../../../admin/groups/jobs.ts";
import type { OutputOf } from "../../../../../admin/operation.ts";
import { visible } from "../../../../../../common/core/text/visible.ts";
import { path } from "../../api.ts";
import { count, timestamp } from "../../format.ts";
import { Empty, Note, Panel } from "../../parts/basics.tsx";
import { ChangeDialog, DialogButton } from "../../parts/dialog.tsx";
import { Choice } from "../../parts/fields.tsx";
import { ColumnTable } from "../../parts/table.tsx";
import { useResponse } from "../../state/response.ts";

type JobList = OutputOf<typeof listJobs>;
type Job = JobList["jobs"][number];

const EVERY_MS = 10_000;
const STATES = ["all", "running", "retrying", "failed", "dead", "ready", "delayed", "blocked"];
const ACTIONS = {
  run: {
    label: "Run now",
    states: ["delayed", "retrying"],
    text: "The job is ready for the next free worker.",
  },
  cancel: {
    label: "Cancel job",
    states: ["ready", "delayed", "blocked", "retrying", "failed"],
    text: "The group never runs the job, and it gets no dead letter.",
  },
};

const nameOf = ({ topic, partition, offset }: Job) => `${topic}-${partition}@${offset}`;

function JobActions({ groupId, job, onDone }: { groupId: string; job: Job; onDone: () => void }) {
  const { topic, partition, offset, state } = job;
  const body = { topic, partition, offset };
  const possible = Object.entries(ACTIONS).filter(([, { states }]) => states.includes(state));
  return (
    <span class="row">
      {possible.map(([action, { label, text }]) => (
        <DialogButton key={action} label={label} name={`${label}: ${nameOf(job)}`}>
          {(close) => (
            <ChangeDialog
              title={`${label}: ${nameOf(job)}`}
              action={label}
              danger={action === "cancel"}
              change={{ method: "POST", address: path("consumer-groups", groupId, "jobs", action), body }}
              onDone={onDone}
              onClose={close}
            >
              <p>{text}</p>
            </ChangeDialog>
          )}
        </DialogButton>
      ))}
    </span>
  );
}

export function GroupJobs({ groupId }: { groupId: string }) {
  const state = useSignal("all");
  const address = path("consumer-groups", groupId, "jobs") +
    (state.value === "all" ? "" : `?state=${state.value}`);
  const { response, problem, askAgain } = useResponse<JobList>(address, { everyMs: EVERY_MS });
  const choice = (
    <Choice
      label="State"
      value={state}
      class="narrow"
      options={STATES.map((one) => [one, one] as const)}
    />
  );
  return (
    <Panel title={response?.hasMore ? `First ${response.jobs.length} jobs` : "Jobs"} aside={choice} flush>
      {(problem === null ? response?.warnings : [problem])?.map((text) => <Note key={text}>{text}</Note>)}
      {response?.jobs.length === 0 && (
        <Empty title={`No ${state.value === "all" ? "unfinished" : state.value} jobs`} />
      )}
      {response !== null && response.jobs.length > 0 && (
        <ColumnTable
          label="Jobs"
          rows={response.jobs}
          keyOf={(job) => `${nameOf(job)} ${job.state} ${job.state === "dead" && response.jobs.indexOf(job)}`}
          columns={[
            { head: "Job", cell: nameOf },
            {
              head: "State",
              cell: ({ state }) =>
                state,
            },
            {
              head: "Key",
              class: "wrap",
              cell: ({ key }) =>
                visible(key ?? ""),
            },
            {
              head: "Deliveries",
              class: "number",
              cell: ({ deliveries }) =>
                count(deliveries),
            },
            { head: "Due", cell: ({ due }) => due === null ? "" : timestamp(Date.parse(due)) },
            { head: "Reason", class: "wrap", cell: ({ reason }) => visible(reason ?? "") },
            { head: "Actions", cell: (job) => <JobActions groupId={groupId} job={job} onDone={askAgain} /> },
          ]}
        />
      )}
    </Panel>
  );
}
