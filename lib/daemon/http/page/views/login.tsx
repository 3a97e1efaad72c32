/**
 * The view without a session.
 * @module
 */
import { h, useState, type VNode } from "../../../../base/npm/preact.ts";
import { describeError, request } from "../data/request.ts";
import { useTitle } from "../data/tab.ts";
import { Caution } from "../parts/layout.tsx";

/** Explains how to log in, and takes a token. `reason` says why there is no session, or is empty. */
export function Login({ reason, onLogin }: { reason: string; onLogin: () => void }): VNode {
  const [problem, setProblem] = useState("");
  useTitle("Log in");
  const logIn = (event: Event) => {
    event.preventDefault();
    const form = new FormData(event.target as HTMLFormElement);
    const body = { token: String(form.get("token")).trim(), wall: form.has("wall") || undefined };
    request("session", { method: "POST", body })
      .then(onLogin, (error) => setProblem(describeError(error)));
  };
  return (
    <main class="login">
      <img src="assets/icon.svg" alt="" width="44" height="44" />
      <h1>Log in to gossipcheck</h1>
      <div role="alert">{(problem || reason) && <Caution>{problem || reason}</Caution>}</div>
      <form class="card" onSubmit={logIn}>
        <p>Run this on the member, and open the link that it prints:</p>
        <pre>gcheck ui</pre>
        <label>
          Or paste a token
          <input name="token" type="password" autocomplete="current-password" required />
        </label>
        <label class="option">
          <input name="wall" type="checkbox" />
          Wall display: read-only, and stay logged in
        </label>
        <button type="submit" class="primary">Log in</button>
      </form>
    </main>
  );
}
