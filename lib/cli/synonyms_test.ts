import { assert, assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { CLIENT_FLAGS } from "./client_flags.ts";
import { parseClientArguments } from "./client_settings.ts";
import { COMMANDS, findCommand } from "./definitions/groups.ts";
import { COMMAND_ADVICE, COMMAND_SYNONYMS, FLAG_SYNONYMS, STEP_SYNONYMS } from "./synonyms.ts";

const errorOf = (line: string) => assertThrows(() => parseClientArguments(line.split(" "))).message;

Deno.test("a guess gets a suggestion that is valid for its command, and no change for a question", () => {
  for (
    const [line, hint] of [
      ["nodes", 'use "gcheck list-members"'],
      ["logs -f", 'use "gcheck history"'],
      ["exec uptime", 'use "gcheck run"'],
      ["watch", 'use "gcheck status -watch"'],
      ["cp a b", 'use "gcheck copy"'],
      ["match", '"gcheck help" lists the commands'],
      ["fun", '"gcheck help" lists the commands'],
      ["ptach", "the nearest known one is patch"],
      ["check -f a", "use -file"],
      ["-f a check", "use -file"],
      ["status -f", "use -watch"],
      ["status -follow", "use -watch"],
      ["status --verbose", "use -v"],
      ["reboot -f", '"gcheck help reboot" shows its flags'],
      ["history -forc", '"gcheck help history" shows its flags'],
      ["schedule list -evry 1m", '"gcheck help schedule" shows its flags'],
      ["schedule add a -evry 1m", "the nearest known one is -every"],
      ["status -target web-2", "use -nodes web-2"],
      ["status -target web-*", "use -nodes 'web-*'"],
      ["history -n 5", "-n: use -since for a period"],
      ["results -n 5", "-n: use -since for a period"],
      ["run -n 5 uptime", "-n: use -limit 5 for a sample"],
      ["status -n 5", '"gcheck help status" shows its flags'],
      ["status -n web-1", "-n: use -nodes"],
      ["reboot -n", "-n: use -dry-run"],
      ["patch -n web-1", "-n: use -dry-run for a preview, or -nodes for members"],
      ["patch -check", "flag -check does not apply to patch: use -dry-run"],
      ["status -every x", "flag -every does not apply to status"],
      ["forget a -dry-run", "it has no dry run"],
      ["schedule remove a -dry-run", "it has no dry run"],
      ["install htop", '"gcheck help package"'],
      ["get nodes", '"gcheck list-members"'],
      ["describe web-1", '"gcheck status -v -nodes NAME"'],
      ["restart nginx", "systemctl restart NAME"],
      ["check a -l web-1", "use -nodes web-1 "],
      ["check a -l role=web", "use -target"],
      ["history -l web-1", "use -nodes web-1 "],
      ["check a --limit web-1", "use -nodes web-1 "],
      ["check a --limit=web-*", "use -nodes 'web-*' "],
      ["status --limit web-1", "use -nodes web-1 "],
      ["status --limit 5", "leave it out"],
      ["check a --tags web", "such as role=web"],
      ["check a -e port=80", "use -var"],
      ["check a --syntax-check", '"gcheck validate FILE"'],
      ["init production", "-cluster-name"],
      ["apply -f a", 'write "gcheck apply FILE"'],
      ["web.yaml", '"gcheck plan web.yaml" to preview the file, and "gcheck deploy web.yaml"'],
      ["playbook site.yml", 'use "gcheck deploy"'],
      ["doctor", '"gossipcheckd -check-config"'],
      ["undeploy web", '"gcheck schedule remove NAME"'],
      ["vault", 'use "gcheck secret set"'],
      ["role", '"gcheck help roles"'],
      ["rollout status", '"gcheck deploy FILE"'],
      ["revert web", '"gcheck rollback NAME"'],
      ["label web-1 a=b", 'use "gcheck tags set"'],
      ["delete web", '"gcheck schedule remove NAME"'],
      ["reload nginx", "systemctl reload NAME"],
      ["start nginx", "systemctl start NAME"],
      ["test web.yaml", 'use "gcheck local-check"'],
      ["check a -C", "use -dry-run"],
      ["deploy a -C", 'use "gcheck plan"'],
      ["deploy a --check", 'use "gcheck plan"'],
      ["deploy a -dry-run", 'use "gcheck plan"'],
      ["plan a -dry-run", "plan changes nothing"],
      ["status -vvv", "use -v"],
      ["run --user app id", "runuser -u USER"],
      ["deploy a -i hosts", "no inventory file"],
      ["schedule add web web.yaml", "a check file needs the flag -file"],
      ["schedule rm a", 'use "gcheck schedule remove"'],
      ["schedule get a", 'use "gcheck schedule show"'],
      ["schedule status", 'use "gcheck status"'],
      ["schedule lsit", "the nearest known one is list"],
      ["schedule fun", "expected add, list"],
      ["tags list", 'use "gcheck list-members"'],
      ["maintenance list", 'use "gcheck silence list"'],
    ]
  ) assertStringIncludes(errorOf(line), hint);
});

Deno.test("each synonym stands for a command, step or flag that exists, and hides none", () => {
  for (const [line, words] of Object.entries(COMMAND_SYNONYMS)) {
    const [name, next] = line.split(" ");
    const { flags, steps } = COMMANDS[name];
    assert(next === undefined || steps?.[next] || flags[next.slice(1)], line);
    assertEquals(words.filter(findCommand), []);
  }
  for (const [word, advice] of Object.entries(COMMAND_ADVICE)) {
    assertEquals(findCommand(word), undefined);
    for (const [, name, next] of advice.matchAll(/"gcheck ([a-z-]+) ?([a-z]*)/g)) {
      assert(COMMANDS[name].steps ? COMMANDS[name].steps[next] : true, advice);
    }
  }
  for (const [line, guesses] of Object.entries(STEP_SYNONYMS)) {
    const [name, step] = line.split(" ");
    assert(step === undefined ? COMMANDS[name] : COMMANDS[name].steps[step], line);
    for (const guess of guesses) assertStringIncludes(errorOf(guess), `"gcheck ${line}"`);
  }
  assertEquals(Object.values(FLAG_SYNONYMS).flat().filter((flag) => !(flag in CLIENT_FLAGS)), []);
});
