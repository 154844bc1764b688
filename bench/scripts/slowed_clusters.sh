# For the scripts beside it: three nodes of Decree or of etcd whose syncs take longer. They set $top and $bin. Syncs of
# etcd, which no preloaded library reaches, are held up by strace(1).
# If they set the array $node_core, it is a command that the nodes run under.

command -v strace >/dev/null || fail "strace is missing: run ./deploy/packages.sh --bench"
need_built decree-bench
[ -e "$bin/libslow_sync.so" ] || fail "$bin/libslow_sync.so is missing; build it: ./deploy/build.sh slow_sync"

nodes=$(mktemp -d)
decree_cluster() { "${node_core[@]}" "$top/deploy/cluster.sh" --data "$nodes/decree" --base-port 17001 "$@"; }
etcd_cluster() { "${node_core[@]}" "$top/bench/scripts/etcd_cluster.sh" --data "$nodes/etcd" "$@"; }
trap 'decree_cluster wipe; etcd_cluster wipe; rm -rf "$nodes"' EXIT

# Sets $endpoints.
up() {  # SYSTEM DELAY_US
  case $1 in
    decree)
      echo "$2" >"$nodes/delay"
      SYNC_DELAY=$nodes/delay LD_PRELOAD=$bin/libslow_sync.so decree_cluster up >/dev/null
      endpoints=127.0.0.1:17001,127.0.0.1:17002,127.0.0.1:17003
      ;;
    etcd)
      local hold=()
      [ "$2" = 0 ] || hold=(strace -D -f --seccomp-bpf -qq -o /dev/null -e trace=fdatasync,fsync
                            -e "inject=fdatasync,fsync:delay_enter=$2")
      RUN_BY="${hold[*]}" etcd_cluster up
      endpoints=$(etcd_cluster endpoints)
      ;;
  esac
}
