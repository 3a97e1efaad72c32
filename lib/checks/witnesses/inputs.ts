/**
 * The inputs of a probe: each is a question to the host, with the answer that the probe got.
 * @module
 */
import type { Group, User } from "../../base/platform/accounts.ts";
import { findDevice } from "../../base/platform/file_survey.ts";
import type { FileStatus, Host, HostCall, SurveyedFile } from "../../base/platform/host.ts";

/** One input. */
export type ProbeInput =
  & { readonly answer: string }
  & (
    | { readonly of: "status" | "content" } & SurveyedFile
    | { readonly of: "user" | "group"; readonly key: string | number }
  );

/** The answer for a status. It has no time and no inode, by which no probe with a witness may decide. */
export function encodeStatus(status: FileStatus | undefined): string {
  if (status === undefined) return "";
  const { type, mode, userId, groupId, sizeBytes, linkTarget } = status;
  return [type, mode, userId, groupId, sizeBytes, findDevice(status), linkTarget].join(" ");
}

/** The answer for an account. */
export function encodeAccount(account: User | Group | undefined): string {
  return JSON.stringify(account ?? null);
}

/** Asks for an input again. Resolves with `undefined` or rejects with `HostError` if there is no answer. */
export function readAgain(
  input: ProbeInput,
  host: Host,
  call: HostCall,
): Promise<string | undefined> {
  switch (input.of) {
    case "status":
      return host.survey.status(input, call).then(encodeStatus);
    case "content":
      return host.survey.digest(input, call);
    case "user":
    case "group":
      return host.accounts[input.of](input.key, call).then(encodeAccount);
  }
}
