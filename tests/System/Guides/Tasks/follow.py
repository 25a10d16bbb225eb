"""Follows a task guide on a development instance, and exits with 1 if the output differs from the page.

Usage: follow.py CLI_DLL DATA_FOLDER PAGE

A `console` block is typed into a terminal, and a command that waits for approval gets it. In its output, a line of `...` stands for any
lines. A block after "Save this as `NAME`:" becomes that file, and a `diff` block is the next change in the editor.
CAVRA_WRITE_DOCS=1 replaces outdated output, the page's screenshot and the README's recording.
"""
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import recording
from terminal import PROMPT, TIMEOUT_SECONDS, Terminal

HERE = Path(__file__).resolve().parent
DOCS = HERE.parents[3] / "docs"
SHOULD_WRITE = os.environ.get("CAVRA_WRITE_DOCS") == "1"
PART = re.compile(r"(?ms)(?:Save this as `(?P<file>[^`]+)`:\n\n)?^```(?P<language>\w+)\n(?P<text>.*?)^```|\(\.\./images/(?P<image>[\w.-]+)\)")
VARYING = re.compile("|".join([
    r"(\b[A-Z][a-z]{2} )?\d{4}-\d\d-\d\d|\d\d:\d\d(:\d\d)?|\w+ +\d+m(?= +can approve)",  # Dates, times and delivery states
    r"[\d.,]+ (ms|s|bytes|KiB|after)\b|\b[0-9a-f]{12,}\b",  # Durations, sizes and hashes
    r"(?<=@)[\d.:]+|:\d{5}\b",  # Addresses and ports
    r"(?P<word>[Rr]un|approve|approvals|undo|cancel|watch|result|appr|grant)[ -]\d+|^\d+(?= +(\d+ +)?[A-Z]+-\d)",  # Run IDs
]))
SLOW_HINT = "running, with a time limit"
PREPARE = """
printf '#!/bin/sh\\nexec dotnet "$CLI" "$@"\\n' >cavra && chmod +x cavra
echo 1.5 >version && echo ok >health && tar -czf shop-1.5.tar.gz version health
"""


def normalize(line: str) -> str:
    return " ".join(VARYING.sub(r"\g<word>#", line).split())


def abridge(expected: list[str], actual: list[str]) -> list[str] | None:
    """Returns the actual lines with the page's omissions, or None if they differ from the page."""
    pattern = "".join(r"((?:.*\n)*?)" if line.strip() == "..." else f"({re.escape(normalize(line))}\n)" for line in expected)
    text = "".join(normalize(line) + "\n" for line in actual)
    if not (match := re.fullmatch(pattern, text)):
        return None
    return [line if line.strip() == "..." else actual[text.count("\n", 0, match.start(group))] for group, line in enumerate(expected, 1)]


class Reader:
    def __init__(self, cli: str, data: str, folder: Path) -> None:
        self.folder = folder
        self.variables = {
            "PATH": f"{folder}:{os.environ['PATH']}", "HOME": str(folder), "CLI": cli, "CAVRA_DATA": data, "VISUAL": "sed -i -f edit.sed",
        }
        subprocess.run(["sh", "-ec", PREPARE], cwd=folder, check=True)
        self.terminal = Terminal(folder, self.variables)
        self.approved: set[str] = set()
        self.transcript: list[list[str]] = []
        self.problems: list[str] = []

    def run_cli(self, *arguments: str) -> str:
        return subprocess.check_output(["cavra", *arguments], env=self.variables, stdin=subprocess.DEVNULL, encoding="utf-8")

    def list_items(self, *arguments: str) -> list[dict[str, str]]:
        return json.loads(self.run_cli(*arguments, "-o", "json"))["items"]

    def wait_for_request(self) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not self.list_items("approvals"):
            if time.monotonic() > deadline:
                raise TimeoutError("\n".join(self.terminal.lines))

    def close_investigations(self) -> None:
        """Keeps this page's tickets out of the next page's output."""
        for investigation in self.list_items("investigation", "list"):
            if not investigation["closed_at"] and re.fullmatch(r"[A-Z]+-\d+", investigation["ticket_id"]):
                self.run_cli("investigate", investigation["ticket_id"], "--close", "Done")

    def approve(self, output: str) -> None:
        for run in set(re.findall(r"cavra approve (\d+)", output)) - self.approved:
            self.approved.add(run)
            self.run_cli("approve", run)

    def enter(self, expected: list[str]) -> list[str]:
        role, command = expected[0].split("$ ", 1)
        if role == "approver":
            self.wait_for_request()
        is_blocking = role != "approver" and not re.search("--detach|run undo|grant request|schedule run", command)
        actual = self.terminal.enter(command, self.approve if is_blocking else lambda _: None)
        actual = [line.replace(str(self.folder), "/home/ann") for line in actual if not line.startswith(SLOW_HINT)]
        # On a development instance, the CLI acts as a user with the role that the command needs.
        if role in ("approver", "admin"):
            actual[0] = role + actual[0]
        self.transcript.append(actual)
        if abridged := abridge(expected, actual):
            return abridged
        self.problems.append("\n".join(["The page shows:", *expected, "The terminal shows:", *actual]))
        return actual

    def follow(self, part: re.Match[str]) -> str:
        if part["file"]:
            (self.folder / part["file"]).write_text(part["text"], encoding="utf-8")
        elif part["language"] == "diff":
            old, new = (line[1:].replace("*", r"\*") for line in part["text"].splitlines())
            (self.folder / "edit.sed").write_text(f"s|{old}|{new}|", encoding="utf-8")
        elif part["language"] == "console":
            commands = re.split(f"(?m)^(?={PROMPT.pattern})", part["text"])[1:]
            return "\n".join(["```console", *(line for command in commands for line in self.enter(command.splitlines())), "```"])
        elif part["image"] and SHOULD_WRITE:
            self.save_screenshot(part["image"])
        return part[0]

    def save_screenshot(self, image: str) -> None:
        run = self.list_items("run", "list", "--changes")[0]
        user, path = {
            "guide-incident.png": ("operator", f"/investigations/{run['parent_id']}"),
            "guide-deploy.png": ("operator", f"/executions/{run['session_id']}"),
        }.get(image, ("approver", "/approvals"))
        server = json.loads(Path(self.variables["CAVRA_DATA"], "dev.json").read_bytes())["api"].rstrip("/")
        subprocess.run(["node", HERE / "screenshot.mjs", server + path, user, DOCS / "images" / image], check=True)


def main(cli: str, data: str, name: str) -> None:
    page = DOCS / "guides" / f"{name}.md"
    with tempfile.TemporaryDirectory(prefix="cavra-guide-") as folder:
        reader = Reader(cli, data, Path(folder))
        try:
            text = PART.sub(reader.follow, page.read_text(encoding="utf-8"))
            reader.close_investigations()
        finally:
            reader.terminal.run("kill-server")
    if SHOULD_WRITE:
        page.write_text(text, encoding="utf-8")
        if name == "investigations":
            shell = [lines for lines in reader.transcript if lines[0].startswith(("$ cavra shell", "web-1:")) and not lines[0].endswith("exit")]
            (DOCS / "images/incident.svg").write_text(recording.render(shell), encoding="utf-8")
    elif reader.problems:
        sys.exit("\n\n".join([f"{page} is outdated. If the new output is right, run this test with CAVRA_WRITE_DOCS=1.", *reader.problems]))


if __name__ == "__main__":
    main(*sys.argv[1:])
