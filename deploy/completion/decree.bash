# Completion in bash for the programs of Decree. Installed where bash finds it by itself; else: source this file.
#
# All that it knows it reads from --help.

# Prints the words that may follow the option of that name; "FILE" stands for files.
_decree_values() {
  local line
  line=$(grep -E -- "^  $2 ([A-Z:]{4,})( |$)" <<<"$1") || return 1
  case $line in
    "  $2 FILE"* | "  $2 DIRECTORY"*) echo FILE ;;
    "  $2 TEXT"*)
      sed -nE 's/=[A-Z]+/=/g; s/.*\[([a-z]+((, | or )[a-z=-]+)+)(;.*)?\]$/\1/p' <<<"$line" | sed -E 's/, | or / /g'
      ;;
  esac
}

_decree() {
  local program=$1 word=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]}
  local command=() commands help words i
  help=$("$program" --help 2>/dev/null) || return
  for ((i = 1; i < COMP_CWORD; i++)); do
    commands=$(sed -n '/[Cc]ommands:$/,/^$/s/^  \([a-z-]\+\) .*/\1/p' <<<"$help")
    grep -qxF -- "${COMP_WORDS[i]}" <<<"$commands" || continue
    command+=("${COMP_WORDS[i]}")
    help=$("$program" "${command[@]}" --help)
  done
  # Each option in one line.
  help=$(sed -z 's/\n \{10,\}/ /g' <<<"$help")
  if words=$(_decree_values "$help" "$previous"); then
    :
  elif [[ $word == -* ]]; then
    words=$(sed -nE 's/^  (-h,)?(--[a-z0-9-]+).*/\2/p' <<<"$help")
  else
    words=$(sed -n '/[Cc]ommands:$/,/^$/s/^  \([a-z-]\+\) .*/\1/p' <<<"$help")
    [[ ${help%%$'\n\n'*} != *' FILE' ]] || words=FILE
  fi
  if [ "$words" = FILE ]; then
    mapfile -t COMPREPLY < <(compgen -f -- "$word" | sort)
  else
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
  fi
}
complete -o filenames -F _decree decree decreed decree-bench decree-sim
