/**
 * A grid of members by checks that renders only the rows and columns in view, so its cost does not
 * grow with the fleet. It is one stop of the Tab key; the arrow keys select a cell.
 * @module
 */
import { shortReasonText } from "../../../../model/views/cause.ts";
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import {
  Fragment,
  h,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type VNode,
} from "../../../../base/npm/preact.ts";
import { href, withRange } from "../data/route.ts";
import { cellOf, type GridColumn } from "../model/cells.ts";
import { memberLabel, memberTone } from "../model/tones.ts";
import { counted, widestPx } from "../model/words.ts";
import { CheckName, Members } from "./layout.tsx";
import { Badge, Counts, Mark } from "./marks.tsx";
import { Elapsed } from "./time.tsx";

/** Sizes in pixels. */
const ROW_HEIGHT = 34;
const COLUMN_WIDTH = { min: 34, max: 160 };
/** The name of a check is cut in its middle to this many characters. */
const LABEL_MAX = 20;
/** Columns that are rendered beyond each edge of the view. */
const MARGIN = 4;
/** Rows are rendered in blocks of this many, so that most frames of a scroll only move a layer. */
const BLOCK_ROWS = 8;

/** The selected cell. It follows its member when the order changes. */
interface Selection {
  readonly node: string;
  readonly column: number;
}

/** What all rows share. */
interface Layout {
  readonly nameWidth: number;
  readonly columnWidth: number;
  readonly firstColumn: number;
  /** The columns that are rendered. */
  readonly columns: readonly GridColumn[];
}

/** Needs at least one member and one column. */
export function CellGrid(
  { members, columns }: { members: readonly MemberStatusRecord[]; columns: readonly GridColumn[] },
): VNode {
  const scroller = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ block: 0, left: 0, width: 0, height: 0 });
  const [selection, select] = useState<Selection | undefined>(undefined);
  const measure = () => {
    const { scrollTop, scrollLeft: left, clientWidth: width, clientHeight: height } = scroller
      .current!;
    const next = { block: Math.floor(scrollTop / ROW_HEIGHT / BLOCK_ROWS), left, width, height };
    setView((last) => JSON.stringify(last) === JSON.stringify(next) ? last : next);
  };
  useLayoutEffect(() => {
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(scroller.current!);
    return () => observer.disconnect();
  }, []);

  const [longestName, longestCheck, tones] = useMemo(() => [
    widestPx(members.map(({ node }) => node)),
    widestPx(columns.map(labelOf)),
    members.map(memberTone),
  ], [members, columns]);
  const nameWidth = Math.min(Math.max(longestName + 64, 120), view.width * 0.4);
  const share = Math.floor((view.width - nameWidth) / columns.length);
  const columnWidth = Math.min(Math.max(share, COLUMN_WIDTH.min), COLUMN_WIDTH.max);
  const isUpright = longestCheck + 8 > columnWidth;
  const headHeight = isUpright ? longestCheck + 44 : 64;
  const firstColumn = Math.max(0, Math.floor(view.left / columnWidth) - MARGIN);
  const endColumn = Math.ceil((view.left + view.width) / columnWidth) + MARGIN;
  const layout = useMemo(
    () => ({ nameWidth, columnWidth, firstColumn, columns: columns.slice(firstColumn, endColumn) }),
    [nameWidth, columnWidth, firstColumn, endColumn, columns],
  );
  const pageRows = Math.floor((view.height - headHeight) / ROW_HEIGHT);
  const firstRow = Math.max(0, (view.block - 1) * BLOCK_ROWS);
  const endRow = (view.block + 2) * BLOCK_ROWS + pageRows;
  const row = members.findIndex(({ node }) => node === selection?.node);
  const column = Math.min(selection?.column ?? 0, columns.length - 1);

  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Enter" && selection) {
      location.hash = withRange(href({ view: "members", name: selection.node }), location.hash);
    }
    const [down, right] = stepOf(event.key, pageRows) ?? [];
    if (down === undefined || right === undefined || event.altKey) return;
    event.preventDefault();
    const toRow = Math.min(Math.max(row + down, 0), members.length - 1);
    const toColumn = Math.min(Math.max(column + right, 0), columns.length - 1);
    select({ node: members[toRow]!.node, column: toColumn });
    const box = scroller.current!;
    const top = toRow * ROW_HEIGHT;
    const left = toColumn * columnWidth;
    box.scrollTo(
      Math.min(left, Math.max(box.scrollLeft, left + columnWidth + nameWidth - box.clientWidth)),
      Math.min(top, Math.max(box.scrollTop, top + ROW_HEIGHT + headHeight - box.clientHeight)),
    );
  };
  const width = `${nameWidth + columns.length * columnWidth}px`;
  const isInView = row >= firstRow && row < endRow &&
    column >= firstColumn && column < endColumn;
  return (
    <section class="card">
      <div class="card-head">
        <h2>{counted(members.length, "member")}, {counted(columns.length, "check")}</h2>
        <Counts tones={tones} labels={{ skipped: "without a schedule" }} />
      </div>
      <div
        ref={scroller}
        class="grid"
        role="grid"
        tabIndex={0}
        aria-label="Members by checks"
        aria-rowcount={members.length + 1}
        aria-colcount={columns.length + 1}
        aria-activedescendant={isInView ? "selected-cell" : undefined}
        onScroll={measure}
        onKeyDown={onKeyDown}
      >
        <div
          class={isUpright ? "grid-head upright" : "grid-head"}
          role="row"
          aria-rowindex={1}
          style={{ width, height: `${headHeight}px` }}
        >
          <Head layout={layout} firstInView={Math.ceil(view.left / columnWidth)} />
        </div>
        <div class="grid-body" style={{ width, height: `${members.length * ROW_HEIGHT}px` }}>
          {members.slice(firstRow, endRow).map((member, offset) => (
            <Row
              key={member.node}
              member={member}
              index={firstRow + offset}
              layout={layout}
              selected={firstRow + offset === row ? column : undefined}
              select={select}
            />
          ))}
        </div>
      </div>
      <div class="grid-detail inline" aria-live="polite">
        {row === -1
          ? <span class="muted">Select a cell, also with the arrow keys, to see its reason.</span>
          : <Detail member={members[row]!} column={columns[column]!} />}
      </div>
    </section>
  );
}

function labelOf({ check }: GridColumn): string {
  const characters = [...check];
  if (characters.length <= LABEL_MAX) return check;
  return [...characters.slice(0, 6), "…", ...characters.slice(7 - LABEL_MAX)].join("");
}

/** The rows and columns by which a key moves the selection. */
function stepOf(key: string, pageRows: number): readonly number[] | undefined {
  return {
    ArrowUp: [-1, 0],
    ArrowDown: [1, 0],
    ArrowLeft: [0, -1],
    ArrowRight: [0, 1],
    PageUp: [-pageRows, 0],
    PageDown: [pageRows, 0],
    Home: [-Infinity, 0],
    End: [Infinity, 0],
  }[key];
}

/** The size of a row's first cell. Its margin takes the place of the columns that are not rendered. */
function nameStyle({ nameWidth, columnWidth, firstColumn }: Layout): Record<string, string> {
  return { width: `${nameWidth}px`, marginRight: `${firstColumn * columnWidth}px` };
}

function startsSchedule({ schedule, check }: GridColumn): boolean {
  return schedule.checks[0]?.name === check;
}

/** The header row. A schedule's name is shown above its first visible check. */
function Head({ layout, firstInView }: { layout: Layout; firstInView: number }): VNode {
  const { columns, columnWidth, firstColumn } = layout;
  return (
    <>
      <div role="columnheader" aria-colindex={1} class="name" style={nameStyle(layout)}>Member</div>
      {columns.map((column, offset) => {
        const { schedule: { name }, check } = column;
        const index = firstColumn + offset;
        const isNamed = index === firstInView || (index > firstInView && startsSchedule(column));
        const spanned = () =>
          columns.slice(offset).filter(({ schedule }) => schedule.name === name).length;
        return (
          <div
            key={`${name}/${check}`}
            role="columnheader"
            aria-colindex={index + 2}
            class={startsSchedule(column) ? "first" : undefined}
            title={`${name}/${check}`}
            style={{ width: `${columnWidth}px` }}
          >
            {isNamed && <b style={{ maxWidth: `${spanned() * columnWidth - 8}px` }}>{name}</b>}
            <span>{labelOf(column)}</span>
          </div>
        );
      })}
    </>
  );
}

function Row(
  { member, index, layout, selected, select }: {
    member: MemberStatusRecord;
    index: number;
    layout: Layout;
    selected: number | undefined;
    select: (selection: Selection) => void;
  },
): VNode {
  const { node } = member;
  // Preact skips a row whose element is the same as before, as most are while the grid scrolls.
  return useMemo(() => (
    <div
      role="row"
      aria-rowindex={index + 2}
      style={{ top: `${index * ROW_HEIGHT}px`, height: `${ROW_HEIGHT}px` }}
    >
      <div role="rowheader" aria-colindex={1} class="name" style={nameStyle(layout)}>
        <Mark tone={memberTone(member)} label={memberLabel(member)} />
        <a href={href({ view: "members", name: node })} title={node} tabIndex={-1}>{node}</a>
      </div>
      {layout.columns.map((each, offset) => {
        const column = layout.firstColumn + offset;
        const { tone = "", label = "does not apply" } = cellOf(member, each) ?? {};
        return (
          <div
            key={column}
            id={column === selected ? "selected-cell" : undefined}
            role="gridcell"
            aria-colindex={column + 2}
            class={`cell ${tone} ${startsSchedule(each) ? "first" : ""}`}
            title={`${each.schedule.name}/${each.check} on ${node}: ${label}`}
            style={{ width: `${layout.columnWidth}px` }}
            onClick={() => select({ node, column })}
          />
        );
      })}
    </div>
  ), [member, index, layout, selected]);
}

function Detail({ member, column }: { member: MemberStatusRecord; column: GridColumn }): VNode {
  const { tone = "skipped", label = "does not apply", result } = cellOf(member, column) ?? {};
  return (
    <>
      <Badge tone={tone} label={label} />
      <CheckName schedule={column.schedule.name} check={column.check} />
      <Members names={[member.node]} />
      <span>{shortReasonText(result?.reason ? result : { reason: member.reason })}</span>
      {result?.since && !member.stale && (
        <span class="muted" aria-live="off">
          for <Elapsed at={result.since} />
        </span>
      )}
    </>
  );
}
