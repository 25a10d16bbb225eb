"""Tells the worker what a playbook does on each host: a line of JSON for each event, behind a mark that only this run knows."""

from __future__ import annotations

import json
import os
import re
import select
import sys
from collections.abc import Iterator
from typing import Any

from ansible import constants, context
from ansible.errors import AnsibleError
from ansible.plugins.callback import CallbackBase

from cavra_diff import describe_masked, render_diff
from cavra_fetch import WORKER_PIPE, fetched_files
from cavra_journal import task_warnings
from cavra_progress import PlaybookProgress
from cavra_vault import masker
from cavra_waves import get_action, waves

DOCUMENTATION = """
name: cavra
type: stdout
short_description: a line of JSON for each event on a host
description: For the worker that runs the playbook, not for people.
"""

# The worker replaces the rest of a longer text with a note and a digest.
MAX_TEXT_LENGTH = 64 * 1024
# A preview may print 1 MiB for each host. After half of that, only the start of each text is shown.
MAX_HOST_LENGTH = 512 * 1024
MAX_LATE_TEXT_LENGTH = 2 * 1024
MAX_REASON_LENGTH = 2000
# The worker reads events of up to 256 KiB, and JSON needs up to 12 bytes for a character.
MAX_EVENT_LENGTH = 20 * 1024
INDENT = " " * 12
# Names that Ansible generates on the worker and on the hosts.
RANDOM_NAME = re.compile(r"(?<=/ansible-local-)\w+(?:/tmp\w{8})?|(?<=/ansible-tmp-)[\d.]+-[\d-]+|(?<=_payload_)\w{8}(?=/)")
RANDOM_PLACEHOLDER = "XXXXXXXX"
CONNECTION_CLOSED = re.compile(r"(Shared c|C)onnection to \S+ closed")
# Ansible 2.19 reworded these messages.
COMMAND_FAILED = re.compile(r"non-zero return code|The command exited with a non-zero return code\.")
MODULE_FAILED = re.compile(r"MODULE FAILURE|Module result deserialization failed")
VAULT_ADVICE = "Add the Ansible Vault password to the step as a credential, and pass --vault-password-file /run/cavra/credentials/ID"
SANDBOX_NOTE = " (localhost is the step's sandbox, which has no root access and cannot see the worker's packages or services)"
FETCH_ADVICE = "The playbook was stopped before its next task. To fetch a file without saving it, set no_log on the task"


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "cavra"

    def __init__(self) -> None:
        super().__init__()
        if not masker.is_installed:
            raise AnsibleError("The cavra_setup inventory plugin did not load, so vault values cannot be masked.")
        self._mark = os.environ["CAVRA_MARK"]
        self._problem: dict[str, str] = {}
        self._meant: dict[str, str] = {}
        self._wave = dict.fromkeys(waves.current_hosts)
        self._has_delegated_from_localhost = False
        self._progress = PlaybookProgress()
        self._remaining_playbooks = list(context.CLIARGS["args"])
        self._last_failure = ""
        self._fetch_problem: str | None = None
        self._shown_length: dict[str, int] = {}
        self._temporary_paths: dict[str, str] = {}

    def _tell(self, host: str, **event: Any) -> None:
        sys.stdout.write(f"{self._mark} {json.dumps({'host': host, **event})}\n")
        sys.stdout.flush()

    def _stop_when_asked(self) -> None:
        # End the whole playbook, because `ignore_errors` or `always` would continue after a failed task and could delete the original.
        if self._fetch_problem:
            for host in self._meant or self._wave:
                self._tell(host, end="failed", detail=masker.mask(f"{self._fetch_problem.rstrip('.')}. {FETCH_ADVICE}"))
            raise KeyboardInterrupt
        if select.select([WORKER_PIPE], [], [], 0)[0]:
            for host in self._meant:
                self._tell(host, end="stopped", detail="stopped between two tasks")
            raise KeyboardInterrupt

    def v2_playbook_on_start(self, playbook: Any) -> None:
        del self._remaining_playbooks[:1]
        self._progress.start_playbook(playbook)

    def v2_playbook_on_no_hosts_matched(self) -> None:
        self._progress.skip_play()

    def v2_playbook_on_play_start(self, play: Any) -> None:
        manager = play.get_variable_manager()
        # As the play was written: `serial` has it begin again for the next hosts.
        for host in manager._inventory.get_hosts(play.hosts):
            if host.name in self._wave:
                self._meant.setdefault(host.name, play.get_name())

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self._stop_when_asked()

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self._stop_when_asked()

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        self._report_activity(host, task, busy=True)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._remember_temporary_path(result)
        self._ended(result, "changed" if result._result.get("changed") else "ok")

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._ended(result, "unseen" if is_unseen(result._result) else "skipped")

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        if not ignore_errors:
            self._record_problem(result, f"{name_of(result)}: {reason_of(result._result)}")
        self._ended(result, "ignored" if ignore_errors else "failed")

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._record_problem(result, reason_of(result._result))
        self._ended(result, "unreachable")

    def v2_runner_item_on_ok(self, result: Any) -> None:
        self._remember_temporary_path(result)
        self._item(result, "changed" if result._result.get("changed") else "ok")

    def v2_runner_item_on_failed(self, result: Any) -> None:
        self._item(result, "failed")

    def v2_runner_retry(self, result: Any) -> None:
        left = result._result["retries"] - result._result["attempts"]
        self._say(result, "again", f"{name_of(result)}: {left} tries left")

    def v2_on_file_diff(self, result: Any) -> None:
        # For a loop, Ansible calls this once for each item, with the result of that item.
        found = result._result
        for diff in in_list(found["diff"]) if found.get("diff") and found.get("changed") else []:
            try:
                text = render_diff(diff, lambda entry: self._remove_random_names(self._get_diff(entry)))
            except (AttributeError, TypeError, ValueError):
                # Ansible would only warn about a diff that it cannot format, and the preview would lack this change.
                self._lines(result, format_value(diff))
                continue
            if text:
                self._send_block(result, text)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        # Ansible calls this after each playbook of the command. The last report for a host counts.
        if self._fetch_problem:
            self._stop_when_asked()
        if not waves.has_matched_host:
            # The worker reports a playbook that targets none of the step's hosts as an error.
            return
        aborted = self._progress.find_aborted_hosts()
        has_local_failure = any(count and host not in self._wave for host, count in [*stats.failures.items(), *stats.dark.items()])
        for host in self._wave:
            count = stats.summarize(host)
            tasks = sum(count[kind] for kind in ("ok", "failures", "unreachable", "skipped", "rescued", "ignored"))
            recap = " ".join(f"{kind}={number}" for kind, number in count.items() if number or kind in ("ok", "changed"))
            is_unfinished = host in aborted or has_local_failure or (not tasks and self._progress.has_remaining_plays())
            if tasks:
                self._tell(host, text=recap + "\n")
            if count["unreachable"] or count["failures"]:
                self._tell(host, end="unreachable" if count["unreachable"] else "failed", detail=self._problem.get(host, ""))
            elif not tasks and not self._has_delegated_from_localhost and (is_unfinished or self._remaining_playbooks):
                self._tell(host, end="waiting", detail=self._last_failure and f",{self._last_failure}")
            elif is_unfinished:
                self._tell(host, end="failed", detail=f"Ansible aborted the playbook on this host{self._last_failure}")
            elif self._remaining_playbooks:
                self._tell(host, end="failed", detail=f"Ansible did not complete {self._remaining_playbooks[0]}{self._last_failure}")
            else:
                self._tell(host, end="ok", detail=recap if tasks else "the playbook has no tasks for this host")

    def _report_activity(self, host: Any, task: Any, **event: Any) -> None:
        """Reports that a task started or ended. A task for localhost affects the hosts only if it is delegated."""
        if host.name in self._wave:
            self._tell(host.name, **event)
        elif task.delegate_to and task.delegate_to not in constants.LOCALHOST:
            self._has_delegated_from_localhost = True
            for name in self._wave:
                self._tell(name, **event)

    def _record_problem(self, result: Any, text: str) -> None:
        host = result._host.get_name()
        self._problem[host] = " ".join(make_printable(masker.mask(text)).split())[:MAX_REASON_LENGTH]
        self._last_failure = f" after a failure on {host}: {self._problem[host]}"
        if waves.is_local(result._host) and get_action(result._task) not in ("assert", "fail"):
            self._last_failure += SANDBOX_NOTE

    def _remember_temporary_path(self, result: Any) -> None:
        """Notes the path that a `tempfile` or `mktemp` task created. It is different in each run of a preview."""
        found = result._result
        command = found.get("cmd")
        program = command.split()[:1] if isinstance(command, str) else in_list(command)[:1]
        is_mktemp = any(os.path.basename(str(word)) == "mktemp" for word in program)
        path = found.get("path") if result._task.action.rpartition(".")[2] == "tempfile" else found.get("stdout") if is_mktemp else None
        if isinstance(path, str) and path.startswith("/") and "\n" not in path:
            self._temporary_paths[path] = f"{os.path.dirname(path)}/{RANDOM_PLACEHOLDER}"

    def _remove_random_names(self, text: str) -> str:
        for path, placeholder in self._temporary_paths.items():
            text = text.replace(path, placeholder)
        return RANDOM_NAME.sub(RANDOM_PLACEHOLDER, text)

    def _ended(self, result: Any, word: str) -> None:
        found = result._result
        is_loop = bool(result._task.loop) and "results" in found
        shows = word in ("failed", "unreachable", "ignored") and not is_loop
        about = reason_of(found) if shows else "what it would do is not known beforehand" if word == "unseen" else ""
        self._say(result, word, f"{name_of(result)}: {about}" if about else name_of(result))
        if not is_loop:
            self._details(result, found, word)
        for warning in task_warnings.read_new():
            self._display.warning(warning)
        self._fetch_problem = self._fetch_problem or fetched_files.save_new_files()
        self._report_activity(result._host, result._task, busy=False, ran=word != "unreachable")

    def _item(self, result: Any, word: str) -> None:
        found = result._result
        shows = f"{name_of(result)}: {self._get_item_label(found)}"
        self._say(result, word, f"{shows}: {reason_of(found)}" if word == "failed" else shows)
        self._details(result, found, word)

    def _details(self, result: Any, found: dict[str, Any], word: str) -> None:
        if word in ("failed", "unreachable", "ignored"):
            texts = [found.get(key) for key in ("module_stderr", "stdout", "stderr")]
        elif result._task.action in ("debug", "ansible.builtin.debug"):
            values = [found["msg"]] if "msg" in found else [v for k, v in found.items() if not k.startswith("_") and k != "changed"]
            # false, 0 and an empty list are results too.
            texts = [format_value(value) for value in values]
        elif self._display.verbosity:
            texts = [found.get("stdout"), found.get("stderr")]
        else:
            texts = []
        for text in texts:
            if text:
                self._lines(result, format_value(text))

    def _say(self, result: Any, word: str, text: str) -> None:
        text = self._remove_random_names(text if result._host.name in self._wave else f"[{result._host.name}] {text}")
        masked = masker.mask(text)
        line = re.sub(r"\s*\n\s*", " ", masked) + ("" if masked == text else f" {describe_masked(text)}")
        self._send_text(result, f"{word:<12}{line}\n")

    def _lines(self, result: Any, text: str) -> None:
        lines = self._remove_random_names(text).rstrip("\n").split("\n")
        masked = masker.mask("\n".join(lines)).split("\n")
        hidden = [line for line, shown in zip(lines, masked) if line != shown]
        self._send_block(result, "\n".join([*masked, describe_masked("\n".join(hidden))] if hidden else masked))

    def _send_block(self, result: Any, text: str) -> None:
        self._send_text(result, "".join(f"{INDENT}{line}\n" for line in text.rstrip("\n").split("\n")))

    def _send_text(self, result: Any, text: str) -> None:
        # Every host depends on the plays for localhost, so their output is a part of each host's output and preview.
        for host in [result._host.name] if result._host.name in self._wave else self._wave:
            self._send_host_text(host, text)

    def _send_host_text(self, host: str, text: str) -> None:
        """Sends masked text. The worker redacts the omitted part before it computes the digest, which therefore reveals no credential."""
        used = self._shown_length.get(host, 0)
        text = make_printable(text)
        limit = MAX_TEXT_LENGTH if used < MAX_HOST_LENGTH else MAX_LATE_TEXT_LENGTH
        # Never cut within a line: the worker could not recognize half of a credential.
        shown = text if len(text) <= limit else text[: text.rfind("\n", 0, limit) + 1]
        self._shown_length[host] = used + len(shown)
        for part in split_event(shown):
            self._tell(host, text=part)
        if shown != text:
            for part in split_event(text[len(shown):]):
                self._tell(host, omitted=part)
            self._tell(host, truncated=True)


def split_event(text: str) -> Iterator[str]:
    """Splits a text into parts that fit an event, at line ends where possible."""
    start = 0
    while start < len(text):
        end = text.rfind("\n", start, start + MAX_EVENT_LENGTH) + 1 or start + MAX_EVENT_LENGTH
        yield text[start:end]
        start = end


def make_printable(text: str) -> str:
    """Escapes bytes that are not valid UTF-8. Ansible represents them as lone surrogates, which the worker cannot read."""
    return text.encode("utf-8", "backslashreplace").decode()


def format_value(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value, indent=2, default=str, ensure_ascii=False)


def in_list(found: Any) -> list[Any]:
    return found if isinstance(found, list) else [found]


def is_unseen(found: dict[str, Any]) -> bool:
    """In a dry run: whether the module cannot say what it would do, as a command cannot."""
    return any("check mode" in str(one.get("msg", "")) for one in found.get("results") or [found])


def name_of(result: Any) -> str:
    return str(result._task.get_name()).strip()


def reason_of(found: dict[str, Any]) -> str:
    text = found.get("msg") or found.get("censored") or "it gave no reason"
    if found.get("rc") and COMMAND_FAILED.fullmatch(str(text)):
        # What people look for is what the command said last.
        said = (found.get("stderr") or found.get("stdout") or "").split("\n")
        text = f"exit code {found['rc']}" + "".join(f": {line}" for line in said[-1:] if line)
    elif "no vault secrets" in str(text).lower():
        text = f"{str(text).rstrip('.')}. {VAULT_ADVICE}"
    elif MODULE_FAILED.match(str(text)):
        # The module did not start or crashed. Ansible recognizes a refusal only from the original sudo, and only in English.
        errors = [line for line in str(found.get("module_stderr") or "").splitlines() if line.strip() and not CONNECTION_CLOSED.match(line)]
        text = f"the module failed: {errors[-1]}" if errors else text
    return str(text).strip()
