# The loads that compare.sh, regression.sh and tls.sh measure.

# each_load COMMAND...: runs COMMAND NAME OPTIONS... for each, with the options of decree-bench; reads before writes.
each_load() {
  local prefix
  for prefix in "" unary-; do
    "$@" "${prefix}get-64" --load get --in-flight 64 ${prefix:+--unary}
    "$@" "${prefix}stale-get-64" --load stale-get --in-flight 64 ${prefix:+--unary}
  done
  for prefix in "" unary-; do
    "$@" "${prefix}mixed-64" --load mixed --in-flight 64 ${prefix:+--unary}
    "$@" "${prefix}put-1" --load put --in-flight 1 ${prefix:+--unary}
    "$@" "${prefix}put-64" --load put --in-flight 64 ${prefix:+--unary}
    "$@" "${prefix}put-256" --load put --in-flight 256 ${prefix:+--unary}
  done
}
