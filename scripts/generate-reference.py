#!/usr/bin/env python3
"""Generates docs/reference/commands.md and docs/reference/configuration.md.

The commands come from the binary's own help. The settings come from cluster.conf.example, whose keys and defaults
ExampleFileTests compares with the code.
"""

import argparse
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
PROGRAM = "ocr-node"
HELP_TIMEOUT_SECONDS = 60
# Every command has these, so the page mentions them once.
COMMON_FLAGS = {"help", "version"}
SETTING = re.compile(r"# +([a-z_]+) = (.+)")
TABLE = re.compile(r"(?:# )?(\[[A-Za-z0-9_.]+\])")
# Parts of a help text that are not prose: code spans, pages of the manual, and flags.
MARKUP = re.compile(r'(`[^`]+`|\bdocs/[a-z0-9/-]+\.md(?:#[a-z0-9-]+)?|(?<![\w"-])--[a-z][a-z0-9-]*)')

Command = dict[str, Any]


def markdown(text: str) -> str:
    """Plain text as Markdown that is also safe in a table cell."""
    parts = []
    for index, part in enumerate(MARKUP.split(" ".join(text.split()))):
        if index % 2 == 0:
            parts.append(re.sub(r"([\\*<])", r"\\\1", part))
        elif part.startswith("docs/"):
            parts.append(f"[{part.partition('#')[0]}](../{part.removeprefix('docs/')})")
        else:
            parts.append(f"`{part.strip('`')}`")
    return "".join(parts).replace("|", "\\|")


def table(headings: list[str], rows: list[list[str]]) -> str:
    """A Markdown table."""
    return "\n".join(f"| {' | '.join(row)} |" for row in [headings, ["---"] * len(headings), *rows])


def page(title: str, source: str, blocks: list[str]) -> str:
    """A whole page, marked as generated."""
    notice = f"<!-- Generated from {source} by `make reference`. Do not edit. -->"
    return "\n\n".join([f"# {title}", notice, *blocks]) + "\n"


def run(binary: Path, flag: str) -> str:
    """What the binary prints for a flag when it is called by its installed name."""
    return subprocess.run([PROGRAM, flag], executable=binary, stdout=subprocess.PIPE, encoding="utf-8", check=True,
                          timeout=HELP_TIMEOUT_SECONDS).stdout


def command_groups(help_text: str) -> dict[str, list[str]]:
    """The command names under each heading of --help. The JSON dump does not include the groups."""
    sections = re.findall(r"^(.*)SUBCOMMANDS:\n((?:  .*\n)+)", help_text, re.MULTILINE)
    return {f"{name}commands".capitalize(): re.findall(r"^  ([a-z][a-z-]*)", body, re.MULTILINE)
            for name, body in sections}


def subcommands(command: Command) -> list[Command]:
    """The subcommands that help lists."""
    return [one for one in command.get("subcommands", []) if one["shouldDisplay"] and one["commandName"] != "help"]


def has_optional_value(argument: dict[str, Any]) -> bool:
    """Whether an option may be given without a value. Its default then applies only when it is given that way."""
    return bool(argument["parsingStrategy"] == "scanningForValue" and "defaultValue" in argument)


def synopsis(argument: dict[str, Any]) -> str:
    """An argument as it is typed, such as "-l, --language <language>"."""
    value = f"<{argument['valueName']}>"
    if argument["kind"] == "positional":
        value += "..." if argument["isRepeating"] else ""
        return f"[{value}]" if argument["isOptional"] else value
    names = ", ".join(("--" if name["kind"] == "long" else "-") + name["name"] for name in argument["names"])
    if argument["kind"] == "flag":
        return names
    return f"{names} [{value}]" if has_optional_value(argument) else f"{names} {value}"


def argument_row(argument: dict[str, Any]) -> list[str]:
    """The table row of an argument."""
    description = markdown(argument.get("abstract", ""))
    if argument.get("defaultValue"):
        label = "Without a value" if has_optional_value(argument) else "Default"
        description += f" {label}: `{argument['defaultValue']}`."
    if argument["isRepeating"] and argument["kind"] == "option" and "repeat" not in description.lower():
        description += " Repeatable."
    if not argument["isOptional"] and argument["kind"] == "option":
        description += " Required."
    return [markdown(f"`{synopsis(argument)}`"), description]


def argument_rows(arguments: list[dict[str, Any]]) -> list[list[str]]:
    """The table rows of a command's arguments. A flag and its --no- form share a row, as they do in help."""
    rows: list[list[str]] = []
    for name, description in map(argument_row, arguments):
        if rows and name == rows[-1][0].replace("`--", "`--no-"):
            rows[-1][0] += f" / {name}"
        else:
            rows.append([name, description])
    return rows


def command_blocks(command: Command, name: str, level: int) -> Iterator[str]:
    """The section of a command, followed by those of its subcommands."""
    arguments = [one for one in command.get("arguments", [])
                 if one["shouldDisplay"] and one.get("preferredName", {}).get("name") not in COMMON_FLAGS]
    usage = [name, "<subcommand>" if subcommands(command) else "[options]"]
    usage += [synopsis(one) for one in arguments if one["kind"] == "positional"]
    yield f"{'#' * level} {name}"
    yield markdown(command.get("abstract", ""))
    yield f"```text\n{' '.join(usage)}\n```"
    if command.get("aliases"):
        yield "Aliases: " + ", ".join(f"`{alias}`" for alias in command["aliases"]) + "."
    if command.get("defaultSubcommand"):
        yield f"The default subcommand is `{command['defaultSubcommand']}`."
    for paragraph in filter(None, command.get("discussion", "").split("\n\n")):
        if paragraph.startswith("Example: "):
            yield f"Example:\n\n```sh\n{paragraph.removeprefix('Example: ').strip()}\n```"
        else:
            yield markdown(paragraph)
    if arguments:
        yield table(["Argument", "Description"], argument_rows(arguments))
    for one in subcommands(command):
        yield from command_blocks(one, f"{name} {one['commandName']}", level + 1)


def commands_page(binary: Path) -> str:
    """The command reference."""
    root = json.loads(run(binary, "--experimental-dump-help"))["command"]
    commands = {one["commandName"]: one for one in subcommands(root)}
    groups = command_groups(run(binary, "--help"))
    if sorted(name for names in groups.values() for name in names) != sorted(commands):
        raise ValueError("--help and --experimental-dump-help list different commands")
    blocks = [f"Every command also accepts `--help` and `--version`. `{PROGRAM} help COMMAND` prints the same text."]
    for title, names in groups.items():
        rows = [[f"[`{name}`](#{PROGRAM}-{name})", markdown(commands[name].get("abstract", ""))] for name in names]
        blocks.append(table([title, "Purpose"], rows))
    for title, names in groups.items():
        blocks.append(f"## {title}")
        for name in names:
            blocks += command_blocks(commands[name], f"{PROGRAM} {name}", 3)
    return page("Commands", "the help texts in Sources/Interfaces/node", blocks)


@dataclass
class Section:
    """A table of the configuration file."""

    title: str
    paragraphs: list[str] = field(default_factory=list)
    rows: list[list[str]] = field(default_factory=list)


def configuration_sections(example: str) -> list[Section]:
    """The example's tables. A comment describes the keys right below it; any other comment is an introduction."""
    sections = [Section("Top-level settings")]
    comment: list[str] = []
    description = ""
    for number, line in enumerate([*example.splitlines(), ""], start=1):
        section = sections[-1]
        if setting := SETTING.fullmatch(line):
            description = markdown(" ".join(comment)) or description
            if not description:
                raise ValueError(f"cluster.conf.example:{number}: add a comment above {setting[1]}")
            section.rows.append([f"`{setting[1]}`", markdown(f"`{setting[2]}`"), description])
            comment = []
        elif heading := TABLE.fullmatch(line):
            sections.append(Section(f"`{heading[1]}`"))
            # A table that is itself commented out has its introduction above it.
            if line.startswith("#") and section.rows and section.paragraphs:
                sections[-1].paragraphs.append(section.paragraphs.pop())
        elif line.strip("# "):
            comment.append(line.lstrip("# "))
        else:
            if comment:
                section.paragraphs.append(markdown(" ".join(comment)))
            comment, description = [], ""
    return sections


def configuration_page(example: str) -> str:
    """The configuration reference."""
    top, *tables = configuration_sections(example)
    blocks = [*top.paragraphs, "To start your own file, copy [cluster.conf.example](../../cluster.conf.example)."]
    for section in [Section(top.title, rows=top.rows), *tables]:
        blocks += [f"## {section.title}", *section.paragraphs, table(["Key", "Default", "Description"], section.rows)]
    return page("Configuration", "cluster.conf.example", blocks)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing; exit with status 1 if a page is outdated")
    parser.add_argument("binary", nargs="?", type=Path, default=ROOT / ".build/quick/debug/node",
                        help="the node binary (default: .build/quick/debug/node)")
    options = parser.parse_args()
    if not options.binary.is_file():
        sys.exit(f"generate-reference: {options.binary} does not exist; run `make reference` to build it")
    try:
        pages = {
            "docs/reference/commands.md": commands_page(options.binary.resolve()),
            "docs/reference/configuration.md": configuration_page((ROOT / "cluster.conf.example").read_text("utf-8")),
        }
    except (OSError, ValueError, subprocess.SubprocessError) as error:
        sys.exit(f"generate-reference: {error}")
    status = 0
    for name, text in pages.items():
        path = ROOT / name
        if path.is_file() and path.read_text("utf-8") == text:
            continue
        if options.check:
            print(f"{name} is out of date: run `make reference` and commit the result", file=sys.stderr)
            status = 1
        else:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, "utf-8")
            print(f"wrote {name}")
    return status


if __name__ == "__main__":
    sys.exit(main())
