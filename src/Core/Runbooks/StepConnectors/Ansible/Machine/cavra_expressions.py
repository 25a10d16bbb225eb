"""Evaluates Jinja expressions before the first task. It never runs a lookup or one of the playbook's plugins."""

from __future__ import annotations

import functools
import glob
import os
import re
from collections.abc import Callable, Mapping
from typing import Any

import jinja2
from jinja2 import nodes
from jinja2.sandbox import ImmutableSandboxedEnvironment

# The value of an expression that depends on facts, task results or lookups.
UNKNOWN: Any = object()
MAX_DEPTH = 20
LOOKUP_FUNCTIONS = ("lookup", "query", "q")
# Variables whose names look like facts, but which Ansible or the inventory sets for every host.
SETTING_NAME = re.compile(
    r"ansible_(host|port|user|password|connection|private_key_file|(ssh|become|shell|play|role|parent_role|winrm)(_\w+)?|\w+_interpreter|version"
    r"|check_mode|diff_mode|forks|limit|managed|verbosity|config_file|inventory_sources|playbook_python|(run|skip)_tags|rsync_path|executable)")
FACT_NAME = re.compile(r"(ansible|facter|ohai|getent)_\w*|discovered_interpreter_\w+")

environment = ImmutableSandboxedEnvironment(undefined=jinja2.StrictUndefined, extensions=["jinja2.ext.do", "jinja2.ext.loopcontrols"])
del environment.filters["random"]
environment.filters.update(
    bool=lambda value: str(value).lower() in ("true", "yes", "on", "1"),
    basename=os.path.basename,
    dirname=os.path.dirname,
    difference=lambda values, others: [value for value in values if value not in others],
)


def is_fact(name: str) -> bool:
    return bool(FACT_NAME.fullmatch(name)) and not SETTING_NAME.fullmatch(name)


@functools.lru_cache(maxsize=None)
def parse(text: str) -> Any:
    """Returns the syntax tree of a template, or None for plain text and for syntax errors, which Ansible reports itself."""
    if "{{" not in text and "{%" not in text:
        return None
    try:
        return environment.parse(text)
    except (jinja2.TemplateError, RecursionError):
        return None


def to_template(condition: Any) -> Any:
    """Adds the braces that Ansible implies around conditions."""
    if isinstance(condition, list):
        return [to_template(part) for part in condition]
    return f"{{{{ {condition} }}}}" if isinstance(condition, str) and "{{" not in condition else condition


def list_output_parts(tree: Any) -> list[Any] | None:
    """Returns the texts and expressions of a template, or None if it has statements."""
    return list(tree.body[0].nodes) if len(tree.body) == 1 and isinstance(tree.body[0], nodes.Output) else None


# Nodes are hashed by identity, and `parse` returns the same nodes for the same text.
@functools.lru_cache(maxsize=None)
def compile_expression(node: Any) -> tuple[Any, set[str]]:
    """Returns a template that assigns the expression to `value`, and the variables that it reads."""
    names = {name.name for name in [node, *node.find_all(nodes.Name)] if isinstance(name, nodes.Name)}
    if not names.isdisjoint(LOOKUP_FUNCTIONS):
        return None, names
    try:
        return environment.from_string(nodes.Template([nodes.Assign(nodes.Name("value", "store"), node)], lineno=1)), names
    except jinja2.TemplateError:
        return None, names


class Scope:
    """The variables of one task on one host, as far as they are known before the playbook runs."""

    def __init__(self, variables: Mapping[str, Any], is_dynamic: Callable[[str], bool], bound: Mapping[str, Any] | None = None) -> None:
        self.variables = variables
        self.is_dynamic = is_dynamic
        # Loop variables and the local variables of a template, which are already evaluated.
        self.bound = dict(bound or {})
        self._depth = 0

    def bind(self, values: Mapping[str, Any]) -> Scope:
        return Scope(self.variables, self.is_dynamic, {**self.bound, **values})

    def resolve(self, value: Any) -> Any:
        """Returns a value of the playbook with its templates evaluated, or UNKNOWN."""
        if isinstance(value, str):
            return self._resolve_text(value)
        if isinstance(value, (list, dict)):
            items = [self.resolve(item) for item in (value.values() if isinstance(value, dict) else value)]
            return UNKNOWN if any(item is UNKNOWN for item in items) else dict(zip(value, items)) if isinstance(value, dict) else items
        # Any other object, such as an encrypted value, stays unread.
        return value if value is None or isinstance(value, (int, float)) else UNKNOWN

    def evaluate(self, node: Any) -> Any:
        if isinstance(node, (nodes.Const, nodes.TemplateData)):
            return node.value if isinstance(node, nodes.Const) else node.data
        template, names = compile_expression(node)
        if template is None or self._depth >= MAX_DEPTH:
            return UNKNOWN
        values = {}
        self._depth += 1
        try:
            for name in (name for name in names if name in self.bound or name in self.variables or self.is_dynamic(name)):
                values[name] = self._get(name)
                if values[name] is UNKNOWN:
                    return UNKNOWN
            value = template.make_module(values).value
            return UNKNOWN if isinstance(value, jinja2.Undefined) else value
        except Exception:  # A filter can raise anything. Ansible reports the error if the playbook reaches the expression.
            return UNKNOWN
        finally:
            self._depth -= 1

    def is_false(self, conditions: Any) -> bool:
        """Checks whether a task's `when` is certain to skip it."""
        return any(self.resolve(to_template(condition)) in (False, None, 0) for condition in conditions or [])

    def to_pattern(self, value: Any) -> str:
        """Returns a glob pattern for a file name, with a wildcard for each part that is not known yet."""
        tree = parse(value) if isinstance(value, str) else None
        parts = list_output_parts(tree) if tree else None
        values = [self.evaluate(part) for part in parts] if parts else [self.resolve(value)]
        return "".join("*" if part is UNKNOWN else glob.escape(str(part)) for part in values)

    def _get(self, name: str) -> Any:
        if name in self.bound:
            return self.bound[name]
        if self.is_dynamic(name):
            return UNKNOWN
        # Ansible's lists of hosts have no templates, and can be long.
        return self.variables[name] if name == "groups" or name.startswith("ansible_play_") else self.resolve(self.variables[name])

    def _resolve_text(self, text: str) -> Any:
        tree = parse(text)
        if tree is None:
            return UNKNOWN if "{{" in text or "{%" in text else str(text)
        values = [self.evaluate(part) for part in list_output_parts(tree) or []]
        if not values or any(value is UNKNOWN for value in values):
            return UNKNOWN
        return values[0] if len(values) == 1 else "".join(map(str, values))
