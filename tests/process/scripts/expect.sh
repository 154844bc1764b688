# For the scripts beside it that try programs as people use them: what a command must end with and say. They
# set $work to a directory of their own.

# Otherwise `expect` at the end of a pipe would run in a subshell, and its failure would not end the script.
shopt -s lastpipe

fail() { echo "FAILED: $*"; exit 1; }

# The first of so many ports on which nobody listens, below those that connections get for themselves.
free_ports() {
  local first port
  while first=$((20000 + RANDOM % 12000)); do
    for ((port = first; port < first + $1; port++)); do
      ! (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null || continue 2
    done
    echo "$first"
    return
  done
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
