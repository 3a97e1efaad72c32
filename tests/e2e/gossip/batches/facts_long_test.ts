/** Facts of this machine, and of others as far as one can pretend to be them. */
import { assertEquals, assertMatch } from "@std/assert";
import { ask } from "../../../support/hosts/ask_host.ts";
import { TestCluster } from "../../../support/cluster.ts";
import {
  canMakeMachine,
  onMachine,
  type OtherMachine,
} from "../../../support/hosts/other_machine.ts";
import { eventually, mustRun } from "../../../support/process.ts";

async function sh(command: string): Promise<string> {
  return (await mustRun({ program: "/bin/sh", args: ["-c", command] })).trimEnd();
}

Deno.test("facts: what the tools of this machine say", async () => {
  const [answer] = await ask([{ do: "facts" }]);
  const { os, arch, kernel, cores, memory } = answer?.result ?? {};
  assertEquals(
    [os, arch, kernel, cores],
    [
      await sh(". /etc/os-release; echo $ID"),
      await sh("uname -m"),
      await sh("uname -r"),
      await sh("getconf _NPROCESSORS_ONLN"),
    ],
  );
  const totalBytes = 1024 * Number(await sh("awk '/^MemTotal/ { print $2 }' /proc/meminfo"));
  const gibibytes = parseFloat(String(memory)) * { M: 2 ** -10, G: 1, T: 2 ** 10 }[
    String(memory).slice(-1)
  ]!;
  // The kernel keeps a part for itself.
  const share = totalBytes / 2 ** 30 / gibibytes;
  assertEquals(share > 0.8 && share <= 1.01, true, `${memory} installed, ${totalBytes} bytes free`);
});

/** A container with Alpine, without the tools of systemd. */
const ALPINE: OtherMachine = {
  prepare: `
    rm -f /var/lib/dpkg/status /usr/bin/systemd-detect-virt /etc/os-release
    mkdir -p /usr/lib/apk/db /run/openrc
    echo P:musl >/usr/lib/apk/db/installed
    printf 'NAME="Alpine Linux"\\nID=alpine\\nVERSION_ID=3.22.1\\n' >/etc/os-release
    touch /run/.containerenv
  `,
};

Deno.test({
  name: "a cluster of two distributions: facts are shown, and select members before and at a batch",
  ignore: !canMakeMachine(),
  async fn() {
    await using cluster = new TestCluster();
    const here = await cluster.add("here", { tags: { role: "web" } });
    await cluster.add("there", { wrap: (line) => onMachine(ALPINE, line) });
    await cluster.together();

    const { stdout: text } = await here.gcheck(["facts"]);
    assertMatch(text, /^os +alpine +there$/m);
    assertMatch(text, /^cores +\d+$/m);
    const shown = await here.gcheck(["-output=jsonl", "-target=package_manager=apk", "facts"]);
    const { name, facts } = JSON.parse(shown.stdout);
    // The machine that the test runs on may be a container of Docker, which then stands first.
    assertMatch(facts.virtualization, /^(podman|docker)$/);
    assertEquals([name, facts.os_version, facts.init], ["there", "3.22.1", "openrc"]);

    const file = cluster.writeChecks("checks.json", {
      always: { type: "file_exists", path: "/" },
      only_there: { type: "file_exists", path: "/", only_if: "os=alpine and os_version>=3.9" },
    });
    const cases: readonly (readonly [string, string[]])[] = [
      ["os=alpine", ["there"]],
      ["not os~^alp, cores>=1", ["here"]],
      ["os_version>=3.22 or role=web, memory>1M", ["here", "there"]],
    ];
    for (const [target, expected] of cases) {
      const { code, report } = await cluster.check(file, [`-target=${target}`]);
      assertEquals([code, report.nodes.map(({ node }) => node)], [0, expected], target);
      const preview = await here.gcheck(["-output=jsonl", `-target=${target}`, "list-members"]);
      const names = preview.stdout.trimEnd().split("\n").map((line) => JSON.parse(line).name);
      assertEquals(names, expected, target);
    }
    const { result } = await cluster.check(file, []);
    assertEquals(result("here", "only_there")?.status, "skipped");
    assertEquals(result("there", "only_there")?.status, "pass");

    const bad = await here.gcheck([`-file=${file}`, "-target=role~'a('", "check"]);
    assertEquals([bad.code, bad.stdout], [2, ""]);
    assertMatch(
      bad.stderr,
      /^gcheck: flag -target: the regular expression "a\(" is not valid: .*\n$/,
    );
  },
});

Deno.test({
  name: "facts: a derived distribution names the release that it is based on",
  ignore: !canMakeMachine(),
  async fn() {
    const prepare = `rm -f /etc/os-release
      printf '%s\\n' ID=linuxmint VERSION_CODENAME=wilma UBUNTU_CODENAME=noble >/etc/os-release`;
    await using cluster = new TestCluster();
    const mint = await cluster.add("mint", { wrap: (line) => onMachine({ prepare }, line) });
    await eventually(async () => {
      const { facts } = JSON.parse((await mint.gcheck(["-output=jsonl", "facts"])).stdout);
      assertEquals([facts.os_codename, facts.os_base_codename], ["wilma", "noble"]);
    });
  },
});
