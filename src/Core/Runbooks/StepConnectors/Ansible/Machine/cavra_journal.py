"""Passes records from Ansible's forked workers to its other processes."""

from __future__ import annotations

import json
import os
import tempfile
from typing import Any


class Journal:
    """A file without a name in the sandbox's /tmp, which is in memory. Create it before Ansible forks."""

    def __init__(self) -> None:
        with tempfile.NamedTemporaryFile(dir="/tmp") as file:
            self._descriptor = os.open(file.name, os.O_RDWR | os.O_APPEND)
        self._offset = 0

    def append(self, record: Any) -> None:
        os.write(self._descriptor, json.dumps(record).encode() + b"\n")

    def read_new(self) -> list[Any]:
        """Returns the records that this process has not read yet."""
        lines = os.pread(self._descriptor, os.fstat(self._descriptor).st_size - self._offset, self._offset).split(b"\n")[:-1]
        self._offset += sum(len(line) + 1 for line in lines)
        return [json.loads(line) for line in lines]


# Since version 2.19, Ansible does not print a warning that a task displays.
task_warnings = Journal()
