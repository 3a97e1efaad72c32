/**
 * The controls that change the URL of a view: the filter, and choices.
 * @module
 */
import { h, useEffect, useRef, type VNode } from "../../../../base/npm/preact.ts";
import { hrefWith, type Route } from "../data/route.ts";
import { useStatus } from "../data/status.tsx";
import { filterQuery, formatFilter } from "../model/search.ts";

/** Finds a text, or selects members. The daemon parses conditions and names as `gcheck` does. */
export function Filter({ route }: { route: Route }): VNode {
  const input = useRef<HTMLInputElement>(null);
  const text = formatFilter(route.query);
  const members = useStatus({}).data?.nodes ?? [];
  const apply = () => {
    location.hash = hrefWith(route, filterQuery(input.current!.value.trim(), members));
  };
  useEffect(() => {
    input.current!.value = text;
  }, [text]);
  useEffect(() => {
    const focus = (event: KeyboardEvent) => {
      if (event.key !== "/" || event.target instanceof HTMLInputElement) return;
      event.preventDefault();
      input.current?.select();
      input.current?.focus();
    };
    addEventListener("keydown", focus);
    return () => removeEventListener("keydown", focus);
  }, []);
  return (
    <form
      class="filter"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        apply();
      }}
    >
      <input
        ref={input}
        type="search"
        aria-label="Filter by a check, a reason, a member or a target"
        aria-keyshortcuts="/"
        placeholder="Filter: text, web-* or role=db"
        autocapitalize="off"
        spellcheck={false}
        onInput={({ currentTarget }) => currentTarget.value === "" && apply()}
      />
    </form>
  );
}

/** Chooses the value of one parameter. Each option is a value and its label. */
export function Choice(
  { route, name, label, value, options }: {
    route: Route;
    name: string;
    label: string;
    value: string;
    options: readonly (readonly [string, string])[];
  },
): VNode {
  return (
    <label class="choice">
      {label}
      <select
        value={value}
        onChange={({ currentTarget }) => {
          location.hash = hrefWith(route, { [name]: currentTarget.value });
        }}
      >
        {options.map(([each, text]) => <option key={each} value={each}>{text}</option>)}
      </select>
    </label>
  );
}
