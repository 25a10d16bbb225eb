"""Prepares the Ansible process. An inventory plugin is the first code that Ansible loads after it has read the vault passwords."""

from __future__ import annotations

import gc
import os
import shlex
import sys
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.plugins.action import ActionBase
from ansible.plugins.become import BecomeBase
from ansible.plugins.inventory import BaseInventoryPlugin
from ansible.utils.display import Display
from ansible.utils.hashing import checksum

sys.path.append(os.path.dirname(os.path.realpath(__file__)))

from cavra_checks import install_checks  # noqa: E402
from cavra_diff import CHECKSUMS, CREDENTIALS, RESTRICTED, SKIPPED_KEYS, is_credential_file  # noqa: E402
from cavra_fetch import fetched_files  # noqa: E402
from cavra_inventory import install_inventory  # noqa: E402
from cavra_vault import masker  # noqa: E402
from cavra_waves import waves  # noqa: E402

DOCUMENTATION = """
name: cavra_setup
short_description: prepares the process and adds no hosts
description: Used by the worker that runs the playbook.
"""

# Ansible wraps messages at this width, and could otherwise split a secret before it is masked.
DISPLAY_COLUMNS = 100_000
POLL_INTERVAL_SECONDS = 0.005
# Succeeds if all users can read the file $1.
PUBLIC_FILE_TEST = (
    'p=$(readlink -f -- "$1") || exit; bit=4; '
    'while [ -n "$p" ]; do [ $((0$(stat -c %a -- "$p") & bit)) != 0 ] || exit; bit=1 p=${p%/*}; done'
)


class InventoryModule(BaseInventoryPlugin):
    NAME = "cavra_setup"

    def verify_file(self, path: str) -> bool:
        return os.path.basename(path) == os.path.basename(__file__)

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        # The task `meta: refresh_inventory` parses the inventory again.
        if masker.is_installed:
            return
        masker.install(loader._vault, Path.cwd())
        mask_messages()
        add_details_to_diffs()
        mark_module_diffs()
        accept_sudo_rs_prompt()
        waves.install()
        install_inventory()
        install_checks()
        fetched_files.install()
        reduce_polling()
        # Ansible's modules stay loaded until the process exits. Without this, the garbage collector would scan them in forks and at exit.
        gc.freeze()


def reduce_polling() -> None:
    """By default, Ansible checks for task results every millisecond, which takes CPU time from the tasks. A configured interval is kept."""
    _, origin = constants.config.get_config_value_and_origin("DEFAULT_INTERNAL_POLL_INTERVAL")
    if origin == "default":
        constants.DEFAULT_INTERNAL_POLL_INTERVAL = POLL_INTERVAL_SECONDS


def mask_messages() -> None:
    """Masks warnings, errors and verbose output, which do not pass through the callback."""
    original = Display.display

    def display(self: Any, msg: Any, *args: Any, **kwargs: Any) -> Any:
        return original(self, masker.mask(msg) if isinstance(msg, str) else msg, *args, **kwargs)

    Display.display = display
    Display().columns = DISPLAY_COLUMNS


def add_details_to_diffs() -> None:
    """Adds the path of a new file, which Ansible omits, and checksums of large and binary files, so the preview digest covers their content."""
    original = ActionBase._get_diff_data

    def get_diff_data(self: Any, destination: str, source: str, task_vars: Any, *args: Any, **kwargs: Any) -> Any:
        diff = original(self, destination, source, task_vars, *args, **kwargs)
        diff.setdefault("before_header", destination)
        if any(key in diff for key in SKIPPED_KEYS):
            current = self._execute_remote_stat(destination, all_vars=task_vars, follow=True, checksum=True)
            diff[CHECKSUMS] = f"{destination} {current.get('checksum')} {checksum(source)}"
        mark_if_restricted(self, diff, destination)
        return diff

    ActionBase._get_diff_data = get_diff_data


def mark_module_diffs() -> None:
    """Covers the modules that create their diffs on the host, such as lineinfile."""
    original = ActionBase._execute_module

    def execute_module(self: Any, *args: Any, **kwargs: Any) -> Any:
        result = original(self, *args, **kwargs)
        path = next((self._task.args[name] for name in ("path", "dest", "destfile") if self._task.args.get(name)), None)
        diffs = result.get("diff") if path and result.get("changed") else []
        for diff in diffs if isinstance(diffs, list) else [diffs]:
            mark_if_restricted(self, diff, str(path))
        return result

    ActionBase._execute_module = execute_module


def mark_if_restricted(action: Any, diff: Any, path: str) -> None:
    """The diff of a file that not everyone can read is shown without context lines, and that of a credential file not at all."""
    if isinstance(diff, dict) and is_credential_file(path):
        diff[CREDENTIALS] = True
        return
    before = diff.get("before") if isinstance(diff, dict) else None
    if not before or not isinstance(before, (str, bytes)):
        return
    if action._low_level_execute_command(shlex.join(["sh", "-c", PUBLIC_FILE_TEST, "sh", path]))["rc"] != 0:
        diff[RESTRICTED] = True


def accept_sudo_rs_prompt() -> None:
    """sudo-rs wraps the requested prompt as "[sudo: PROMPT] Password: ", which older versions of Ansible wait for in vain."""
    original = BecomeBase.check_password_prompt

    def check_password_prompt(self: Any, b_output: bytes) -> bool:
        if self.prompt and f"[sudo: {self.prompt}]".encode() in b_output:
            self.fail = (*self.fail, "Authentication failed, try again.")
            return True
        return bool(original(self, b_output))

    BecomeBase.check_password_prompt = check_password_prompt
