/**
 * The title and the icon of the browser's tab, which name the view and show the state of the fleet.
 * @module
 */
import type { Headline } from "../../../../model/views/fleet/headline.ts";
import { useEffect } from "../../../../base/npm/preact.ts";
import { shownText } from "../model/words.ts";

/** The colour and the SVG path of each icon. */
const ICONS = {
  fail: ["#e03e45", "m10 10 12 12m0-12L10 22"],
  warning: ["#c77d00", "M16 8v10m0 6v.1"],
  unknown: ["#6b7484", "M11 12a5 5 0 1 1 7 4.5l-2 1.5m0 7v.1"],
} as const;

/** What the browser's tab shows. There is only one, so this is global state. */
const TAB: { view: string; cluster?: string | undefined; state?: Headline } = { view: "" };

/** Sets the name of the view in the title. */
export function useTitle(title: string): void {
  useEffect(() => {
    TAB.view = title;
    showState(TAB.state);
  }, [title]);
}

/** Sets the name of the cluster. It comes first in the title, because a tab shows only the start. */
export function useClusterTitle(cluster: string | undefined): void {
  useEffect(() => {
    TAB.cluster = cluster;
    showState(TAB.state);
  }, [cluster]);
}

/** Shows a headline in the title and as the icon, unless all is well. */
export function showState(headline: Headline | undefined): void {
  const state = headline?.tone === "pass" ? undefined : headline;
  TAB.state = state;
  document.title = [TAB.cluster, state?.text, TAB.view, "gossipcheck"].flatMap((text) =>
    text ? shownText(text) : []
  ).join(" · ");
  const link = document.querySelector("link[rel=icon]")!;
  const url = state === undefined ? "assets/icon.svg" : iconUrl(state);
  if (link.getAttribute("href") !== url) link.setAttribute("href", url);
}

function iconUrl({ tone }: Headline): string {
  const [colour, path] =
    ICONS[tone === "warning" ? tone : tone === "unknown" || tone === "paused" ? "unknown" : "fail"];
  const svg = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">' +
    `<rect width="32" height="32" rx="8" fill="${colour}"/>` +
    `<path d="${path}" fill="none" stroke="#fff" stroke-width="4" stroke-linecap="round"/></svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}
