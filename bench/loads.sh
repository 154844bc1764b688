# The loads that compare.sh and regression.sh measure.

# each_load COMMAND...: runs COMMAND NAME OPTIONS... for each, with the options of decree-bench; reads before writes.
each_load() {
  "$@" get-64 --load get --in-flight 64
  "$@" unary-get-64 --load get --in-flight 64 --unary
  "$@" stale-get-64 --load stale-get --in-flight 64
  "$@" mixed-64 --load mixed --in-flight 64
  "$@" put-1 --load put --in-flight 1
  "$@" put-64 --load put --in-flight 64
  "$@" put-256 --load put --in-flight 256
  "$@" unary-put-64 --load put --in-flight 64 --unary
  "$@" unary-put-256 --load put --in-flight 256 --unary
}
