/**
 * The judge "the consumer": runs a seeded sequence of roles on one host, and believes no result. It logs in
 * through sshd, connects to the services, and at the end reboots the host.
 * @module
 */
import { assert } from "@std/assert";
import { SeededRandom } from "../../sim/simulator/time.ts";
import type { Container } from "./container.ts";
import { succeeds } from "./container_checks.ts";
import { HARDEN_LOGIN_DEFS } from "./login_defs.ts";
import { describeRole, startDaemon } from "./roles.ts";

const USERS = ["anna", "bert", "cleo"];
const KEYS = [0, 1];
const PORTS = { store: 7071, printer: 7072, linked: 7073 };
const PARAMETERS = ["ip_forward", "conf.lo.forwarding", "conf.all.accept_redirects"];

/** The failures that a repair may not fix, and must name. */
const EXEMPT =
  /sshd refuses the home|cannot log in; add "locked|is currently used by process|printer.socket can start it again/;

/** `store` is an alias, `linked` has its file elsewhere, and a socket starts `printer`. */
const SET_UP = `
  mkdir -p /keys /opt/shop /etc/ssh/sshd_config.d; install -d -m 700 /secrets
  for key in ${KEYS.join(" ")}; do ssh-keygen -q -t ed25519 -N '' -f /keys/$key; done
  (umask 077; perl -e 'print crypt("open sesame", q($6$salt))' >/secrets/hash)
  printf '#!/bin/sh\\necho open sesame\\n' | install /dev/stdin /keys/ask
  echo 'use IO::Socket::INET; $s = @ARGV ? IO::Socket::INET->new(LocalAddr => $ARGV[0], Listen => 5, ReuseAddr => 1)
    : IO::Socket::INET->new_from_fd(3, "r+"); while ($c = $s->accept) { print $c "served\\n"; close $c }' >/opt/serve
  unit() { printf '%s\\n' '[Service]' "ExecStart=/usr/bin/perl /opt/serve $2" '[Install]' WantedBy=multi-user.target $3 >$1; }
  unit /opt/shop/linked.service 127.0.0.1:${PORTS.linked}
  unit /lib/systemd/system/shop.service 127.0.0.1:${PORTS.store} Alias=store.service; unit /lib/systemd/system/printer.service
  printf '%s\\n' '[Socket]' ListenStream=127.0.0.1:${PORTS.printer} '[Install]' WantedBy=sockets.target \\
    >/lib/systemd/system/printer.socket
  systemctl -q enable --now /opt/shop/linked.service shop printer.socket
  systemctl -q disable --now postgresql nginx 2>/dev/null || :
  ! sshd -T | grep -qi ^persourcepenalties || echo PerSourcePenalties no >/etc/ssh/sshd_config.d/tests.conf
  systemctl restart ssh`;

/** A check, with the fields that the judge reads. */
// deno-lint-ignore no-explicit-any -- the fields of several types
type Wanted = Record<string, any>;

/** What the first roles of every seed say of two users: a busy one is removed, and both are created again. */
const OPENING: readonly Record<string, Wanted>[] = [
  { anna: { locked: false }, bert: { locked: false } },
  { anna: { absent: true }, bert: { absent: true, end_processes: true } },
  { anna: {}, bert: {} },
];

/** Runs the roles of a seed; with an odd one, on a hardened host. Rejects with the whole story at the first wrong result. */
export async function judgeByConsumer(
  host: Container,
  { seed, rounds }: { seed: number; rounds: number },
): Promise<void> {
  const random = new SeededRandom(seed);
  const story: string[] = [];
  const expect = (holds: boolean, what: string) =>
    assert(holds, `seed ${seed}: ${what}\n${story.join("\n")}`);
  await host.sh(seed % 2 === 1 ? HARDEN_LOGIN_DEFS + SET_UP : SET_UP);
  const keys = (await host.sh("cat /keys/*.pub")).split("\n");
  await startDaemon(host, "-secrets-dir=/secrets");
  const shut = new Set<string>();
  let passed: Wanted[] = [];
  for (let round = 0; round < rounds; round++) {
    for (const name of USERS) {
      if (!await succeeds(host, `id ${name}`)) shut.delete(name);
      else if (OPENING[round]?.[name]?.absent) await host.sh(startProcess(name));
      else story.push(await disturb(host, name, { random, shut }));
    }
    const role = makeRole(random, keys, OPENING[round]);
    const lines = await describeRole(host, role, { withReasons: true });
    story.push(...Object.keys(role).map((name) => `${JSON.stringify(role[name])}: ${lines[name]}`));
    passed = [];
    for (const [name, wanted] of Object.entries(role)) {
      const hasPassed = /^(?:pass|repaired)/.test(lines[name]);
      expect(hasPassed || EXEMPT.test(lines[name]), `${name} was not repaired`);
      if (hasPassed) passed.push(wanted);
      if ((wanted.locked === false && hasPassed) || (wanted.absent && hasPassed)) shut.delete(name);
      const wrong = wanted.type === "user"
        ? await tryLogins(host, wanted, {
          hasPassed,
          keys,
          isShut: shut.has(name) && wanted.locked !== false,
        })
        : hasPassed && await tryUse(host, wanted, { hasBooted: false });
      expect(!wrong, `${name} ${wrong}`);
    }
  }
  await host.reboot();
  for (const wanted of passed) {
    const wrong = wanted.type === "user"
      ? await tryLogins(host, wanted, { hasPassed: true, keys, isShut: false })
      : await tryUse(host, wanted, { hasBooted: true });
    expect(!wrong, `after a reboot, ${wanted.name ?? wanted.path} ${wrong}`);
  }
}

function startProcess(user: string): string {
  return `systemd-run -q --uid=${user} sleep 600`;
}

/** Does what users and administrators do between two roles. */
async function disturb(
  host: Container,
  name: string,
  { random, shut }: { random: SeededRandom; shut: Set<string> },
): Promise<string> {
  const pam = random.pick(["yes", "no"]);
  const lock = `usermod -L -e 1 ${name}`;
  const busy = startProcess(name);
  const script = random.pick([
    busy,
    busy,
    lock,
    `usermod -L ${name}`,
    `chmod ${random.pick(["777", "755"])} ~${name}`,
    `chmod -f 666 ~${name}/.ssh/authorized_keys || :`,
    `echo UsePAM ${pam} >/etc/ssh/sshd_config.d/pam.conf; systemctl reset-failed; systemctl restart ssh`,
  ]);
  if (script === lock) shut.add(name);
  await host.sh(script);
  return script;
}

function makeRole(
  random: SeededRandom,
  keys: readonly string[],
  fixed: Record<string, Wanted> = {},
): Record<string, Wanted> {
  const maybe = (fields: object) => random.chance(0.5) ? fields : {};
  const either = () => random.chance(0.5);
  const users = USERS.map((name) => ({
    type: "user",
    name,
    ...fixed[name]?.absent
      ? fixed[name]
      : !fixed[name] && random.chance(0.3)
      ? { absent: true, ...maybe({ end_processes: true }) }
      : {
        ssh_keys: [random.pick(keys)],
        ...maybe({ only_these_keys: true }),
        ...maybe({ password_hash: "{{secrets.hash}}" }),
        ...random.pick([{}, {}, { locked: false }, { locked: true }]),
        ...fixed[name],
      },
  }));
  const isPrinting = random.chance(0.3);
  const checks: Wanted[] = [
    ...users,
    ...["store", "linked"].map((name) => ({
      type: "service",
      name,
      running: either(),
      enabled: either(),
    })),
    ...isPrinting
      ? [
        { type: "service", name: "printer.service", masked: false },
        { type: "service", name: "printer.socket", depends_on: "printer.service" },
        {
          type: "service",
          name: "printer",
          running: true,
          enabled: true,
          depends_on: "printer.socket",
        },
      ]
      : [{ type: "service", name: "printer", running: false, enabled: false, masked: either() }],
    ...PARAMETERS.map((name, index) => ({
      type: "kernel_param",
      name: `net.ipv4.${name}`,
      value: Number(random.chance(index === 0 ? 0.7 : 0.5)),
      ...index > 0 && { depends_on: `net.ipv4.${PARAMETERS[0]}` },
    })),
    {
      type: "mount",
      path: "/srv/cache",
      ...random.chance(0.25)
        ? { absent: true }
        : { source: "tmpfs", filesystem: "tmpfs", options: [random.pick(["ro", "rw"])] },
    },
  ];
  return Object.fromEntries(
    checks.map((each) => [each.name ?? each.path, { ...each, recheck: "1s" }]),
  );
}

/** What is wrong with the logins of a user. Access that a role takes away is gone also if its check fails. */
async function tryLogins(
  host: Container,
  wanted: Wanted,
  { hasPassed, keys, isShut }: { hasPassed: boolean; keys: readonly string[]; isShut: boolean },
): Promise<string | undefined> {
  const logsIn = (options: string) =>
    succeeds(
      host,
      `SSH_ASKPASS=/keys/ask SSH_ASKPASS_REQUIRE=force ssh -o StrictHostKeyChecking=no ${options} ${wanted.name}@127.0.0.1 true`,
    );
  const isClosed = wanted.absent || wanted.locked === true || isShut;
  for (const [index, key] of keys.entries()) {
    const isWanted = wanted.ssh_keys?.includes(key);
    const expected = isClosed || (!isWanted && wanted.only_these_keys)
      ? false
      : (isWanted && hasPassed) || undefined;
    if (expected === undefined || await logsIn(`-o BatchMode=yes -i /keys/${index}`) === expected) {
      continue;
    }
    return expected ? "cannot log in with its key" : `can log in with the key ${index}`;
  }
  if (isClosed && hasPassed && wanted.locked === undefined && !wanted.absent) {
    return "passes, and is locked";
  }
  const needsPassword = hasPassed && !isClosed && wanted.password_hash;
  if (needsPassword && !await logsIn("-o PubkeyAuthentication=no")) {
    return "cannot log in with its password";
  }
}

/** What is wrong for a user of a service, a parameter or a mount. */
async function tryUse(
  host: Container,
  wanted: Wanted,
  { hasBooted }: { hasBooted: boolean },
): Promise<string | undefined> {
  const { type, name, path } = wanted;
  if (type === "kernel_param") {
    const value = await host.sh(`sysctl -n ${name}`);
    return value === String(wanted.value) ? undefined : `is ${value}`;
  }
  if (type === "mount") {
    const found = await host.sh(
      `mountpoint -q ${path} || exit 0; if touch ${path}/x; then echo rw; else echo ro; fi`,
    );
    return found === (wanted.options?.[0] ?? "") ? undefined : `is mounted "${found}"`;
  }
  if (!(name in PORTS)) return undefined;
  const expected = hasBooted ? wanted.enabled : wanted.running;
  const connect = `timeout 2 bash -c 'grep -q served </dev/tcp/127.0.0.1/${PORTS[name]}'`;
  const isServed = await succeeds(
    host,
    expected ? `for try in 1 2 3 4 5 6 7 8; do ${connect} && exit; sleep 1; done; false` : connect,
  );
  return isServed === expected ? undefined : isServed ? "answers" : "does not answer";
}
