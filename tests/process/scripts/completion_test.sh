#!/usr/bin/env bash
# Completion in bash: what is offered where, and that it knows every command and option that there is.
#   completion_test.sh REPOSITORY DIRECTORY-OF-THE-PROGRAMS
set -euo pipefail

top=$1
PATH=$2:$PATH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
source "$top/tests/process/scripts/expect.sh"
source "$top/deploy/completion/decree.bash"
cd "$work"
touch keys.txt kept.toml

# offered WORD...: what may stand for the last word after `decree`, in one line; or after another $program.
program=decree
offered() {
  COMP_WORDS=("$program" "$@") COMP_CWORD=$#
  COMPREPLY=()
  _decree "$program"
  echo "${COMPREPLY[*]}"
}
offers() {  # EXPECTED WORD...
  local expected=$1
  shift
  [ "$(offered "$@")" = "$expected" ] || fail "\"$*\": \"$(offered "$@")\", not \"$expected\""
}

offers put pu
offers "cas" --endpoints 10.0.0.1 : 7001 ca
offers --from-line import --fr
offers "kept.toml keys.txt" import ke
offers "keys.txt" export keys
offers "linearizable quorum stale bounded= at-least=" get colour --read ""
offers stale export keys.txt --read s
offers kept.toml --config kep
offers transfer leader ""
offers update-address member up
offers "" get --timeout ""
offers "" get col
offers "" put put ""
offers "--expect --expect-version --expect-revision --expect-absent" cas k v --ex

# ---- Other programs ----
program=decreed
offers init in
offers kept.toml serve --config kep
offers "on off" serve --lease ""
offers "info warning error" --log-level ""
offers "--drift-ppm" init --dr
program=decree-bench
offers "uniform zipfian latest" --distribution ""
offers "--version --value-size" --v
program=decree-sim
offers "--clocks-beyond-margin" --c

# ---- Nothing that --help names is left out ----
for program in decree decreed decree-bench decree-sim; do
  options=$("$program" --help | grep -o '^  \(-h,\)\?--[a-z0-9-]*' | sed 's/.*--/--/' | sort)
  [ -n "$options" ] || fail "no options are found in $program --help"
  diff <(echo "$options") <(offered -- | tr ' ' '\n' | sort) || fail "options of $program differ"
done
echo "all as expected"
