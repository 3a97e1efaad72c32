/**
 * The tables of the journal.
 * @module
 */
import { RUNNING_TIME_SCHEMA } from "./running_time.ts";

/**
 * Idempotent statements that create the tables. `running_ms` is the node's running time when the row
 * was written.
 */
export const JOURNAL_SCHEMA: readonly string[] = [
  ...RUNNING_TIME_SCHEMA,
  `CREATE TABLE IF NOT EXISTS seen (sequence INTEGER PRIMARY KEY, id TEXT UNIQUE NOT NULL)`,
  `CREATE TABLE IF NOT EXISTS batch (
     id TEXT PRIMARY KEY, bytes BLOB NOT NULL, accepted_wall_ms INTEGER NOT NULL,
     age_ms INTEGER NOT NULL, cancelled INTEGER NOT NULL, released INTEGER NOT NULL,
     running_ms INTEGER NOT NULL)`,
  `CREATE TABLE IF NOT EXISTS run (id TEXT PRIMARY KEY, header BLOB NOT NULL, bytes BLOB NOT NULL)`,
  `CREATE TABLE IF NOT EXISTS started_action (
     id TEXT NOT NULL, check_name TEXT NOT NULL, detached BLOB, PRIMARY KEY (id, check_name))
   WITHOUT ROWID`,
  `CREATE TABLE IF NOT EXISTS ended_check (
     id TEXT NOT NULL, check_name TEXT NOT NULL, result BLOB NOT NULL,
     PRIMARY KEY (id, check_name))`,
  `CREATE TABLE IF NOT EXISTS outcome (
     id TEXT PRIMARY KEY, header BLOB NOT NULL, passed INTEGER NOT NULL, report BLOB NOT NULL,
     settled INTEGER NOT NULL, running_ms INTEGER NOT NULL)`,
  `CREATE TABLE IF NOT EXISTS collection (
     id TEXT PRIMARY KEY, header BLOB NOT NULL, stage_size INTEGER, max_failures INTEGER,
     running_ms INTEGER NOT NULL)`,
  `CREATE TABLE IF NOT EXISTS collected (
     position INTEGER PRIMARY KEY, id TEXT NOT NULL, node TEXT NOT NULL, state TEXT NOT NULL,
     detail TEXT, passed INTEGER, report BLOB, UNIQUE (id, node))`,
];
