/**
 * A picture of a host, taken with its own tools, and the differences between two.
 * @module
 */
import type { Container } from "../container.ts";

/** By `KIND NAME`, such as `package lib` or `unit db`: its state. */
export type Picture = ReadonlyMap<string, string>;

/** Something that has come, gone or changed. */
export interface Difference {
  readonly kind: "package" | "unit" | "user" | "group" | "file";
  readonly name: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

const SCRIPT = `
  if [ -s /var/lib/dpkg/status ]; then
    dpkg-query -W -f 'package \${Package} \${Version} \${db:Status-Status}\\n' | sed '/ not-installed$/d; s/ installed$//'
  else
    rpm -qa --qf 'package %{NAME} %{VERSION}-%{RELEASE}\\n'
  fi
  if [ -d /run/systemd/system ]; then
    systemctl show -p Id,MainPID --state=running '*.service' |
      awk -F = '$1 == "MainPID" { pid = $2 } $1 == "Id" && pid { print "unit", $2, pid }' | sed 's/[.]service / /'
  fi
  sed 's/^/user /; s/:/ /' /etc/passwd
  sed 's/^/group /; s/:/ /' /etc/group
  find /etc -type l -printf 'file %p %l\\n' -o -type f -printf 'file %p %m %U %G %s %T@\\n'
`;

/** Takes a picture. A unit is in it while it runs, with its main process. */
export async function takePicture(host: Container): Promise<Picture> {
  return new Map(
    (await host.sh(SCRIPT)).split("\n").map((line) => {
      const [kind, name, ...state] = line.split(" ");
      return [`${kind} ${name}`, state.join(" ")];
    }),
  );
}

/** What differs between two pictures. */
export function comparePictures(before: Picture, after: Picture): Difference[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((key) => before.get(key) !== after.get(key))
    .map((key) => {
      const [kind, name] = key.split(" ");
      return { kind, name, before: before.get(key), after: after.get(key) } as Difference;
    });
}
