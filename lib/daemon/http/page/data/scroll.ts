/**
 * Restores the scroll position after Back and Forward. The browser cannot, because a view is empty until its
 * data has arrived.
 * @module
 */

/** After one of these, the position is the user's. */
const INPUT_EVENTS = ["wheel", "pointerdown", "keydown", "hashchange"];

/** The scroll position of each entry of the tab's history. */
export class ScrollPositions {
  readonly #positions = new Map<number, number>();
  #entry = identifyEntry();

  /** To be called when the URL has changed, while the earlier view is still shown. */
  leave(): void {
    this.#positions.set(this.#entry, scrollY);
    this.#entry = identifyEntry();
  }

  /** Scrolls to the position of the current entry, and again while its view grows. A new entry is at the top. */
  restore(): void {
    const top = this.#positions.get(this.#entry) ?? 0;
    scrollTo(0, top);
    if (top === 0) return;
    const observer = new ResizeObserver(() => scrollTo(0, top));
    observer.observe(document.getElementById("app")!);
    const stop = () => {
      observer.disconnect();
      for (const type of INPUT_EVENTS) removeEventListener(type, stop);
    };
    for (const type of INPUT_EVENTS) addEventListener(type, stop);
  }
}

/** The id of the current entry of the history. A new entry gets one. */
function identifyEntry(): number {
  history.scrollRestoration = "manual";
  if (history.state === null) history.replaceState(Math.random(), "");
  return history.state;
}
