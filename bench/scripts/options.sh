# The command line of the scripts beside it, and what they check before they begin.

fail() { echo "${0##*/}: $*" >&2; exit 1; }
wrong_usage() { echo "${0##*/}: $*; see ${0##*/} --help" >&2; exit 2; }
need_built() {  # PROGRAM in $bin
  [ -e "$bin/$1" ] || fail "$bin/$1 is missing; build it: ./deploy/build.sh $1"
}

# read_options "NAME=KIND..." ARGUMENTS...: `--some-name VALUE` sets $some_name; --help prints the head of the script.
read_options() {
  local known=" $1 " number='(0|[1-9][0-9]{0,8})' pattern wanted
  shift
  while [ $# -gt 0 ]; do
    case $1 in -h | --help) sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$0"; exit ;; esac
    [[ $1 == --* && $known =~ " ${1#--}="([a-z]+) ]] || wrong_usage "$1 is not an option"
    case ${BASH_REMATCH[1]} in
      number) pattern=$number wanted="a whole number without a unit" ;;
      numbers) pattern="$number( $number)*" wanted='whole numbers, such as "1 64"' ;;
      size) pattern="$number(B|KiB|MiB)?" wanted="a size, such as 256B or 1KiB" ;;
      systems) pattern='(decree|etcd)( (decree|etcd))?' wanted='decree, etcd or "decree etcd"' ;;
      limit) pattern='(disk|cpu)' wanted='disk or cpu' ;;
      load) pattern='(put|get)' wanted='put or get' ;;
      directory | file) pattern=.+ wanted="a ${BASH_REMATCH[1]}" ;;
    esac
    [[ ${2:-} =~ ^$pattern$ ]] || wrong_usage "$1 needs $wanted"
    printf -v "$(tr - _ <<<"${1#--}")" %s "$2"
    shift 2
  done
}
