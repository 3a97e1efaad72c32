/** The review of apt's files agrees with the real apt, and a failure of `patch` names its cause. */
import { assertEquals, assertMatch } from "@std/assert";
import { AptReview } from "../../lib/checks/repairs/reviews/apt.ts";
import { containerTest, succeeds } from "../support/hosts/container_checks.ts";
import { MAKE_DEBS } from "../support/hosts/packages.ts";
import { startDaemon } from "../support/hosts/patching.ts";
import { assertRole } from "../support/hosts/roles.ts";

const SETTING = "/etc/apt/apt.conf.d/99test";
const SOURCE = "/etc/apt/sources.list.d/test.list";

const REPOSITORY = `${MAKE_DEBS}
  make_deb tool 1; dpkg -i /repository/tool.deb; make_deb tool 2; publish one-security
  echo 'Codename: one' >>/repository/Release; mkdir /empty
  echo 'deb [trusted=yes] copy:/repository ./' >/etc/apt/sources.list; apt-get update`;

/** The settings of apt.conf(5) that concern sources or releases. apt accepts these values. */
const RIGHT = [
  'APT::Default-Release "one-security"',
  'APT::Default-Release "one"',
  'APT::Default-Release "/^one(|-security)$/"',
  'APT::Default-Release "on*"',
  'APT::Default-Release "n=one"',
  'APT::Default-Release ""',
  'Binary::apt-cache::APT::Default-Release "one"',
  'APT::Architecture "i386"',
  'APT::Architectures { "amd64"; "arm64"; }',
  'APT::Compressor::xz::Cost "10"',
  'APT::Cache-Start "50000000"',
  'APT::Cache-Grow "2000000"',
  'APT::Cache-Limit "100000000"',
  'Acquire::Check-Date "false"',
  'Acquire::Max-FutureTime "60"',
  'Acquire::Check-Valid-Until "false"',
  'Acquire::Max-ValidTime "60"',
  'Acquire::Min-ValidTime "60"',
  'Acquire::AllowTLS "false"',
  'Acquire::PDiffs "false"',
  'Acquire::By-Hash "force"',
  'Acquire::Source-Symlinks "false"',
  'Acquire::http::Proxy "http://127.0.0.1:9"',
  'Acquire::cdrom::Mount "/empty"',
  'Acquire::gpgv::Options { "--quiet"; }',
  'Acquire::CompressionTypes::Order { "gz"; }',
  'Acquire::GzipIndexes "true"',
  'Acquire::Languages "none"',
  'Acquire::MaxReleaseFileSize "1000000"',
  'Acquire::EnableSrvRecords "false"',
  'Acquire::AllowInsecureRepositories "true"',
  'Acquire::AllowWeakRepositories "true"',
  'Acquire::AllowDowngradeToInsecureRepositories "true"',
  'Dir::Etc::SourceList "/dev/null"',
  'Dir::Etc::Preferences "/dev/null"',
  'Dir::Etc::PreferencesParts "/empty"',
  'Dir::State::Lists "/empty"',
  'Dir::Cache { pkgcache ""; srcpkgcache ""; }',
  'Dir::Ignore-Files-Silently { "old$"; }',
  'RootDir "/"',
];

/** apt rejects these. */
const WRONG = [
  'APT::Default-Release "two"',
  'APT::Default-Release "one"; Dir::Etc::SourceList "/dev/null"',
  'APT::Cache-Start "1000"; APT::Cache-Limit "1000"; Dir::Cache { pkgcache ""; srcpkgcache ""; }',
  'Dir::Etc::SourceList "/etc/passwd"',
  'Dir::Etc::Preferences "/repository/Release"',
  'Dir::State::status "/repository/Release"',
  "APT::Default-Release one two",
];

containerTest("apt is reviewed with its settings and its index", async (host, test) => {
  await host.sh(REPOSITORY);
  const inspect = async (script, { args }) => {
    const { code, stdout } = await host.run({ program: "sh", args: ["-c", script, "sh", ...args] });
    return { code, output: stdout };
  };
  const write = (path, text) => host.run({ program: "tee", args: [path] }, `${text}\n`);
  const review = async (change) => {
    const apt = new AptReview();
    await apt.before([], { host: { inspect } });
    await change();
    const [finding] = await apt.after([], { host: { inspect } });
    return finding === undefined ? "accepted" : finding.isWarning ? "warning" : "rejected";
  };
  const breakSource = async () => {
    const verdict = await review(() => write(SOURCE, "deb copy:/other"));
    await host.sh(`rm ${SOURCE}`);
    return verdict;
  };

  await test.step("a setting is rejected only if apt rejects it, and hides no broken source", async () => {
    for (const setting of [...RIGHT, ...WRONG]) {
      const isRight = RIGHT.includes(setting);
      const verdict = await review(() => write(SETTING, `${setting};`));
      const works = await succeeds(host, "apt-cache policy tool");
      assertEquals([verdict, works], [isRight ? "accepted" : "rejected", isRight], setting);
      if (isRight) assertEquals(await breakSource(), "rejected", setting);
      await host.sh(`rm ${SETTING}`);
    }
  });

  await test.step("a release that awaits its index only warns, and hides no broken source", async () => {
    const source = "/etc/apt/sources.list.d/two.list";
    await host.sh("cp -r /repository /two; sed -i s/one/two/ /two/Release");
    const verdict = await review(async () => {
      await write(source, "deb [trusted=yes] copy:/two ./");
      await write(SETTING, 'APT::Default-Release "two";');
    });
    assertEquals([verdict, await breakSource()], ["warning", "rejected"]);
    assertEquals(await review(() => host.sh("apt-get update")), "accepted");
    assertEquals(await review(() => host.sh(`rm ${source}`)), "rejected");
    assertEquals([await review(() => {}), await breakSource()], ["warning", "rejected"]);
    await host.sh(`rm ${SETTING}`);
  });

  const patch = await startDaemon(host);

  await test.step("a role keeps a right release, and rolls back a wrong one", async () => {
    const role = (name) => ({
      release: {
        type: "file_equals",
        path: SETTING,
        mode: "0644",
        content: `APT::Default-Release "${name}";\n`,
      },
    });
    await assertRole(host, role("one"), /^repaired/);
    await assertRole(host, role("none"), /^fail/);
    await host.sh(`grep '"one"' ${SETTING} && rm ${SETTING}`);
  });

  await test.step("patch -security names the pin that keeps a fix back", async () => {
    const file = "/etc/apt/preferences.d/keep";
    for (
      const [packages, pin, priority] of [
        ["to* other", "version 1", 1001],
        ["tool", "version 2", -1],
      ]
    ) {
      const record = (name) => `Package: ${name}\nPin: ${pin}\nPin-Priority: ${priority}\n`;
      await write("/etc/apt/preferences", record("another"));
      await write(file, `# Why.\n${record(packages)}`);
      const named = `tool is pinned by .?"${pin}.?" with priority ${priority} in ${file}`;
      assertMatch(await patch("-security", 1), new RegExp(named));
    }
    await host.sh(`rm ${file} /etc/apt/preferences`);
  });

  await test.step("the reason for an unsigned repository names the missing key", async () => {
    await host.sh(`export GNUPGHOME=/tmp/keys; mkdir -m 700 $GNUPGHOME
      gpg -q --batch --passphrase '' --quick-generate-key test ed25519
      mkdir /signed; cp /repository/Packages /signed; gpg --clearsign </repository/Release >/signed/InRelease
      gpgconf --kill all; echo 'deb copy:/signed ./' >${SOURCE}`);
    const { reason } = (await patch("-output jsonl", 1)).split("\n").filter((it) =>
      it.startsWith("{")
    )
      .map((line) => JSON.parse(line)).find(({ check }) => check);
    assertMatch(reason, /is not signed.*(NO_PUBKEY|Missing key) [\dA-F]{16}/);
  });
});
