/**
 * The choice between the light and the dark theme. By default, the web UI follows the system.
 * @module
 */

const KEY = "gossipcheck-theme";

/** Applies the theme that was chosen in this browser, if one was. */
export function applyStoredTheme(): void {
  document.documentElement.style.colorScheme = localStorage.getItem(KEY) ?? "";
}

/** Changes to the other theme. If that is the system's, the web UI follows the system again. */
export function toggleTheme(): void {
  if (localStorage.getItem(KEY) !== null) localStorage.removeItem(KEY);
  else {
    const isDark = matchMedia("(prefers-color-scheme: dark)").matches;
    localStorage.setItem(KEY, isDark ? "light" : "dark");
  }
  applyStoredTheme();
}

/** Calls back whenever the theme may have changed, until the returned function is called. */
export function watchTheme(changed: () => void): () => void {
  const system = matchMedia("(prefers-color-scheme: dark)");
  const chosen = new MutationObserver(changed);
  system.addEventListener("change", changed);
  chosen.observe(document.documentElement, { attributeFilter: ["style"] });
  return () => {
    system.removeEventListener("change", changed);
    chosen.disconnect();
  };
}
