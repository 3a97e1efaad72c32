/**
 * The command `completion`: prints the script that completes `gcheck` and `gossipcheckd` in a shell. A
 * script contains no names of commands or flags. It asks `complete.ts`, so it stays correct when the
 * programs are upgraded, and it never evaluates the answer.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../base/errors.ts";
import type { ContextOf } from "../commands/context.ts";

/** The script of each shell. */
export const COMPLETION_SCRIPTS = {
  bash: `# Completion of gcheck and gossipcheckd for Bash.
_gcheck() {
  local kind word
  COMPREPLY=()
  {
    read -r kind
    while IFS= read -r word; do COMPREPLY+=("$word"); done
  } < <(command gcheck __complete bash "\${COMP_LINE:0:COMP_POINT}" "$COMP_WORDBREAKS" 2>/dev/null)
  case $kind in
    files) compopt -o default ;;
    directories) compopt -o dirnames ;;
  esac
}
complete -F _gcheck gcheck gossipcheckd
`,
  zsh: `#compdef gcheck gossipcheckd
_gcheck() {
  local line="\${(j: :)words[1,CURRENT-1]} $QIPREFIX$PREFIX"
  local -a answer=("\${(@f)$(command gcheck __complete zsh "$line" 2>/dev/null)}")
  local -a found=("\${(@)answer[2,-1]}")
  case $answer[1] in
    words) _describe value found ;;
    files) compset -P 1 '-*='; _files ;;
    directories) compset -P 1 '-*='; _files -/ ;;
    *) return 1 ;;
  esac
}
if [[ $funcstack[1] == _gcheck ]]; then _gcheck "$@"; else compdef _gcheck gcheck gossipcheckd; fi
`,
  fish: `# Completion of gcheck and gossipcheckd for fish.
function __gcheck_complete
    set -l answer (command gcheck __complete fish (commandline -cp | string collect) 2>/dev/null)
    switch "$answer[1]"
        case words
            string join -- \\n $answer[2..]
        case files
            complete -C "__gcheck_path "(commandline -ct)
        case directories
            __fish_complete_directories (commandline -ct)
    end
end
complete -c gcheck -f -a '(__gcheck_complete)'
complete -c gossipcheckd -f -a '(__gcheck_complete)'
`,
} as const;

/** Prints the script of the shell that the argument names. Returns the exit code. */
export function completion({ settings, print }: ContextOf<"completion">): number {
  const script = Object.entries(COMPLETION_SCRIPTS).find(([shell]) => shell === settings.argument);
  if (script === undefined) {
    const shells = Object.keys(COMPLETION_SCRIPTS).join(", ");
    throw new UsageError(`unknown shell ${JSON.stringify(settings.argument)}: expected ${shells}`);
  }
  print(script[1]);
  return EXIT_CODE.ok;
}
