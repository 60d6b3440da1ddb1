# Bash completion for homeport and homeportd. The tables are generated from their --help output.

# Sets the variables `subcommands` and `options` for a command such as "homeport user".
_homeport_command() {
  case $1 in
@COMMANDS@
  esac
}

# Sets `value` to what option $2 of command $1 takes: "file", "directory", "text" or "one of ...".
# Fails if the option takes no value.
_homeport_value() {
  case "$1 $2" in
@VALUES@
    *) return 1 ;;
  esac
}

_homeport() {
  local program=${1##*/} current=$2
  local command=$program subcommands options value= word i
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if [[ $word == [=:] ]]; then
      # Bash splits words at these characters, as in --output=json and HOST:PORT.
      value=${value:-text}
    elif [[ $value ]]; then
      value=
    elif [[ $word == -* ]]; then
      _homeport_value "$command" "$word" || _homeport_value "$program" "$word"
    else
      _homeport_command "$command"
      [[ " $subcommands " != *" $word "* ]] || command+=" $word"
    fi
  done

  COMPREPLY=()
  _homeport_command "$program"
  local common_options=${options/--version/} words
  _homeport_command "$command"
  case $value in
    text) return 0 ;;
    file) compopt -o default 2>/dev/null; return 0 ;;
    directory) compopt -o dirnames 2>/dev/null; return 0 ;;
    "one of "*) words=${value#one of } ;;
    *)
      if [[ $current == -* ]]; then
        words="$options $common_options"
      elif [[ $subcommands ]]; then
        words=$subcommands
      else
        compopt -o default 2>/dev/null
        return 0
      fi
      ;;
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current" | sort -u)
}

complete -F _homeport homeport homeportd
