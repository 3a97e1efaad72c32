/**
 * The operator's files: a database, and web servers with a migration, an application and a proxy.
 * @module
 */
import { involves, type Round, type ScheduleName, SCHEDULES, type Story } from "./story.ts";

/** The texts of the files in `/srv/SCHEDULE/`, by name. The last word of a text is its effect. */
export type Files = Readonly<Record<string, string>>;

/** The files that each schedule manages. A file `key` has the secret. A file `*.site` brings `purge`. */
export type Source = Readonly<Record<ScheduleName, Files>> & {
  /** The interval of `proxy`. */
  readonly every: string;
};

/** What is deployed before the first round. */
export const FIRST_SOURCE: Source = {
  db: { conf: "db-0-fine", key: "password-0-fine" },
  schema: { version: "schema-0-fine" },
  app: { conf: "app-0-fine", key: "password-0-fine", port: "port-0-fine", needs: "schema-0-fine" },
  proxy: { conf: "proxy-0-fine", port: "port-0-fine" },
  keys: { list: "keys-0-fine" },
  backup: { script: "backup-0-fine" },
  every: "1m",
};

/** The name of the schedule `keys` after the edit `new name`. */
export const NEW_NAME = "access";

/** The files of `app` that no check manages at first. */
export const UNMANAGED: Files = { local: "by hand", "stray.site": "by hand" };

/** The source after the edits of a round. */
export function editSource(old: Source, { edits, flaw }: Round, number: number): Source {
  const source = structuredClone(old);
  const { db, schema, app, proxy, keys, backup } = source;
  const text = (name: string, effect = "fine") => `${name}-${number}-${effect}`;
  const steps = {
    "release": () => {
      app.conf = text("app");
    },
    "tuning": () => {
      db.conf = text("db");
    },
    "password": () => {
      app.key = text("password");
      db.key = app.key;
    },
    "port": () => {
      proxy.port = text("port");
      app.port = proxy.port;
    },
    "migration": () => {
      app.needs = text("schema");
      schema.version = app.needs;
    },
    "site"() {
      for (const name of Object.keys(app).filter(isSite)) delete app[name];
      app[`${number}.site`] = text("site");
    },
    "takeover": () => {
      app.local = text("local");
    },
    "rename": () => {
      app.needs = text("schema", "renames");
      schema.version = app.needs;
    },
    "warning": () => {
      app.conf = text("app", "warns");
    },
    "wobble": () => {
      app.conf = text("app", "wobbles");
    },
    "interface"() {
      app.conf = text("app", "offers");
      proxy.conf = text("proxy", "calls");
    },
    "interval": () => {
      source.every = `${60 + number}s`;
    },
    "revocation": () => {
      keys.list = text("keys");
    },
    "new name": () => {
      keys.list = text("keys", "moved");
    },
    "job": () => {
      backup.script = text("backup");
    },
    "loopback": () => {
      app.conf = text("app", "local");
    },
    "rename alone": () => {
      schema.version = text("schema", "renames");
    },
    "new file": () => {
      proxy.extra = text("extra", "sick");
    },
    "late proxy": () => {
      proxy.conf = text("proxy", "late");
    },
    "second proxy": () => {
      proxy.conf = text("proxy", "picky");
    },
    "kills its member": () => {
      app.conf = text("app", "fatal");
    },
    "no start": () => {
      app.conf = text("app", "dies");
    },
    "no answer": () => {
      app.conf = text("app", "sick");
    },
    "late crash": () => {
      app.conf = text("app", "late");
    },
    "second member": () => {
      app.conf = text("app", "picky");
    },
    "port alone": () => {
      app.port = text("port", "alone");
    },
    "misread password": () => {
      app.key = text("password", "misread");
      db.key = app.key;
    },
    "local database": () => {
      db.conf = text("db", "local");
    },
    "bad migration": () => {
      app.needs = text("schema", "fails");
      schema.version = app.needs;
    },
    "second migration": () => {
      app.needs = text("schema", "once-renames");
      schema.version = app.needs;
    },
    "bad proxy": () => {
      proxy.conf = text("proxy", "sick");
    },
  };
  for (const name of [...edits, ...flaw ? [flaw] : []]) steps[name]();
  return source;
}

/** The files of a folder after a schedule with these `managed` files has run. */
export function enforce(managed: Files, before: Files): Files {
  const purges = Object.keys(managed).some(isSite);
  const left = Object.entries(before).filter(([name]) => !purges || !isSite(name));
  return { ...Object.fromEntries(left), ...managed };
}

/** Whether a schedule with these `managed` files has nothing to repair. */
export function includes(files: Files, managed: Files): boolean {
  return listFiles(enforce(managed, files)) === listFiles(files);
}

/** Whether one of the files has the effect. */
export function hasEffect(files: Files | undefined, effect: string): boolean {
  return Object.values(files ?? {}).some((text) => text.endsWith(`-${effect}`));
}

/** The files in one line, by which they are also compared. */
export function listFiles(files: Files | undefined): string {
  return files ? Object.entries(files).map((each) => each.join("=")).sort().join(" ") : "nothing";
}

/** The operator's files by name. The role `outside` is not in the fleet file, and writes the current secret. */
export function renderSource(source: Source, story: Story): Record<string, object | string> {
  const balanced = { ...ask("balanced"), retry: { attempts: 2 } };
  const roles = SCHEDULES.map((name) => [`${name}.json`, {
    ...name === "schema" ? makeMigration(source.schema) : makeService(name, source[name], story),
    ...story.failing === name && { old: { type: "command", command: "false" } },
    ...story.flaky === name && { flaky: { type: "command", command: "flake" } },
    ...story.sharesFile && "port" in source[name] && { line: manageLine(name, source[name].conf) },
    ...name === "app" && involves(story, "warning") &&
      { quiet: { ...ask("quiet"), severity: "warning" } },
    ...name === "app" && involves(story, "wobble") &&
      { steady: { ...ask("steady"), retry: { attempts: 3 } } },
    ...name === "proxy" && involves(story, "secret set") &&
      { token: manage("/srv/token", "{{secrets.token}}") },
  }]);
  return {
    ...Object.fromEntries(roles),
    "fleet.json": {
      schedules: listSchedules(source, story),
      secrets: { db: { nodes: "n*", file: "password" } },
    },
    "outside.json": { key: manage("/srv/key", "{{secrets.db}}") },
    "site.json": { page: ask("page"), ...story.balancer === "random" && { balanced } },
    "lb.json": story.balancer === "random" ? { balanced } : { backends: ask("backends") },
    "keys.json": {
      "file list": { ...manage("/srv/keys/list", source.keys.list), action: "load" },
    },
    "backup.json": {
      saved: { type: "command", command: "false", action: `save ${source.backup.script}` },
    },
    "audit.json": { scan: { type: "command", command: "scan", timeout: "1m" } },
    "patch.json": {
      patched: { type: "command", command: "ask patch", action: "patch", action_timeout: "1m" },
    },
    password: source.db.key,
  };
}

function listSchedules({ keys, every }: Source, story: Story): object {
  const role = (name: string, target = "role=web") => ({
    file: `${name}.json`,
    every: "1m",
    target,
  });
  const threshold = story.hasThreshold && { "fail-when": 2 };
  // The voter has no faults, so that the quorum is never lost.
  const limit = story.limit && { [story.limit]: 1, arbiters: "n0" };
  const hasSite = involves(story, "rename", "rename alone", "second migration") ||
    story.balancer === "random";
  return {
    ...involves(story, "job") &&
      { backup: { file: "backup.json", target: "role=db", cron: "0 12 * * *", job: true } },
    ...involves(story, "new name") &&
      { [hasEffect(keys, "moved") ? NEW_NAME : "keys"]: role("keys") },
    db: role("db", "role=db"),
    schema: { ...role("schema"), "max-repairs": 1 },
    app: { ...role("app"), ...threshold, ...limit, ...story.drains && { drain: "2s" } },
    proxy: { ...role("proxy"), ...threshold, every },
    ...involves(story, "revocation") && { keys: role("keys") },
    ...hasSite && { site: { ...role("site"), ...threshold } },
    ...story.balancer &&
      { lb: role("lb", involves(story, "balancer lost") ? "role=lb" : "role=db") },
  };
}

function ask(name: string): object {
  return { type: "command", command: `ask ${name}` };
}

function makeMigration({ version }: Files): object {
  const action = { action: `migrate ${version}`, action_timeout: "15s" };
  return { migrated: { type: "file_exists", path: `/srv/data/${version}`, ...action } };
}

function makeService(name: string, files: Files, story: Story): object {
  const repair = { repair: true, action_timeout: "15s" };
  const checks = Object.entries(files).map(([file, text]) => [
    `file ${file}`,
    manage(`/srv/${name}/${file}`, file === "key" ? "{{secrets.db}}" : text),
  ]);
  if (name === "proxy" && story.hasPlainAction) {
    const launching = checks.map((
      [check, fields],
    ) => [check, { ...fields, action: "launch" }]);
    return { ...Object.fromEntries(launching), answers: ask(name) };
  }
  if (name === "app" && story.installer) {
    return { ...Object.fromEntries(checks), ...makeInstaller(checks.map(([it]) => it), story) };
  }
  const purge = {
    type: "file_exists",
    path: `/srv/${name}`,
    filetype: "directory",
    purge: "*.site",
  };
  return {
    ...Object.fromEntries(checks),
    ...Object.keys(files).some(isSite) && { "file purge": { ...purge, ...repair } },
    runs: { type: "service", name, restart_after: "file *", recheck: "2s", ...repair },
    answers: { ...ask(name), depends_on: "runs" },
  };
}

/** Only the `files` differ between two releases. No command has a word that says what it does. */
function makeInstaller(files: readonly string[], { installer }: Story): object {
  const timeout = { action_timeout: "15s" };
  const installed = { ...ask("installed"), action: "ship", depends_on: files, ...timeout };
  if (installer === "script") {
    return { installed, answers: { ...ask("app"), depends_on: "installed" } };
  }
  const subscription = { restart_after: "installed", recheck: "2s", repair: true, ...timeout };
  return {
    installed,
    runs: { type: "service", name: "app", ...subscription },
    answers: { ...ask("app"), depends_on: "runs" },
  };
}

function manage(path: string, content: string): object {
  return { type: "file_equals", path, content, mode: "0644", repair: true, action_timeout: "15s" };
}

function manageLine(name: string, text: string): object {
  const lines = [{ line: text, replaces: name === "app" ? "^(app|hotfix)-" : "^proxy-" }];
  return { type: "file_lines", path: "/srv/shared", lines, repair: true, action_timeout: "15s" };
}

function isSite(name: string): boolean {
  return name.endsWith(".site");
}
