import { assertMatch, assertNotMatch } from "@std/assert";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { formatProblem } from "../problems.ts";
import { loadChecks } from "./load.ts";

/** The warnings and the errors of a file. */
async function messagesOf(text, inlineVariables = []) {
  const found = [];
  const access = { read: () => Promise.resolve(encodeUtf8(text)), list: () => Promise.resolve() };
  await loadChecks({ paths: ["c.yaml"], inlineVariables, warn: (each) => found.push(each) }, access)
    .catch(({ problems }) => found.push(...problems));
  return found.map(formatProblem).join("\n");
}

Deno.test("the habits of Ansible get the form that they have here", async () => {
  const mistakes = {
    "type: package, name: a, state: present": /"state".*write repair: true/,
    "type: package, name: a, state: absent": /write absent: true, and repair/,
    "type: service, name: a, state: stopped": /write running: false/,
    "type: service, name: a, state: reloaded": /as the action/,
    "type: service, name: [a, b]": /into "for"/,
    "type: package, name: a, state: latest": /write latest: true, and repair/,
    "type: package, name: a, install_recommends: false": /write recommends/,
    "type: file_contains, path: /a, check: b, repair: true": /use the type file_lines$/,
    "type: command, command: a, repair: touch /a": /as "action"$/,
    "type: file_exists, path: /a, repair: touch /a": /true or false.*as "action"$/,
    "type: file_contains, path: /a, contains: b": /"contains".*; write check, or all/,
    "type: port, port: 1, b: { type: port, port: 2 }": /"b".*a check of its own: indent it [^,]*$/,
    "type: port, port: 1, repair: true": /no built-in repair/,
    "type: package, name: a, when: x": /write only_if/,
    "type: package, name: a, notify: x": /reload_after.*as action/,
    "type: package, name: a, only_if: role==web": /"only_if": has ==.*write =,/,
    "type: package, name: a, only_if: 'a=b, role !== \"web\"'": /has !==.*write !=,/,
    "type: package, name: a, only_if: a=b or role=~web": /write ~,/,
    "type: package, name: a, only_if: 'key=abc==, b=\"==\", c~a=='": /^$/,
    "type: file_equals, path: /a, content: '{% if a %}'": /Jinja/,
  };
  for (const [fields, expected] of Object.entries(mistakes)) {
    assertMatch(await messagesOf(`a: { ${fields} }`), expected);
  }
  const used = "a: { type: port, port: '{{vars.port}}' }";
  assertMatch(await messagesOf(`vars: { port: 80 }\n${used}`), /under "defaults"/);
  assertMatch(await messagesOf("hosts: all\ntasks: []"), /-target.*\n.*each task as a check/);
  assertMatch(await messagesOf("vars: { type: port, port: 1 }"), /^$/);
  assertMatch(await messagesOf("- hosts: all\n  tasks: []"), /^line 1.*playbook.*-target/);
});

Deno.test("a typo in a section is named, in defaults and in variables", async () => {
  const check = "a: { type: file_exists, path: '/{{vars.port}}' }";
  const mistakes = {
    "targt role=web: { port: 2 }": /not a section .* write "target role=web"/,
    "membr web-1: { port: 2 }": /not a section .* write "member web-1"/,
    "target role=web: { prot: 2 }": /sets "prot", which no check uses; the nearest is "port"/,
    "target role=web: { port: 2, ports: 3, other: 4 }": /^$/,
  };
  for (const [section, expected] of Object.entries(mistakes)) {
    assertMatch(await messagesOf(`defaults:\n  port: 1\n  ${section}\n${check}`), expected);
    assertMatch(await messagesOf(check, [`port: 1\n${section}`]), expected);
  }
});

Deno.test("a typo in a file of variables is named, if it leaves another value in force", async () => {
  const check = "a: { type: file_exists, path: '/{{vars.workers}}' }";
  const typo = /^[^\n]*line 2.* the file sets "wokers", which no check uses; [^\n]* "workers"$/;
  assertMatch(await messagesOf(check, ["workers: 4", "other: 1\nwokers: 6"]), typo);
  assertMatch(await messagesOf(`defaults: { workers: 4 }\n${check}`, ["b: 1\nwokers: 6"]), typo);
  // Another check file may use a variable that a file sets beside the used one.
  assertMatch(await messagesOf(check, ["workers: 4\nworkers2: 1", "workers2: 6"]), /^$/);
  assertMatch(await messagesOf(check, ["workers: 4", "workers: 6\nother: 1"]), /^$/);
});

Deno.test("no message about the syntax of variables quotes a value", async () => {
  const values = ["*", "!", "! ", "!a!", "!%", "@", ">", "%", "a: ", 'a" #"', "!<"];
  for (const value of values) {
    const messages = await messagesOf("a: { type: load }", [`password: ${value}hunter2`]);
    assertMatch(messages, /line 1/, value);
    assertNotMatch(messages, /hunter/);
  }
});
