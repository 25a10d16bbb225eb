"""Reports the passwords that `lookup('password', FILE)` generates. Ansible expects the file to last, but it is deleted with the sandbox."""

from __future__ import annotations

import os
import re
from typing import Any

from ansible.plugins.loader import lookup_loader

from cavra_journal import task_warnings
from cavra_waves import waves

ADVICE = ("Generated passwords are not stored, so each run would also get a new one. Store the password as a credential and pass it with "
          "-e @/run/cavra/credentials/ID, or use Ansible Vault.")


def find_new_password_file(term: str, base_directory: str) -> str | None:
    """Returns the file that a lookup with this argument would create and that a later run would not find."""
    name = re.split(r" +(?=\w+=)", term)[0]
    path = os.path.normpath(os.path.join(base_directory, os.path.expanduser(name)))
    return None if " seed=" in term or os.path.exists(path) or waves.is_writable_path(path) else path


def warn_about_generated_passwords() -> None:
    # Ansible loads a plugin once for its short name and once for its full name.
    for lookup in {lookup_loader.get(name, class_only=True) for name in ("password", "ansible.builtin.password")}:
        lookup.run = add_warning(lookup.run)


def add_warning(original: Any) -> Any:
    def run(self: Any, terms: Any, *args: Any, **kwargs: Any) -> Any:
        for term in [] if kwargs.get("seed") else terms:
            if path := find_new_password_file(str(term), self._loader.get_basedir()):
                task_warnings.append(f"lookup('password') generates a new password in {os.path.relpath(path)}. {ADVICE}")
        return original(self, terms, *args, **kwargs)

    return run
