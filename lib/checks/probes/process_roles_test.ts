import { assertEquals } from "@std/assert";
import { processEntry } from "../../../tests/support/fakes/fake_host.ts";
import type { ProcessEntry } from "../../base/platform/host.ts";
import { type ProcessRole, ProcessRoles } from "./process_roles.ts";

/** The roles of processes by their pid; each is given by its parent, session and command. */
function roles(
  processes: readonly ProcessEntry[],
  { ownPid = 0 }: { ownPid?: number } = {},
): Record<number, ProcessRole> {
  const found = new ProcessRoles({ processes, ownPid, hidesOthers: false });
  return Object.fromEntries(processes.map((each) => [each.pid, found.of(each)]));
}

/** A process with its executable in /usr/bin. */
function program(
  pid: number,
  { command, ...rest }: { command: string } & Partial<ProcessEntry>,
): ProcessEntry {
  const [called = ""] = command.split(" ");
  const executable = called.startsWith("/") ? called : `/usr/bin/${called}`;
  return processEntry({ pid, command, executable, ...rest });
}

Deno.test("a command under sudo in a job of cron: cron is a service, the rest calls gcheck", () => {
  assertEquals(
    roles([
      program(1, { command: "/sbin/init", parentPid: 0 }),
      program(50, { command: "cron -f" }),
      program(51, { command: "cron -f", parentPid: 50, sessionId: 50 }),
      program(52, { command: "dash -c /opt/nginx-job", parentPid: 51 }),
      program(53, { command: "perl /opt/nginx-job", parentPid: 52, sessionId: 52 }),
      program(54, { command: "sudo -u nginx gcheck check", parentPid: 53, sessionId: 52 }),
      program(55, { command: "sudo -u nginx gcheck check", parentPid: 54 }),
      program(56, { command: "gcheck -file nginx.json check", parentPid: 55, sessionId: 55 }),
    ]),
    {
      1: "other",
      50: "other",
      51: "other",
      52: "own",
      53: "own",
      54: "own",
      55: "own",
      56: "own",
    },
  );
});

Deno.test("in a terminal, the commands between the shell and gcheck call it", () => {
  const terminal = { hasTerminal: true, sessionId: 61 };
  assertEquals(
    roles([
      program(59, { command: "sshd -D" }),
      program(60, { command: "sshd -D", parentPid: 59 }),
      program(61, { command: "bash -l", parentPid: 60, ...terminal }),
      program(62, { command: "make nginx", parentPid: 61, ...terminal }),
      program(63, { command: "gcheck check", parentPid: 62, ...terminal }),
      program(64, { command: "tail -f nginx.log", parentPid: 61, ...terminal }),
    ]),
    { 59: "other", 60: "other", 61: "own", 62: "own", 63: "own", 64: "other" },
  );
});

Deno.test("commands that call gcheck elsewhere are recognized by their arguments", () => {
  const commands = [
    "ssh web gcheck -file nginx.json check",
    "docker exec web /usr/local/bin/gcheck -file nginx.json check",
    "watch -n5 gcheck\u00a0check",
    "node npx deno@2.9.11 task gcheck -file nginx.json",
    "deno run --quiet -P=gcheck cli.ts -file nginx.json",
  ];
  const others = ["vim gcheck.md nginx", "nginx -c /etc/gcheck/nginx.conf", "logger gchecknginx"];
  assertEquals(
    Object.values(
      roles([...commands, ...others].map((command, pid) => program(pid + 9, { command }))),
    ),
    [...commands.map(() => "own"), ...others.map(() => "other")],
  );
});

Deno.test("the supervisor of a daemon is a service, a shell that started it is not", () => {
  assertEquals(
    roles([
      program(1, { command: "tini -- supervisord -n", parentPid: 0 }),
      program(70, { command: "python3 /usr/bin/supervisord -n", sessionId: 1 }),
      program(71, { command: "sh -c start-nginx-node", parentPid: 70, sessionId: 1 }),
      program(72, { command: "gossipcheckd -tags role=nginx", parentPid: 71, sessionId: 1 }),
      program(73, { command: "nginx", parentPid: 70, sessionId: 1 }),
    ]),
    { 1: "other", 70: "other", 71: "own", 72: "own", 73: "other" },
  );
});

Deno.test("the executable of both programs is the one that it is called as", () => {
  const executable = "/usr/local/bin/gossipcheck";
  assertEquals(
    roles([
      program(1, { command: "/sbin/init", parentPid: 0 }),
      program(74, { command: "gossipcheck daemon -tags role=nginx", executable }),
      program(75, { command: "gossipcheckd -tags role=nginx", executable }),
      program(76, { command: "make nginx", sessionId: 75, parentPid: 74 }),
      program(77, { command: "gossipcheck -file nginx.json check", executable, parentPid: 76 }),
    ]),
    { 1: "other", 74: "own", 75: "own", 76: "other", 77: "own" },
  );
});

Deno.test("a daemon is found by what it is called as or by its executable: either may be unknown", () => {
  const hidden = processEntry({ pid: 74, command: "gossipcheckd -tags role=nginx" });
  const renamed = program(75, { command: "x nginx", executable: "/usr/bin/gossipcheckd" });
  assertEquals(roles([hidden, renamed]), { 74: "own", 75: "own" });
});

Deno.test("as the first process of a container, a daemon adopts services", () => {
  assertEquals(
    roles([
      program(1, { command: "gossipcheckd", parentPid: 0 }),
      program(80, { command: "nginx", parentPid: 1 }),
    ]),
    { 1: "own", 80: "other" },
  );
});

Deno.test("actions and helpers belong to gossipcheck, what they left behind does not", () => {
  const shell = { isOwnShell: true };
  assertEquals(
    roles([
      program(1, { command: "/sbin/init", parentPid: 0 }),
      program(90, { command: "gossipcheckd" }),
      program(91, { command: "sh -c restart nginx", parentPid: 90, ...shell }),
      program(92, { command: "systemctl restart nginx", parentPid: 91, sessionId: 91 }),
      program(93, { command: "ask-password nginx", parentPid: 92, sessionId: 91 }),
      // A subshell of an action whose own shell has ended.
      program(94, { command: "sh -c nginx", parentPid: 1, sessionId: 89, ...shell }),
      program(95, { command: "nginx", parentPid: 94, sessionId: 89 }),
    ]),
    { 1: "other", 90: "own", 91: "own", 92: "own", 93: "own", 94: "own", 95: "other" },
  );
});

Deno.test("a pipeline with gcheck belongs to it, at both of its ends", () => {
  const session = { sessionId: 5, hasTerminal: true, parentPid: 5 };
  assertEquals(
    roles([
      program(5, { command: "bash", ...session, parentPid: 4 }),
      program(10, { command: "jq .nginx", ...session, pipes: [undefined, "pipe:[1]"] }),
      program(11, {
        command: "gcheck -file - check",
        ...session,
        pipes: ["pipe:[1]", "pipe:[2]", undefined],
      }),
      program(12, { command: "grep nginx", ...session, pipes: ["pipe:[2]", "pipe:[3]"] }),
      program(13, { command: "tee nginx.log", ...session, pipes: ["pipe:[3]"] }),
      program(14, { command: "tee nginx.log", ...session, pipes: ["pipe:[4]"] }),
    ]),
    { 5: "own", 10: "own", 11: "own", 12: "own", 13: "own", 14: "other" },
  );
});

Deno.test("this program is found by its pid under any name, and a circle of parents ends", () => {
  assertEquals(
    roles([
      program(7, { command: "gc -file nginx.json local-check", parentPid: 8, sessionId: 7 }),
      program(8, { command: "sh x", parentPid: 7, sessionId: 7 }),
    ], { ownPid: 7 }),
    { 7: "own", 8: "own" },
  );
});
