# For the scripts beside it that try programs as people use them: what a command must end with and say. They
# set $work to a directory of their own.

# Otherwise `expect` at the end of a pipe would run in a subshell, and its failure would not end the script.
shopt -s lastpipe

fail() { echo "FAILED: $*"; exit 1; }

# Sets $port to the first of 200 unused ports below the ephemeral range. A file lock keeps other tests away from them
# until the script and its children have exited.
reserve_ports() {
  local lock file taken
  for ((port = 20000; port < 32000; port += 200)); do
    file=/tmp/decree-test-ports-$port.lock
    [ -e "$file" ] || (umask 022; : >>"$file")
    exec {lock}<"$file"
    if flock -n "$lock"; then
      for ((taken = port; taken < port + 200; taken++)); do
        ! { : <"/dev/tcp/127.0.0.1/$taken"; } 2>/dev/null || break
      done
      [ "$taken" -lt $((port + 200)) ] || return 0
    fi
    exec {lock}<&-
  done
  fail "no block of 200 ports is free between 20000 and 32000"
}

# expect CODE COMMAND...: its output goes to $work/out and $work/err.
expect() {
  local want=$1 got=0
  shift
  "$@" >"$work/out" 2>"$work/err" || got=$?
  [ "$got" -eq "$want" ] || { cat "$work/out" "$work/err"; fail "$* ended with $got, not $want"; }
}

# Of the last command.
says() { grep -q -- "$1" "$work/out" "$work/err" || { cat "$work/out" "$work/err"; fail "no \"$1\""; }; }
never_says() { ! grep -q -- "$1" "$work/out" "$work/err" || { cat "$work/out" "$work/err"; fail "\"$1\""; }; }
