/**
 * Silences of all kinds: their list, their badges, and the buttons that add and end them.
 * @module
 */
import { parseNodePatterns } from "../../../../model/node_patterns.ts";
import type { SilenceRecord, SilenceScope } from "../../../../model/views/silence_model.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useShell } from "../data/shell.ts";
import { useStatus } from "../data/status.tsx";
import { type MemberFailure, needsAttention } from "../model/problems.ts";
import { describeRemoval, KINDS, nameFormFields } from "../model/silences.ts";
import { groupsOf, scopeText } from "../model/words.ts";
import { Action, CommandDialog, Dialog, Guarded, needsSignature, send } from "./actions.tsx";
import { Card, Some } from "./layout.tsx";
import { Badge } from "./marks.tsx";
import { Remaining } from "./time.tsx";
import { formatCommand } from "../model/commands.ts";

/** A request lists at most this many members. With more, it applies to all members. */
export const REQUEST_MEMBERS_MAX = 20;

/** The form of each kind but `ack`. */
const FORMS = {
  silence: {
    button: "Silence",
    title: "Add a silence",
    submit: "Add silence",
    text:
      "A silence suppresses alerts and blocks repairs. The checks keep running, and their results stay visible.",
    duration: "2h",
    done: "The silence is set.",
  },
  accept: {
    button: "Accept",
    title: "Accept a known failure",
    submit: "Accept",
    text: "An accepted failure does not alert, is not repaired, and does not count as failing.",
    duration: "90d",
    done: "The failure is accepted.",
  },
  maintenance: {
    button: "Maintenance",
    title: "Start maintenance",
    submit: "Start maintenance",
    text:
      "Alerts are suppressed, repairs are blocked, and the health endpoints return 503 to load balancers.",
    duration: "1h",
    done: "The maintenance has started.",
  },
} as const;

/** A card with silences; nothing if there is none. */
export function Silences(
  { silences, title = "Silences" }: { silences: readonly SilenceRecord[]; title?: string },
): VNode | null {
  if (silences.length === 0) return null;
  const rank = ({ kind, active }: SilenceRecord) =>
    active ? Object.keys(KINDS).indexOf(kind) : Object.keys(KINDS).length;
  return (
    <Card title={title}>
      <div class="rows">
        <Some of={silences.toSorted((a, b) => rank(a) - rank(b))} first={5}>
          {(silence) => <Row key={silence.id} silence={silence} />}
        </Some>
      </div>
    </Card>
  );
}

function Row({ silence }: { silence: SilenceRecord }): VNode {
  const { id, kind, effects, active, author, comment, cron, starts_at, ends_at } = silence;
  const { state } = KINDS[kind];
  const { nodes: members, silences } = useStatus({}).data ?? {};
  return (
    <div class="item">
      <div class="lines">
        <b>{scopeText(silence)}</b>
        {comment && <p>{comment}</p>}
        <p class="muted sentence">
          {!active
            ? "planned"
            : kind === "silence"
            ? effects.map((each) => `${each} ${each === "repairs" ? "blocked" : "suppressed"}`)
              .join(" and ")
            : kind === "maintenance"
            ? "started"
            : state} by {author}
          {cron && `, at ${cron}`}
          {!active && !cron && starts_at && (
            <>
              , starts <Remaining at={starts_at} />
            </>
          )}
          {kind === "ack" ? ", until it is resolved, at the latest " : ", ends "}
          <Remaining at={ends_at} />
        </p>
      </div>
      <Action
        right="silence"
        {...describeRemoval(silence, members, silences)}
        method="DELETE"
        path={`silences/${encodeURIComponent(id)}`}
      />
    </div>
  );
}

/** Says which of the failures are acknowledged, silenced or in maintenance. */
export function SilenceBadges({ failures }: { failures: readonly MemberFailure[] }): VNode {
  const kinds = failures.flatMap(({ silence }) => silence?.kind ?? []);
  return (
    <>
      {groupsOf(kinds, (kind) => [kind]).map(({ 0: kind, length }) => (
        <Badge
          key={kind}
          tone="paused"
          label={KINDS[kind].state + (length < failures.length ? ` on ${length}` : "")}
        />
      ))}
    </>
  );
}

/** Acknowledges the failures of one check; nothing if none is open. */
export function Acknowledge({ failures }: { failures: readonly MemberFailure[] }): VNode | null {
  const open = failures.filter(needsAttention);
  if (open[0] === undefined) return null;
  const { schedule, check } = open[0].result;
  const nodes = open.length <= REQUEST_MEMBERS_MAX ? open.map(({ node }) => node) : undefined;
  return (
    <Action
      right="silence"
      label="Acknowledge"
      path="silences"
      body={{ kind: "ack", schedule, check, nodes }}
      question={nodes ? undefined : `Reminders stop on all members where ${check} fails now.`}
      done="Acknowledged: reminders stop until it is resolved, and repairs continue."
    />
  );
}

/** Acknowledges that members are absent; nothing for none, or for too many to name. */
export function AcknowledgeAbsence({ nodes }: { nodes: readonly string[] }): VNode | null {
  if (nodes.length === 0 || nodes.length > REQUEST_MEMBERS_MAX) return null;
  return (
    <Action
      right="silence"
      label="Acknowledge"
      path="silences"
      body={{ kind: "ack", nodes }}
      done="Acknowledged: reminders stop until it is resolved."
    />
  );
}

/** Opens the form of a silence, filled in with a scope. */
export function Silence(
  { scope, kind = "silence" }: { scope: SilenceScope; kind?: keyof typeof FORMS },
): VNode {
  const shell = useShell();
  const { button, title, submit, text, duration, done } = FORMS[kind];
  const read = (form: FormData) => {
    const fields = Array.from(form, ([name, value]) => [name, String(value).trim() || undefined]);
    const { nodes, ...rest } = Object.fromEntries(fields);
    if (!nodes && !rest.schedule && !rest.check) {
      const missing = kind === "maintenance" ? "the members" : "a schedule, a check or members";
      throw new Error(`enter ${missing}; * in Members covers all`);
    }
    return { kind, nodes: nodes && parseNodePatterns(nodes), ...rest };
  };
  const add = (form: FormData) =>
    send(shell, "silences", { method: "POST", body: read(form), done }).catch((error) => {
      throw new Error(nameFormFields(error.message));
    });
  const format = (form: FormData) => formatCommand("silences", read(form));
  const input = (label: string, name: string, value = "", hint = "all") => (
    <label>
      {label}
      <input
        name={name}
        defaultValue={value}
        placeholder={hint}
        autocomplete="off"
        autofocus={name === "comment"}
      />
    </label>
  );
  const inputs = (
    <>
      <p>{text}</p>
      <div class="inputs">
        {kind !== "maintenance" && input("Schedule", "schedule", scope.schedule)}
        {kind !== "maintenance" && input("Check", "check", scope.check)}
        {input(
          "Members",
          "nodes",
          scope.nodes?.join(", "),
          kind === "maintenance" ? "web-1, db-* or *" : "all",
        )}
        {input("Duration", "for", duration, "30m, 2h or 7d")}
        {kind === "silence" && (
          <label>
            Suppress
            <select name="hold">
              <option value="">alerts and repairs</option>
              <option value="alerts">only alerts</option>
              <option value="repairs">only repairs</option>
            </select>
          </label>
        )}
        {input("Comment", "comment", "", "the reason, shown to other users")}
      </div>
    </>
  );
  const open = () =>
    shell.showDialog(
      needsSignature(shell, "silence")
        ? <CommandDialog title={title} format={format}>{inputs}</CommandDialog>
        : <Dialog title={title} submit={submit} onSubmit={add}>{inputs}</Dialog>,
    );
  return <Guarded right="silence" label={button} onClick={open} />;
}
