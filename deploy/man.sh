#!/usr/bin/env bash
# Makes the manual's pages from what --help says: decree(1), decree-get(1) for its command, and so on. `man decree get`
# finds the latter, too.
#   man.sh DIRECTORY-OF-THE-PROGRAMS DIRECTORY-OF-THE-PAGES
set -euo pipefail

[ $# -eq 2 ] || { sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2; }
programs=$1
pages=$2
mkdir -p "$pages"

# The lines of --help as those of a page.
to_roff() {
  awk '
    function text(line) {
      gsub(/\\/, "\\e", line); gsub(/-/, "\\-", line); sub(/^[.\x27]/, "\\\\\\&&", line)
      return line
    }
    NR == 1 { sub(/\.$/, ""); about = text($0); next }
    /^Usage: / {
      print ".SH NAME\n" name " \\- " about "\n.SH SYNOPSIS\n" text(substr($0, 8)) "\n.SH DESCRIPTION\n" about "."; next
    }
    /^[A-Z].*:$/ { is_example = /^Example/; print ".SH " toupper(substr($0, 1, length($0) - 1)) (is_example ? "\n.nf" : ""); next }
    is_example { print text(substr($0, 3)); next }
    /^          / { sub(/^ +/, ""); print text($0); next }  # goes on with the description above
    /^  / {  # an option and its description
      at = match(substr($0, 3), /  +/) ? RSTART + 2 : length($0) + 1
      if (substr($0, 28, 1) == " " && at > 28) at = 28
      print ".TP\n.B " text(substr($0, 3, at - 3)); rest = substr($0, at); sub(/^ +/, "", rest)
      if (rest != "") print text(rest); next
    }
    /^$/ { print ".PP"; next }
    { print text($0) }
  ' name="$1"
}

# page PROGRAM [COMMAND...]
page() {
  local name=$*
  name=${name// /-}
  { echo ".TH ${name^^} 1 \"\" \"$("$programs/$1" --version)\" Decree"
    "$programs/$1" "${@:2}" --help | to_roff "$name"; } >"$pages/$name.1"
}

for program in decree decreed decree-bench; do
  page "$program"
  for command in $("$programs/$program" --help | sed -n '/[Cc]ommands:$/,/^$/s/^  \([a-z]\+\) .*/\1/p'); do
    page "$program" "$command"
  done
done
