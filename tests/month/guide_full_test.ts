/**
 * Types the guide's `sh` blocks, and the pages about access, the cluster, patches and upgrades, on the laptop of
 * the README's quick start. Each command must end with its exit code. `documents_full_test.ts` compares outputs.
 * A role that needs software which these hosts lack is a stand-in here; `tests/recipes/` runs the real one.
 */
import { assertEquals } from "@std/assert";
import { pagesIn } from "../../scripts/docs/pages.ts";
import { stepsOf } from "../support/hosts/document.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { makeKernel } from "../support/hosts/patching.ts";
import { connect } from "../support/hosts/service_hosts.ts";
import { PROJECT } from "../support/programs.ts";
import { MISSING } from "./company.ts";
import { bootQuickStart, readPage, typeLine } from "./quick_start.ts";

const FOLDER = "/root/fleet";

/** Shell functions for the scripts below. `role NAME [TEXT]` writes a stand-in. */
const FUNCTIONS = `
role() { echo "conf: { type: file_equals, path: /etc/$1.conf, content: '\${2:-1}', mode: '0644', repair: true }" >$1.yaml; }
list_keys() { gcheck keys list | grep -Eow '[0-9a-f]{16}' | sort -u; }
on() { host=$1; shift; ssh root@$host "$@"; }
await_members() { for try in $(seq 120); do [ "$(gcheck list-members | grep -c ' alive ')" != $1 ] || return 0; sleep 1; done; false; }
`;

/**
 * The pages in the order of their typing.
 * - `isWhole`: its `console` blocks are typed too.
 * - `files`: the files of the page that it uses.
 * - `before`: by the start of a command, the script that precedes it. "" precedes the page.
 * - `words`: by a placeholder, what a reader would type instead.
 * - `statuses`: by a part of a command, its exit code if that is not 0.
 * - `skips`: the commands that are not for this cluster.
 */
const PAGES = {
  "patch.md": {
    isWhole: true,
    files: ["web.yaml", "weekly.yaml"],
    before: {
      "":
        `on web-2 'echo "http: 127.0.0.1:3507" >>/etc/gossipcheck/config.d/cluster.yaml; systemctl restart gossipcheck'
        await_members 3
        gcheck -target role=web run 'apt-get update -qq && apt-get install -y -qq nginx && systemctl enable --now nginx'
        gcheck deploy web.yaml -target role=web -every 1m -yes`,
    },
    statuses: { "patch -dry-run": 1 },
  },
  "alerts.md": {
    files: ["slack.yaml"],
    before: { "": "sed -i 's,webhook: .*,webhook: http://laptop:9000/chat,' slack.yaml" },
  },
  "commands.md": {
    before: {
      "": `echo 'test "$1 $2" = "v1.4 --restart"' >deploy.sh; echo 'select 1' >migration.sql
        gcheck run 'mkdir -p /srv/app; ln -s /bin/true /usr/local/bin/make
          printf "#!/bin/sh\\ngrep select\\n" | install /dev/stdin /usr/local/bin/psql'`,
    },
  },
  "copy.md": {
    files: ["prune.sh"],
    before: {
      "":
        `echo 'events {}' >nginx.conf; echo A=1 >app.env; mkdir v3; printf '#!/bin/sh\\n' | install /dev/stdin v3/migrate
        gcheck run 'groupadd app; mkdir -p /etc/app /etc/nginx /srv/releases /var/log/nginx; echo a >>/var/log/nginx/error.log'`,
    },
  },
  "cookbook.md": {
    before: {
      "": `for name in certificates backup replica container; do role $name; done`,
    },
    words: { "role=replica": "role=db", "role=shop": "role=db" },
  },
  "deploy.md": {
    before: {
      "": "role app; gcheck deploy app.yaml -target role=web -yes; role app 2",
    },
    words: {
      "4f9k2xq": "$(gcheck deployments | awk '/release 1.4/ { print $1; exit }')",
      "web-3": "web-2",
    },
  },
  "recipes.md": {
    before: {
      "": `role packages; on db-1 'useradd postgres; ln -sf /bin/true /usr/local/bin/psql'`,
    },
  },
  "roles.md": {
    before: {
      "gcheck add -repair -nodes web-1 -file web.yaml package": `rm web.yaml
        on web-1 'useradd --system shop; echo A=1 >/etc/shop.env
          printf "[Service]\\nExecStart=sleep infinity\\n" >/etc/systemd/system/shop.service; systemctl start shop'`,
    },
  },
  "schedules.md": {
    before: {
      "": `role nightly
        echo 'motd: { type: file_exists, path: /etc }
release: { type: file_exists, path: /etc }
page: { type: http, url: "http://127.0.0.1/" }' >web.yaml
        echo 'disk: { type: file_exists, path: /etc }' >base.yaml
        gcheck deploy web.yaml -yes; gcheck deploy base.yaml -nodes '*' -yes`,
    },
  },
  "secrets.md": { before: { "": "echo certificate >shop.crt; echo key >shop.key" } },
  "silences.md": {},
  "targets.md": {
    before: { "gcheck facts": "gcheck tags set role=web -nodes web-2" },
  },
  "access.md": {
    isWhole: true,
    before: {
      "gcheck -server tls://web-2": `on web-2 'cat /etc/web-2.crt' >/etc/web-2.crt
        on web-2 'printf "cli-tls-cert: /etc/web-2.crt\\ncli-tls-key: /etc/web-2.key\\n" >/etc/gossipcheck/config.yaml
          systemctl restart gossipcheck'; await_members 3`,
      "gcheck keygen -out new.key": "list_keys >old.id",
    },
    words: {
      "openssl req": "ssh root@web-2 openssl req",
      "db266e1a18df49d1": "$(list_keys | grep -vf old.id)",
      "5773803236cab701": "$(cat old.id)",
    },
    statuses: { "ci.token run uptime": 4 },
    // The section that turns signatures on.
    skips: /deploy\.key|trusted|app\.json|audit\.log/,
  },
  "fleet-file.md": {
    files: ["fleet.yaml", "checks/web.yaml", "staging.yaml"],
    before: {
      "": `sed s/staging/production/ staging.yaml >production.yaml
        mkdir values; echo '{}' | tee values/staging.yaml >values/production.yaml
        gcheck tags set env=staging -nodes web-1; gcheck tags set env=production -nodes web-2
        cp /etc/web-2.crt ca.crt; for role in view admin; do gcheck token create $role -role $role -out $role.token; done
        gcheck keygen -sign -name ci -out ci.key >>operators; gcheck keys trust operators -yes`,
    },
    words: { "lb-1": "web-2" },
  },
  "upgrading.md": {
    isWhole: true,
    files: ["upgrade.yaml"],
    words: { "https://your.server": "http://laptop:9000", "results ID": "results" },
    // tests/distributions/quick_start_full_test.ts types these on the same cluster.
    skips: /task build|install-ssh|systemctl restart/,
  },
  "cluster.md": {
    isWhole: true,
    before: {
      // The page starts a cluster by hand. That is the second site, and web-2 stays as the first.
      // These two schedules would lose their voters.
      "": `for name in nightly weekly; do gcheck schedule remove $name; done
        for host in web-1 db-1; do on $host gcheck leave || [ $? = 3 ]; done
        for host in web-1 db-1; do on $host 'rm -r /var/lib/gossipcheck; cat >operators' <operators; done
        tar -cC ~ .ssh/id_ed25519 .ssh/config .ssh/known_hosts | on db-1 tar -x`,
      "gcheck forget": `rm -r ~/.config/gossipcheck
        gcheck connect eu -server ssh://db-1 -trusted-keys operators
        gcheck connect shop -server ssh://web-2 -trusted-keys operators`,
      "gcheck -cluster all": "gcheck -cluster eu deploy base.yaml -nodes '*' -yes",
    },
    words: { "web-7": "web-1", "batch-*": "db-*" },
  },
};

/** The pages whose `sh` blocks need no cluster, or start their own. */
const OTHERS = ["host-recipes.md", "install.md", "tutorial.md", "web-ui.md"];

/** The commands of a page, each with the host of its prompt. */
function listCommands(name, { isWhole = false } = {}) {
  return readPage(`docs/guide/${name}`).matchAll(/^```(sh|console)\n([^]*?)^```/gm)
    .flatMap(([, language, block]) => {
      const lines = block.replace(/\\\n */g, "").trimEnd().split("\n");
      if (language === "sh") return lines.map((command) => ({ command }));
      return lines.flatMap((line) => {
        const [, host, command] = /^([a-z][\w-]*)?[$] (.*)/.exec(line) ?? [];
        return isWhole && command ? { host, command } : [];
      });
    }).toArray();
}

Deno.test("each page of the guide with a sh block is typed", () => {
  const names = pagesIn(PROJECT).flatMap((path) => /^docs\/guide\/(.*)/.exec(path)?.[1] ?? []);
  const untyped = names.filter((name) => !(name in PAGES) && !OTHERS.includes(name));
  assertEquals(untyped.filter((name) => listCommands(name).length > 0), []);
});

Deno.test(`the guide works after the quick start${MISSING ? ` (needs ${MISSING})` : ""}`, {
  ignore: MISSING !== undefined,
}, async (test) => {
  await using hosts = await bootQuickStart();
  const [laptop, web1, web2, db] = hosts.all;
  await laptop.sh(`touch /pager /chat /answers
    systemd-run --quiet ${Deno.execPath()} run -A --no-config ${PROJECT}tests/month/office.ts`);
  // A kernel, for which `patch` reboots the member that the laptop is logged in to.
  for (const host of [web1, web2]) await host.sh(`${MAKE_DEBS}\n${makeKernel(1)}; publish`);
  const boots = new Map(hosts.all.map((host) => [host, host.boots]));
  let cabling = Promise.resolve();
  const timer = setInterval(() => {
    for (const [host, before] of boots) {
      if (host.boots === before) continue;
      boots.set(host, host.boots);
      cabling = cabling.then(() => host.rebooted(before)).then(() => connect(hosts.all, host));
    }
  }, 200);
  using _timer = { [Symbol.dispose]: () => clearInterval(timer) };

  for (const [name, page] of Object.entries(PAGES)) {
    const { files = [], before = {}, words = {}, statuses = {}, skips } = page;
    await test.step(name, async () => {
      const steps = stepsOf(readPage(`docs/guide/${name}`));
      for (const file of files) {
        const args = ["-Dm644", "/dev/stdin", `${FOLDER}/${file}`];
        await laptop.run(
          { program: "install", args },
          steps.find((it) => it.name === file).content,
        );
      }
      const wrong = [];
      const type = async (line, { host, status = 0, shown = line } = {}) => {
        const place = { "web-1": web1, "db-1": db }[host];
        const { code, screen } = await typeLine(
          place ?? laptop,
          place ? "/root" : FOLDER,
          FUNCTIONS + line,
        );
        if (code !== status) wrong.push(`$ ${shown}\n${screen}exit code ${code}`);
      };
      const due = new Map(Object.entries(before));
      for (const { host, command } of listCommands(name, page)) {
        if (skips?.test(command)) continue;
        for (const [start, script] of due) {
          if (!command.startsWith(start)) continue;
          due.delete(start);
          await type(`set -e; ${script}`, { shown: script });
        }
        const line = Object.entries(words)
          .reduce((text, [word, by]) => text.replaceAll(word, () => by), command);
        const status = Object.entries(statuses).find(([part]) => command.includes(part))?.[1];
        await type(line, { host, status });
      }
      assertEquals([wrong.join("\n\n"), [...due.keys()]], ["", []]);
    });
  }
  await cabling;
  assertEquals(hosts.all.map((host) => host.boots - laptop.boots), [0, 1, 1, 0]);
});
