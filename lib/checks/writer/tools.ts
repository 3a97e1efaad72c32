/**
 * The environment of the host's own tools.
 * @module
 */

/** Lets a script find the tools of root and read their messages, whatever the daemon's environment is. */
export const TOOL_ENVIRONMENT =
  'export LC_ALL=C PATH="$PATH:/usr/sbin:/usr/bin:/sbin:/bin"; umask 022';
