/**
 * What `gcheck help` explains beside commands and check types.
 * @module
 */

/** The names of the topics. */
export const HELP_TOPICS = [
  "checks",
  "types",
  "matchers",
  "targets",
  "templates",
  "roles",
  "fleet",
  "alerts",
  "silences",
  "flags",
  "topics",
] as const;

/** The name of a topic. */
export type HelpTopic = typeof HELP_TOPICS[number];
