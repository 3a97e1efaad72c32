/**
 * Booted containers on one network, for the tests of what `deno task release` has written.
 * @module
 */
import { assertEquals } from "@std/assert";
import { exists } from "../../../lib/base/deno/storage/exists.ts";
import { TARGETS } from "../../../scripts/release/targets.ts";
import { type CommandResult, eventually, mustRun } from "../process.ts";
import { PROJECT } from "../programs.ts";
import { Container, missingForContainer } from "./container.ts";

/** The folder of the release. */
export const RELEASE = `${PROJECT}dist/release`;
/** Options of `eventually` for what services do. */
export const WAIT = { timeoutMs: 90_000 };

/** What the tests of the release lack here; `undefined` if nothing. */
export const MISSING: string | undefined = exists(`${RELEASE}/SHA256SUMS`)
  ? await missingForContainer()
  : "deno task release";

/** Registers a test that needs the release and containers, and perhaps `lacking`. */
export function testRelease(
  name: string,
  test: (context: Deno.TestContext) => Promise<void>,
  lacking?: string,
): void {
  const missing = MISSING ?? lacking;
  const because = missing === undefined ? "" : ` (skipped: needs ${missing})`;
  Deno.test(name + because, { ignore: missing !== undefined }, test);
}

/** The path of this platform's package or tarball. */
export function releaseFile(extension: ".deb" | ".rpm" | ".tar.gz"): string {
  const { deb, rpm, triple } = TARGETS.find(({ triple }) => triple === Deno.build.target)!;
  const end = { ".deb": deb, ".rpm": rpm, ".tar.gz": triple }[extension] + extension;
  return `${RELEASE}/${
    Array.from(Deno.readDirSync(RELEASE)).find(({ name }) => name.endsWith(end))?.name
  }`;
}

/** Containers in the order of their names. Disposing ends them. */
export interface Hosts<Names extends readonly string[]> extends AsyncDisposable {
  readonly all: { readonly [Index in keyof Names]: Container };
}

/** Boots hosts with these names, at 192.0.2.1, 192.0.2.2 and so on. They can read `shared`. */
export async function bootHosts<const Names extends readonly string[]>(
  names: Names,
  shared: readonly string[] = [],
  root?: () => Promise<string>,
  { docker = false } = {},
): Promise<Hosts<Names>> {
  await using starting = new AsyncDisposableStack();
  const all: Container[] = [];
  for (const name of names) {
    const host = starting.use(await Container.start({ boot: true, shared, root, docker }));
    await host.sh(`echo ${name} >/etc/hostname; hostname ${name}`);
    all.push(host);
    await connect(all, host);
  }
  const started = starting.move();
  return { all: all as Hosts<Names>["all"], [Symbol.asyncDispose]: () => started.disposeAsync() };
}

/** A process with a network namespace of its own. */
type Place = Pick<Container, "pid">;

/** Gives a host a link to each of the others; the kernel may have no bridges. A host that is gone leaves a gap. */
export async function connect(all: readonly (Place | undefined)[], host: Place): Promise<void> {
  const ip = ({ pid }: Place, command: string) =>
    mustRun({ program: "nsenter", args: ["-n", "-t", pid, "ip", ...command.split(" ")] });
  const address = (each: Place) => `192.0.2.${all.indexOf(each) + 1}`;
  for (const other of all) {
    if (other === undefined || other === host) continue;
    // The link from before a reboot may still exist.
    await ip(other, `route flush ${address(host)}`);
    await ip(host, `link add to${other.pid} type veth peer name to${host.pid} netns ${other.pid}`);
    for (const [from, to] of [[host, other], [other, host]] as const) {
      await ip(from, `address add ${address(from)} peer ${address(to)} dev to${to.pid}`);
      await ip(from, `link set to${to.pid} up`);
    }
  }
}

/** Runs the installed `gcheck` with arguments that blanks separate. */
export function gcheck(host: Container, args: string, input = ""): Promise<CommandResult> {
  return host.run({ program: "gcheck", args: args.split(" ") }, input);
}

/** A property of the daemon's unit. */
export function property(host: Container, name: string): Promise<string> {
  return host.sh(`systemctl show --value -p ${name} gossipcheck`);
}

/** Waits until a host lists this number of members as alive. */
export function awaitMembers(host: Container, count: number): Promise<void> {
  return eventually(async () => {
    assertEquals((await host.sh("gcheck list-members")).match(/ alive /g)?.length, count);
  }, WAIT);
}

/** Serves a folder on port 8000 of a host, and waits until it answers there. */
export async function serve(host: Container, folder: string): Promise<void> {
  await host.sh(`systemd-run --quiet python3 -m http.server --directory ${folder} 8000`);
  await eventually(() => host.sh("curl -fsS http://127.0.0.1:8000/"), WAIT);
}
