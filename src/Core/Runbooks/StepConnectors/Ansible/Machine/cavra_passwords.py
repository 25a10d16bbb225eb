"""Keeps `lookup('password', FILE)` from generating a password that would be lost. Ansible expects the file to outlast the sandbox."""

from __future__ import annotations

import os
import re
from typing import Any

from ansible import constants
from ansible.errors import AnsibleError
from ansible.plugins.loader import lookup_loader
from ansible.template import Templar

from cavra_waves import waves

ADVICE = ("Cavra does not store that file, so each run would replace the password. Pass a credential with -e @/run/cavra/credentials/ID, "
          "use Ansible Vault, or put the file in one of the step's 'writable' paths.")


def find_new_password_file(term: str, base_directory: str) -> str | None:
    """Returns the file that a lookup with this argument would create and that a later run would not find."""
    name = re.split(r" +(?=\w+=)", term)[0]
    path = os.path.normpath(os.path.join(base_directory, os.path.expanduser(name)))
    return None if " seed=" in term or os.path.exists(path) or waves.is_writable_path(path) else path


class LostPassword:
    """The value of a variable whose lookup was refused. Any use raises that error. An undefined value would let `default` replace it."""

    def __init__(self, error: AnsibleError) -> None:
        self._error = error

    def fail(self, *_: Any) -> Any:
        raise self._error

    def __getattr__(self, name: str) -> Any:
        # Ansible and Jinja probe every value for their own markers.
        raise AttributeError(name) if name.startswith(("_", "jinja_")) else self._error

    __str__ = __repr__ = __bool__ = __len__ = __iter__ = __getitem__ = __contains__ = __add__ = __radd__ = __int__ = __float__ = fail
    __eq__ = __ne__ = __hash__ = __reduce_ex__ = fail


def defer_refusals() -> None:
    """Ansible evaluates every variable that an expression names, even in a branch that it does not take."""
    try:
        from ansible.template.vars import AnsibleJ2Vars
    except ImportError:
        return
    # With native types, the placeholder could leave its template.
    if constants.DEFAULT_JINJA2_NATIVE:
        return
    original, original_template = AnsibleJ2Vars.__getitem__, Templar.do_template

    def get_variable(variables: Any, name: str) -> Any:
        try:
            return original(variables, name)
        except AnsibleError as error:
            if ADVICE not in str(error):
                raise
            return LostPassword(error)

    def do_template(*args: Any, **kwargs: Any) -> Any:
        try:
            return original_template(*args, **kwargs)
        except AnsibleError as error:
            # A filter has rejected the placeholder's type.
            if LostPassword.__name__ in str(error):
                raise AnsibleError(f"lookup('password') would generate a password in a new file. {ADVICE}") from None
            raise

    AnsibleJ2Vars.__getitem__, Templar.do_template = get_variable, do_template


def refuse_lost_passwords() -> None:
    # Ansible loads a plugin once for its short name and once for its full name.
    for lookup in {lookup_loader.get(name, class_only=True) for name in ("password", "ansible.builtin.password")}:
        lookup.run = add_check(lookup.run)
    defer_refusals()


def add_check(original: Any) -> Any:
    def run(self: Any, terms: Any, *args: Any, **kwargs: Any) -> Any:
        for term in [] if kwargs.get("seed") else terms:
            if path := find_new_password_file(str(term), self._loader.get_basedir()):
                raise AnsibleError(f"lookup('password') would generate a password in {os.path.relpath(path)}. {ADVICE}")
        return original(self, terms, *args, **kwargs)

    return run
