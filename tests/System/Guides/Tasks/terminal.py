"""A bash in a private tmux server."""
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

COLUMNS = 110
TIMEOUT_SECONDS = 120
UNDO_QUESTION = "Enter to undo the checked changes"
APPROVAL_QUESTION = "or [q]uit:"
PROMPT = re.compile(r"(?:|approver|admin|(?:web-1:\S+|prod-eu\S*)(?: \[\d+ queued\])?)\$(?= |$)")


class Terminal:
    def __init__(self, folder: Path, variables: dict[str, str]) -> None:
        self.tmux = ["tmux", "-u", "-f", "/dev/null", "-S", str(folder / "socket")]
        settings = [f"{name}={value}" for name, value in {**variables, "PS1": "$ ", "HISTFILE": "", "TERM": "screen", "LANG": "C.UTF-8"}.items()]
        self.run("new-session", "-d", "-x", str(COLUMNS), "-y", "900", "-c", str(folder), "env", "-i", *settings, "bash", "--norc")
        self.lines: list[str] = []
        self.wait_for_prompt(lambda _: None)

    def run(self, *arguments: str) -> str:
        return subprocess.check_output([*self.tmux, *arguments], encoding="utf-8")

    def enter(self, command: str, on_output: Callable[[str], None]) -> list[str]:
        """Returns the prompt with the command, and then the lines of output."""
        start = len(self.lines)
        prompt = self.lines[-1]
        self.run("send-keys", "-l", command + "\r")
        self.wait_for_prompt(on_output)
        return [f"{prompt} {command}", *self.lines[start:-1]]

    def wait_for_prompt(self, on_output: Callable[[str], None]) -> None:
        start = len(self.lines)
        answered = start
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            self.lines = [line.rstrip() for line in self.run("capture-pane", "-pJ").rstrip().splitlines()]
            if len(self.lines) > start and PROMPT.fullmatch(self.lines[-1]):
                return
            if len(self.lines) > answered and self.lines[-1].startswith(UNDO_QUESTION):
                answered = len(self.lines)
                self.run("send-keys", "Enter")
            if len(self.lines) > answered and self.lines[-1].endswith(APPROVAL_QUESTION):
                answered = len(self.lines)
                self.run("send-keys", "a", "Enter")
            on_output("\n".join(self.lines[start:]))
            time.sleep(0.1)
        raise TimeoutError("\n".join(self.lines))
