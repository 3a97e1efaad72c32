/**
 * The tables of the journal.
 * @module
 */

/**
 * Version of the tables and of the encodings in them, in SQLite's `user_version`. Each version has a
 * step in `migrations/migrate.ts`.
 */
export const LAYOUT_VERSION = 7;

/**
 * The statements that create the tables of a new journal. `running_ms`, `failed_ms` and `removed_ms`
 * are running times of the node (`running_time.ts`).
 */
export const JOURNAL_SCHEMA: readonly string[] = [
  `PRAGMA user_version = ${LAYOUT_VERSION}`,
  `CREATE TABLE node_time (id INTEGER PRIMARY KEY, ms INTEGER NOT NULL)`,
  `CREATE TABLE known_member (
     name TEXT PRIMARY KEY, host TEXT NOT NULL, port INTEGER NOT NULL, meta BLOB NOT NULL,
     failed_ms INTEGER, has_left INTEGER NOT NULL, removed_ms INTEGER)`,
  `CREATE TABLE seen (sequence INTEGER PRIMARY KEY, id TEXT UNIQUE NOT NULL)`,
  `CREATE TABLE batch (
     id TEXT PRIMARY KEY, bytes BLOB NOT NULL, accepted_wall_ms INTEGER NOT NULL,
     age_ms INTEGER NOT NULL, cancelled INTEGER NOT NULL, released INTEGER NOT NULL,
     running_ms INTEGER NOT NULL)`,
  `CREATE TABLE run (id TEXT PRIMARY KEY, header BLOB NOT NULL, bytes BLOB NOT NULL)`,
  `CREATE TABLE started_action (
     id TEXT NOT NULL, check_name TEXT NOT NULL, detached BLOB, PRIMARY KEY (id, check_name))
   WITHOUT ROWID`,
  `CREATE TABLE ended_check (
     id TEXT NOT NULL, check_name TEXT NOT NULL, result BLOB NOT NULL,
     PRIMARY KEY (id, check_name))`,
  `CREATE TABLE outcome (
     id TEXT PRIMARY KEY, header BLOB NOT NULL, passed INTEGER NOT NULL, report BLOB NOT NULL,
     settled INTEGER NOT NULL, running_ms INTEGER NOT NULL)`,
  `CREATE TABLE collection (
     id TEXT PRIMARY KEY, header BLOB NOT NULL, stage_size INTEGER, max_failures INTEGER,
     running_ms INTEGER NOT NULL)`,
  `CREATE TABLE collected (
     position INTEGER PRIMARY KEY, id TEXT NOT NULL, node TEXT NOT NULL, state TEXT NOT NULL,
     detail TEXT, passed INTEGER, report BLOB, UNIQUE (id, node))`,
  `CREATE TABLE record (
     collection TEXT NOT NULL, key TEXT NOT NULL, value BLOB NOT NULL,
     PRIMARY KEY (collection, key))`,
];
