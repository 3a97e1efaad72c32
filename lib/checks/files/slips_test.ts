import { assertMatch } from "@std/assert";
import { encodeUtf8 } from "../../base/utf8.ts";
import { formatProblem } from "../parse.ts";
import { loadChecks } from "./load.ts";

/** The warnings and the errors of a file. */
async function messagesOf(text) {
  const found = [];
  const access = { read: () => Promise.resolve(encodeUtf8(text)), list: () => Promise.resolve() };
  await loadChecks({ paths: ["c.yaml"], warn: (each) => found.push(each) }, access)
    .catch(({ problems }) => found.push(...problems));
  return found.map(formatProblem).join("\n");
}

Deno.test("the habits of Ansible get the form that they have here", async () => {
  const slips = {
    "type: package, name: a, state: present": /"state".*write repair: true/,
    "type: package, name: a, state: absent": /write absent: true, and repair/,
    "type: service, name: a, state: stopped": /write running: false/,
    "type: service, name: a, state: reloaded": /as the action/,
    "type: service, name: [a, b]": /into "for"/,
    "type: package, name: a, state: latest": /write latest: true, and repair/,
    "type: package, name: a, install_recommends: false": /write recommends/,
    "type: package, name: a, when: x": /write only_if/,
    "type: package, name: a, notify: x": /reload_after.*as action/,
    "type: package, name: a, only_if: role==web": /"only_if": has ==.*write =,/,
    "type: package, name: a, only_if: 'a=b, role !== \"web\"'": /has !==.*write !=,/,
    "type: package, name: a, only_if: a=b or role=~web": /write ~,/,
    "type: package, name: a, only_if: 'key=abc==, b=\"==\", c~a=='": /^$/,
    "type: file_equals, path: /a, content: '{% if a %}'": /Jinja/,
  };
  for (const [fields, expected] of Object.entries(slips)) {
    assertMatch(await messagesOf(`a: { ${fields} }`), expected);
  }
  assertMatch(await messagesOf("- hosts: all\n  tasks: []"), /^line 1.*playbook.*-target/);
});
