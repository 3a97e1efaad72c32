# yaml-language-server: $schema=../../docs/checks.schema.json
# Manages a checkout of a git repository. Local edits of tracked files are overwritten. Untracked
# files are left alone. A commit that is on no branch is saved in a branch "gossipcheck/COMMIT".
#
# Required parameters:
#   path        The directory of the checkout.
#   url         The URL of the repository.
#   revision    A commit or a tag. Do not use a branch: it would change on all members at once,
#               without a canary.
#
# Optional parameters:
#   owner       The user that owns the directory and runs git. A new owner gets all files of the
#               previous one, including git's hooks and settings. Default: root. Required if the
#               directory exists and belongs to another user.
#   submodules  Whether the submodules are checked out too. Default: false.
#   follow_tag  If true, each run asks the repository whether the tag has moved, and all members
#               follow it at once. By default, tags are fetched when "url" or "revision" changes.
#
# To restart a service after each checkout, give its check restart_after: "checkout PATH".
defaults:
  submodules: false
  follow_tag: false

git is installed: { type: package, name: git, repair: true }

"no default replaces the owner of {{vars.path}}":
  type: command
  command: [compare-owner, "{{vars.path}}"]
  environment: { OWNER: '{{vars.owner | default ""}}' }
  script: |
    [ -z "$OWNER" ] && [ -e "$1" ] || exit 0
    owner=$(stat -Lc %U "$1") || exit
    [ "$owner" = root ] || { echo "$1 belongs to $owner, not to the default root; set owner" >&2; exit 1; }

"owner of {{vars.path}}":
  type: command
  command: |
    path={{vars.path}}
    [ ! -d "$path/.git" ] || [ "$(stat -c %u "$path")" = "$(id -u -- {{vars.owner | default "root"}})" ]
  action: chown -hR --from="$(stat -c %u {{vars.path}})" -- {{vars.owner | default "root"}} {{vars.path}}
  depends_on: "no default replaces the owner of {{vars.path}}"

"folder {{vars.path}}":
  type: file_exists
  path: "{{vars.path}}"
  filetype: directory
  owner: '{{vars.owner | default "root"}}'
  repair: true
  depends_on: "owner of {{vars.path}}"

# The URL may contain a password, so the checkout records only its checksum.
"checkout {{vars.path}}":
  type: command
  user: '{{vars.owner | default "root"}}'
  command: |
    path={{vars.path}} url={{vars.url}} revision={{vars.revision}}
    submodules={{vars.submodules}} follow_tag={{vars.follow_tag}}
    fail() { echo "$1"; exit 1; }
    cd "$path" && [ -d .git ] || fail "there is no checkout"
    [ "$(git config gossipcheck.source)" = "$(printf %s "$url" | sha256sum)" ] || fail "it has another URL"
    wanted=$(git rev-parse -q --verify "$revision^{commit}")
    [ -n "$wanted" ] && [ "$(git rev-parse HEAD)" = "$wanted" ] || fail "it has another revision"
    if [ "$follow_tag" = true ]; then
      tag=$(GIT_TERMINAL_PROMPT=0 git ls-remote -- "$url" "refs/tags/$revision") || exit
      [ "$(echo "$tag" | cut -f 1)" = "$(git rev-parse -q --verify "refs/tags/$revision")" ] ||
        fail "its tag has moved"
    fi
    ignored=all
    if [ "$submodules" = true ]; then
      ignored=untracked
      states=$(git submodule status --recursive) || fail "its submodules cannot be read"
      ! echo "$states" | grep -q '^[^ ]' || fail "a submodule has another revision"
    fi
    git --no-optional-locks diff --quiet --ignore-submodules=$ignored HEAD -- || fail "its files were edited"
  action_user: '{{vars.owner | default "root"}}'
  action: |
    path={{vars.path}} url={{vars.url}} revision={{vars.revision}}
    submodules={{vars.submodules}} follow_tag={{vars.follow_tag}}
    set -e; export GIT_TERMINAL_PROMPT=0; cd "$path"; git init -q
    fetch() {
      git fetch -q --force --prune --tags --no-recurse-submodules -- "$url" '+refs/heads/*:refs/fetched/*'
    }
    source=$(printf %s "$url" | sha256sum)
    wanted=$(git rev-parse -q --verify "$revision^{commit}") || :
    if [ -z "$wanted" ] || [ "$follow_tag" = true ] || [ "$(git config gossipcheck.source)" != "$source" ]; then
      fetch
    elif [ "$(git rev-parse HEAD)" != "$wanted" ]; then
      # A rollback must also work while the repository is down.
      fetch || :
    fi
    if ! git rev-parse -q --verify "$revision^{commit}" >/dev/null; then
      if tip=$(git rev-parse -q --verify "refs/fetched/${revision#origin/}"); then
        echo "revision \"$revision\" is a branch; expected a commit or a tag, such as its newest commit $tip" >&2
      else
        echo "revision \"$revision\" is not in the repository; expected a commit or a tag: push it first" >&2
      fi
      exit 1
    fi
    save_head='head=$(git rev-parse -q --verify HEAD) || exit 0
      [ -n "$(git for-each-ref --count=1 --contains "$head")" ] || git branch "gossipcheck/$head"'
    sh -c "$save_head"
    [ "$submodules" != true ] || git submodule -q foreach --recursive "$save_head"
    git checkout -q --force --detach "$revision^{commit}"
    if [ "$submodules" = true ] && [ -e .gitmodules ]; then
      # git stores the URLs of submodules, and a relative one inherits the password.
      case $url in http*://*@*) chmod go= .git ;; esac
      for step in init sync; do git -c remote.origin.url="$url" submodule -q $step; done
      update='git submodule -q update --init --checkout --force'
      $update
      git submodule -q foreach --recursive "git submodule -q sync && $update"
    fi
    git config gossipcheck.source "$source"
  depends_on: [git is installed, "folder {{vars.path}}"]
