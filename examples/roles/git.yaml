# yaml-language-server: $schema=../../docs/checks.schema.json
# Manages a checkout of a git repository. Local edits of tracked files are overwritten. Untracked
# files are left alone.
#
# Required parameters:
#   path      The directory of the checkout.
#   url       The URL of the repository.
#   revision  A commit or a tag. Do not use a branch: it would change on all members at once,
#             without a canary.
#
# Optional parameters:
#   owner     The user that owns the directory and runs git. Default: root.
defaults:
  owner: root

git is installed: { type: package, name: git, repair: true }

"folder {{vars.path}}":
  type: file_exists
  path: "{{vars.path}}"
  filetype: directory
  owner: "{{vars.owner}}"
  repair: true

"checkout {{vars.path}}":
  type: command
  user: "{{vars.owner}}"
  command: |
    cd {{vars.path}} && [ -d .git ] || { echo "there is no checkout"; exit 1; }
    wanted=$(git rev-parse -q --verify {{vars.revision}}^{commit})
    [ -n "$wanted" ] && [ "$(git rev-parse HEAD)" = "$wanted" ] || { echo "it has another revision"; exit 1; }
    git --no-optional-locks diff --quiet HEAD || { echo "its files were edited"; exit 1; }
  action_user: "{{vars.owner}}"
  action: |
    set -e; cd {{vars.path}}; git init -q
    git rev-parse -q --verify {{vars.revision}}^{commit} >/dev/null ||
      GIT_TERMINAL_PROMPT=0 git fetch -q --tags -- {{vars.url}} '+refs/heads/*:refs/fetched/*'
    git checkout -q --force --detach {{vars.revision}}^{commit}
  depends_on: [git is installed, "folder {{vars.path}}"]
