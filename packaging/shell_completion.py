"""Renders the commands of the programs as completion scripts for Bash and Zsh."""

import re
from pathlib import Path
from shlex import quote

from help_text import Command, Entry

BASH_TEMPLATE = Path(__file__).resolve().parent / "completion/homeport.bash"


def value_kind(option: Entry) -> str:
    if option.choices:
        return f"one of {' '.join(option.choices)}"
    kinds = {"FILE": "file", "PATH": "file", "DIR": "directory"}
    return kinds.get(option.value_name, "text")


def bash(programs: list[Command]) -> str:
    commands, values = [], []
    for command in (command for program in programs for command in program.walk()):
        path = " ".join(command.words)
        subcommands = " ".join(subcommand.words[-1] for subcommand in command.subcommands)
        options = " ".join(name for option in command.options for name in option.names)
        commands.append(
            f"    {quote(path)}) subcommands={quote(subcommands)} options={quote(options)} ;;")
        values += [f"    {quote(f'{path} {name}')}) value={quote(value_kind(option))} ;;"
                   for option in command.options if option.value_name for name in option.names]
    return (BASH_TEMPLATE.read_text().replace("@COMMANDS@", "\n".join(commands))
            .replace("@VALUES@", "\n".join(values)))


def zsh_specifications(option: Entry) -> list[str]:
    """Returns the arguments of Zsh's _arguments that describe the option."""
    description = re.sub(r"([\[\]\\:])", r"\\\1", option.description.split(". ")[0])
    actions = {"file": "_files", "directory": "_files -/", "text": " "}
    action = actions.get(value_kind(option), f"({' '.join(option.choices)})")
    value = f":{option.value_name.replace(':', ' ')}:{action}" if option.value_name else ""
    return [f"*{name}{'=' if value else ''}[{description}]{value}" for name in option.names]


def zsh_function(command: Command, program: Command) -> list[str]:
    function = "_".join(["_homeport_run", *command.words])
    own = {name for option in command.options for name in option.names} | {"--version"}
    options = command.options + [option for option in program.options
                                 if own.isdisjoint(option.names)]
    arguments = [text for option in options for text in zsh_specifications(option)]
    if not command.subcommands:
        return [f"{function}() {{",
                f"  _arguments {' '.join(map(quote, arguments))} '*:argument:_files'", "}"]
    described = " ".join(quote(f"{subcommand.words[-1]}:{subcommand.summary.split('. ')[0]}")
                         for subcommand in command.subcommands)
    return [f"{function}() {{",
            "  local curcontext=$curcontext state state_descr line",
            f"  local -a subcommands=({described})",
            "  local -A opt_args",
            f"  _arguments -C {' '.join(map(quote, arguments))} '1: :->name' '*:: :->rest' &&",
            "    return",
            "  case $state in",
            "    name) _describe command subcommands ;;",
            f"    rest) (( $+functions[{function}_$line[1]] )) && {function}_$line[1] ;;",
            "  esac",
            "}"]


def zsh(programs: list[Command]) -> str:
    lines = [f"#compdef {' '.join(program.words[0] for program in programs)}",
             "# This file is generated from the programs' --help output."]
    for program in programs:
        for command in program.walk():
            lines += zsh_function(command, program)
    return "\n".join([*lines, '_homeport_run_$service "$@"', ""])
