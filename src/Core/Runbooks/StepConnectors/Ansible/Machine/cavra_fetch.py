"""Has the worker save the files that a playbook copies from its hosts, before a later task can delete the originals."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import sys
import time
from collections.abc import Iterator
from typing import Any

from ansible.executor.task_executor import TaskExecutor

from cavra_journal import Journal, task_warnings
from cavra_vault import masker
from cavra_waves import describe_task, get_action, waves

# The worker answers on this pipe, and closes it when the step is to stop.
WORKER_PIPE = 3
# As base64, a chunk fits into one of the worker's events.
CHUNK_BYTES = 96 * 1024
MAX_NAME_LENGTH = 200
# A value from Ansible Vault can span two chunks.
OVERLAP_BYTES = 16 * 1024
# File times come from a clock that can lag by a few milliseconds.
CLOCK_TOLERANCE_SECONDS = 0.02


class FetchedFiles:
    """Ansible's forked workers list their files in a journal. The main process, which owns the pipes to the worker, sends them."""

    def __init__(self) -> None:
        self._journal = Journal()

    def install(self) -> None:
        original = TaskExecutor._execute

        def execute(executor: Any, *args: Any, **kwargs: Any) -> Any:
            started = time.time() - CLOCK_TOLERANCE_SECONDS
            result = original(executor, *args, **kwargs)
            for path in (path for path in list_fetched_files(executor, result, started) if not waves.is_writable_path(path)):
                if executor._task.no_log:
                    task_warnings.append(f"{describe_task(executor._task)} has no_log, so the file that it fetches is not saved as an artifact.")
                else:
                    self._journal.append([executor._host.name, path])
            return result

        TaskExecutor._execute = execute

    def save_new_files(self) -> str | None:
        """Waits until the worker has stored the files fetched since the last call. Returns the reason if one could not be stored."""
        for host, path in self._journal.read_new():
            try:
                problem = save_file(host if host in waves.current_hosts else waves.current_hosts[0], path)
            except OSError as error:
                problem = f"{get_artifact_name(path)} cannot be read: {error.strerror}"
            if problem:
                return problem
        return None


def list_fetched_files(executor: Any, result: Any, started: float) -> Iterator[str]:
    task = executor._task
    if get_action(task) == "fetch" and os.path.isfile(str(result.get("dest", ""))):
        yield str(result["dest"])
    elif task.action.endswith("synchronize") and task.args.get("mode") == "pull" and not task.delegate_to and "cmd" in result:
        base = task._role._role_path if task._role else executor._loader.get_basedir()
        destination = executor._loader.path_dwim_relative(base, "files", str(task.args["dest"]))
        paths = [destination, *(os.path.join(directory, name) for directory, _, names in os.walk(destination) for name in sorted(names))]
        yield from (path for path in paths if os.path.isfile(path) and not os.path.islink(path) and os.stat(path).st_ctime >= started)


def get_artifact_name(path: str) -> str:
    relative = os.path.relpath(path)
    name = os.path.abspath(path).lstrip("/") if relative.startswith("../") else relative
    valid = re.sub(r"[\\\x00-\x1f\x7f-\x9f\ud800-\udfff\ufffd\U00010000-\U0010ffff]", "_", name)
    if valid == name and len(name) <= MAX_NAME_LENGTH:
        return name
    return f"{hashlib.sha256(os.fsencode(name)).hexdigest()[:8]}-{os.path.basename(valid)[-(MAX_NAME_LENGTH - 9):]}"


def save_file(host: str, path: str) -> str | None:
    name = get_artifact_name(path)
    with open(path, "rb") as file:
        if problem := ask_worker(host=host, name=name, size=os.fstat(file.fileno()).st_size):
            return problem
        previous = b""
        while chunk := file.read(CHUNK_BYTES):
            if masker.contains_secret(previous[-OVERLAP_BYTES:] + chunk):
                return f"{name} was not saved: the file contains a value from Ansible Vault"
            send(data=base64.b64encode(chunk).decode())
            previous = chunk
    return ask_worker(end=True)


def send(**event: Any) -> None:
    sys.stdout.write(f"{os.environ['CAVRA_MARK']}-file {json.dumps(event)}\n")
    sys.stdout.flush()


def ask_worker(**event: Any) -> str | None:
    """Sends an event and returns the worker's objection, if any."""
    send(**event)
    answer = b""
    while not answer.endswith(b"\n"):
        if not (part := os.read(WORKER_PIPE, 4096)):
            return "the step was stopped"
        answer += part
    return answer.decode().strip() or None


fetched_files = FetchedFiles()
