"""Finds what a task reads, through its variables and templates."""

from __future__ import annotations

import functools
import glob
import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from jinja2 import nodes

from cavra_expressions import LOOKUP_FUNCTIONS, UNKNOWN, Scope, parse, to_template
from cavra_waves import get_action

# A longer loop is analyzed once, with an unknown item.
MAX_LOOP_ITEMS = 12
MAX_MATCHED_FILES = 200
MAX_TEMPLATE_BYTES = 1024 * 1024
DUMP_FILTER = re.compile(r"to_(nice_)?(json|yaml)|tojson|pprint")
# Stands for all variables of a host.
ALL_VARIABLES = "*"


@dataclass
class Reads:
    # Variables of the task's own host, each with the place that reads it.
    names: dict[str, str] = field(default_factory=dict)
    # Reads through `hostvars`, as hosts (None for any host), variable and place. The variable is None if the expression does not name it.
    host_variables: list[tuple[list[str] | None, str | None, str]] = field(default_factory=list)
    # Attributes and strings, which can be the variables that those expressions select.
    attributes: set[str] = field(default_factory=set)
    # Members of `groups`. The name can be UNKNOWN.
    groups: list[tuple[Any, str]] = field(default_factory=list)
    # Lookups, as plugin, argument as written, its value, and place.
    lookups: list[tuple[str, Any, Any, str]] = field(default_factory=list)
    texts: list[str] = field(default_factory=list)


def find_files(pattern: str, directories: list[str], subdirectory: str) -> list[str]:
    """Returns the files in the first of Ansible's search locations that has any."""
    for directory in (os.path.join(glob.escape(directory), part) for directory in directories for part in (subdirectory, "")):
        found = sorted(path for path in glob.glob(os.path.join(directory, pattern)) if os.path.isfile(path))
        if found:
            return found[:MAX_MATCHED_FILES]
    return []


@functools.lru_cache(maxsize=None)
def read_template(path: str) -> str:
    return Path(path).read_text(encoding="utf-8", errors="replace") if os.path.getsize(path) <= MAX_TEMPLATE_BYTES else ""


def get_loop_scopes(task: Any, scope: Scope) -> list[Scope]:
    """Returns a scope for each item of the task's loop."""
    if task.loop is None:
        return [scope]
    name = task.loop_control.loop_var if task.loop_control else "item"
    items = scope.resolve(task.loop) if task.loop_with in (None, "items", "list") else UNKNOWN
    is_known = isinstance(items, list) and len(items) <= MAX_LOOP_ITEMS and not any(isinstance(item, list) for item in items)
    return [scope.bind({name: item}) for item in (items if is_known else [UNKNOWN])]


def split_access(node: Any) -> tuple[Any, Any]:
    """Returns the object and the key of `a.b`, `a[b]` or `a.get(b)`."""
    if isinstance(node, nodes.Call) and isinstance(node.node, nodes.Getattr) and node.node.attr == "get" and node.args:
        return node.node.node, node.args[0]
    if isinstance(node, nodes.Getattr) and node.attr not in ("items", "keys", "values"):
        return node.node, nodes.Const(node.attr)
    return (node.node, node.arg) if isinstance(node, nodes.Getitem) and not isinstance(node.arg, nodes.Slice) else (None, None)


def is_name(node: Any, name: str) -> bool:
    return isinstance(node, nodes.Name) and node.name == name


class ReadFinder:
    """Follows a task's expressions. It leaves out the branches that are certain not to be taken."""

    def __init__(self, reads: Reads, directories: list[str], included_variables: Mapping[str, list[Any]]) -> None:
        self.reads = reads
        self._directories = directories
        self._included_variables = included_variables
        self._visited: set[Any] = set()
        self._open_files: list[str] = []
        self._place = ""

    def read_task(self, task: Any, scope: Scope) -> None:
        action = get_action(task)
        self.read_value(task.loop, scope)
        for item_scope in get_loop_scopes(task, scope):
            self.read_value(to_template(task.when), item_scope)
            if item_scope.is_false(task.when):
                continue
            conditions = [task.changed_when, task.failed_when, task.until, task.args.get({"assert": "that", "debug": "var"}.get(action))]
            self.read_value([task.args, task.delegate_to, task.environment, task.module_defaults, to_template(conditions)], item_scope)
            if action == "template":
                self._read_files(item_scope.to_pattern(task.args.get("src")), item_scope)
        for term in (task.loop if isinstance(task.loop, list) else [task.loop]) if task.loop_with else []:
            self._add_lookup(task.loop_with, term, scope.resolve(term), scope)

    def read_value(self, value: Any, scope: Scope) -> None:
        if isinstance(value, (list, dict)):
            for item in value.values() if isinstance(value, dict) else value:
                self.read_value(item, scope)
        elif isinstance(value, nodes.Node):
            self._visit(value, scope)
        elif isinstance(value, str) and (tree := parse(value)):
            self.reads.texts.append(value)
            # The copy keeps the template's own variables out of the task's scope.
            self._visit(tree, scope.bind({}))

    def _read_at(self, place: str, value: Any, scope: Scope) -> None:
        outer, self._place = self._place, place
        self.read_value(value, scope)
        self._place = outer

    def _read_files(self, pattern: str, scope: Scope) -> None:
        directories = [os.path.dirname(path) for path in self._open_files[-1:]] + self._directories
        for path in (path for path in find_files(pattern, directories, "templates") if path not in self._open_files):
            self._open_files.append(path)
            self._read_at(os.path.relpath(path), read_template(path), scope)
            self._open_files.pop()

    def _read_variable(self, name: str, scope: Scope) -> None:
        if name in scope.bound:
            return
        self.reads.names.setdefault(name, self._place)
        key = (name, str(scope.bound))
        if key not in self._visited and name not in ("groups", "hostvars"):
            self._visited.add(key)
            self._read_at(f"the variable '{name}'", [scope.variables.get(name), self._included_variables.get(name)], scope)

    def _add_lookup(self, plugin: str, term: Any, value: Any, scope: Scope) -> None:
        plugin = plugin.rpartition(".")[2]
        self.reads.lookups.append((plugin, term, value, self._place))
        if plugin == "template":
            self._read_files(glob.escape(value) if isinstance(value, str) else "*.j2", scope)
        elif plugin == "vars" and isinstance(value, str):
            self._read_variable(value, scope)

    def _add_host_read(self, host: Any, variable: Any, scope: Scope) -> None:
        """Records `hostvars[host][variable]`. Both are syntax nodes or None."""
        hosts = UNKNOWN if host is None else scope.evaluate(host)
        hosts = [hosts] if isinstance(hosts, str) else list(map(str, hosts)) if isinstance(hosts, list) else None
        name = None if variable is None else scope.evaluate(variable)
        name = name[0] if isinstance(name, list) and name else name
        self.reads.host_variables.append((hosts, name if isinstance(name, str) else None, self._place))
        for node in (host, None if isinstance(name, str) else variable):
            if node is not None and not isinstance(node, nodes.Const):
                self._visit(node, scope)

    def _visit(self, node: Any, scope: Scope) -> None:
        if self._visit_host_access(node, scope) or self._visit_statement(node, scope):
            return
        if isinstance(node, nodes.Name) and node.ctx == "load":
            self._read_variable(node.name, scope)
        elif isinstance(node, nodes.Getattr):
            self.reads.attributes.add(node.attr)
        elif isinstance(node, nodes.Const) and isinstance(node.value, str):
            self.reads.attributes.update(node.value.split("."))
        elif isinstance(node, nodes.Call) and any(is_name(node.node, name) for name in LOOKUP_FUNCTIONS) and node.args:
            is_seeded = any(keyword.key == "seed" for keyword in node.kwargs)
            for term in [] if is_seeded else node.args[1:]:
                self._add_lookup(str(scope.evaluate(node.args[0])), term, scope.evaluate(term), scope)
        for child in node.iter_child_nodes():
            self._visit(child, scope)

    def _visit_host_access(self, node: Any, scope: Scope) -> bool:
        """Handles the uses of `hostvars` and `groups`. Returns whether the node needs no further visit."""
        owner, key = split_access(node)
        arguments = [node.node, *node.args] if isinstance(node, nodes.Filter) else []
        if is_name(owner, "groups"):
            self.reads.groups.append((scope.evaluate(key), self._place))
            self._visit(key, scope)
        elif is_name(split_access(owner)[0], "hostvars"):
            self._add_host_read(split_access(owner)[1], key, scope)
            for default in node.args[1:] if isinstance(node, nodes.Call) else []:
                self._visit(default, scope)
        elif is_name(owner, "hostvars") or is_name(node, "hostvars"):
            self._add_host_read(key, None, scope)
        elif arguments and DUMP_FILTER.fullmatch(node.name) and any(is_name(n, "hostvars") for n in (node.node, split_access(node.node)[0])):
            self._add_host_read(split_access(node.node)[1], nodes.Const(ALL_VARIABLES), scope)
        elif arguments and node.name in ("map", "extract") and any(is_name(argument, "hostvars") for argument in node.args):
            self._add_host_read(node.node, None if is_name(arguments[-1], "hostvars") else arguments[-1], scope)
        else:
            return False
        return True

    def _visit_statement(self, node: Any, scope: Scope) -> bool:
        """Handles branches, loops, assignments and includes. Returns whether the node needs no further visit."""
        if isinstance(node, (nodes.If, nodes.CondExpr)):
            self._visit(node.test, scope)
            test = scope.evaluate(node.test)
            branches: list[Any] = [node.body, [*node.elif_, *node.else_]] if isinstance(node, nodes.If) else [node.expr1, node.expr2]
            self.read_value(branches if test is UNKNOWN else branches[0 if test else 1], scope)
        elif isinstance(node, nodes.For):
            self._visit(node.iter, scope)
            items = scope.evaluate(node.iter) if isinstance(node.target, nodes.Name) else UNKNOWN
            for item in items if isinstance(items, list) and len(items) <= MAX_LOOP_ITEMS else [UNKNOWN]:
                self.read_value([node.test, node.body], scope.bind({"loop": UNKNOWN, **dict.fromkeys(list_targets(node.target), item)}))
            self.read_value(node.else_, scope)
        elif isinstance(node, nodes.Assign):
            self._visit(node.node, scope)
            # A second assignment can be in a branch, so either value is possible.
            is_certain = isinstance(node.target, nodes.Name) and node.target.name not in scope.bound
            scope.bound.update(dict.fromkeys(list_targets(node.target), scope.evaluate(node.node) if is_certain else UNKNOWN))
        elif isinstance(node, nodes.Macro):
            self.read_value([node.defaults, node.body], scope.bind({argument.name: UNKNOWN for argument in node.args}))
        elif isinstance(node, (nodes.Include, nodes.Import, nodes.FromImport, nodes.Extends)):
            name = scope.evaluate(node.template)
            self._read_files(glob.escape(name) if isinstance(name, str) else "*.j2", scope)
        else:
            return False
        return True


def list_targets(target: Any) -> list[str]:
    return [name.name for name in [target, *target.find_all(nodes.Name)] if isinstance(name, nodes.Name)]
