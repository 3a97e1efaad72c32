/**
 * The parts that all views are made of: headings, cards, lists, and the states of a document.
 * @module
 */
import { withoutColors } from "../../../../model/reason_patterns.ts";
import type { BatchRecord } from "../../../../model/views/records/json_types.ts";
import {
  type ComponentChildren,
  Fragment,
  h,
  useState,
  type VNode,
} from "../../../../base/npm/preact.ts";
import { describeError } from "../data/request.ts";
import type { ApiResource } from "../data/resource.ts";
import { href } from "../data/route.ts";
import { useTitle } from "../data/tab.ts";
import { titleBatch } from "../model/batches.ts";
import { compareNaturally, numberText } from "../model/words.ts";
import { Mark } from "./marks.tsx";

/** The number of further items that a click on "more" shows. */
const MORE_STEP = 200;

interface Parent {
  readonly children?: ComponentChildren;
}

/** The title of a view, with a badge beside it and its controls as children. */
export function Heading(
  { title, kind, badge, children }: Parent & {
    title: string;
    kind?: ComponentChildren;
    badge?: ComponentChildren;
  },
): VNode {
  useTitle(title);
  return (
    <div class="heading">
      <div>
        {kind && <p class="kind">{kind}</p>}
        <div class="title">
          <h1>{title}</h1>
          {badge}
        </div>
      </div>
      <div class="controls">{children}</div>
    </div>
  );
}

/** A section with a heading, and something at the heading's right. */
export function Card(
  { title, aside, children }: Parent & { title: ComponentChildren; aside?: ComponentChildren },
): VNode {
  return (
    <section class="card">
      <div class="card-head">
        <h2>{title}</h2>
        {aside}
      </div>
      {children}
    </section>
  );
}

/** Stands in place of an empty list. */
export function Empty({ children }: Parent): VNode {
  return <p class="empty">{children}</p>;
}

/** A line that says why something is missing. */
export function Caution({ children }: Parent): VNode {
  return (
    <p class="caution">
      <Mark tone="warning" />
      <span>{children}</span>
    </p>
  );
}

/** Shows a document once it has loaded, or the error. Stale data is shown without colours. */
export function Loaded<T>(
  { resource: { data, error, stale }, children }: {
    resource: ApiResource<T>;
    children: (data: T) => ComponentChildren;
  },
): VNode {
  if (error !== undefined) {
    return (
      <div role="alert">
        <Caution>{describeError(error)}</Caution>
      </div>
    );
  }
  if (data === undefined) return <p class="empty loading">{stale ? "Unknown." : "Loading…"}</p>;
  return (
    <div class={stale ? "stack stale" : "stack"}>
      {stale && <p class="stale-note">Not current: this is the last known state.</p>}
      {children(data)}
    </div>
  );
}

/** The first items of a list, and a button that shows more. */
export function Some<T>(
  { of, first, children }: { of: readonly T[]; first: number; children: (item: T) => VNode },
): VNode {
  const [shown, setShown] = useState(first);
  return (
    <>
      {of.slice(0, shown).map(children)}
      {of.length > shown && (
        <button
          type="button"
          class="link more"
          onClick={() => setShown(shown + MORE_STEP)}
        >
          {numberText(of.length - shown)} more
        </button>
      )}
    </>
  );
}

/** Links to members. */
export function Members({ names }: { names: readonly string[] }): VNode {
  return (
    <span class="chips">
      <Some of={[...new Set(names)].sort(compareNaturally)} first={8}>
        {(name) => <a key={name} class="chip" href={href({ view: "members", name })}>{name}</a>}
      </Some>
    </span>
  );
}

/** The name of a check behind that of its schedule. Both are links. */
export function CheckName(
  { schedule, check }: { schedule: string | undefined; check: string | undefined },
): VNode {
  return (
    <span class="check-name">
      <a href={href({ view: "schedules", name: schedule })}>{schedule}</a>
      {check !== undefined && <span>/</span>}
      {check !== undefined && <CheckLink schedule={schedule} check={check} />}
    </span>
  );
}

/** A link to a check. `(more)` represents the checks that a summary omits, and links to the schedule. */
export function CheckLink(
  { schedule, check }: { schedule: string | undefined; check: string | undefined },
): VNode {
  const to = check === "(more)" ? { view: "schedules" } : { view: "check", check };
  return <a href={href({ ...to, name: schedule })}>{check}</a>;
}

/** A link to a batch, by its command or its files. */
export function BatchLink({ batch }: { batch: BatchRecord }): VNode {
  return (
    <a href={href({ view: "batches", name: batch.batch })}>
      {batch.command === undefined ? titleBatch(batch) : <code>{batch.command}</code>}
    </a>
  );
}

/** Names with their values; those without a value are left out. */
export function Fields({ of }: { of: Readonly<Record<string, ComponentChildren>> }): VNode {
  return (
    <dl class="fields">
      {Object.entries(of).filter(([, value]) => value).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/**
 * The output of a command, without color codes. Set `isExact` to keep them, for example to show the command
 * itself.
 */
export function Output({ text, isExact }: { text: string; isExact?: boolean }): VNode {
  const shown = isExact ? text : withoutColors(text);
  return <pre tabIndex={0}>{shown.replaceAll("\r\n", "\n").replace(/\n$/, "")}</pre>;
}
