"""Lists the tasks that a playbook can run, including those of dynamic includes, and the variables that those tasks set."""

from __future__ import annotations

import functools
import os
import re
from collections import ChainMap
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.errors import AnsibleError
from ansible.inventory.manager import split_host_pattern
from ansible.playbook.block import Block
from ansible.playbook.helpers import load_list_of_blocks

from cavra_expressions import UNKNOWN, Scope, is_fact
from cavra_reads import ALL_VARIABLES, ReadFinder, Reads, find_files, get_loop_scopes
from cavra_waves import get_action, is_template, waves

DYNAMIC_INCLUDES = {"include", "include_role", "include_tasks"}
MAX_INCLUDE_DEPTH = 10
# Every wave repeats the scan, so a large play is analyzed for a sample of its hosts.
MAX_SAMPLED_HOSTS = 8
FACT_ACTIONS = ("setup", "gather_facts", "getent")
# Facts whose names have no prefix.
UNPREFIXED_FACTS = {"package_facts": "packages", "service_facts": "services"}
PLATFORM_NAME = re.compile(
    r"(alma|alpine|amazon|apk|apt|arch|centos|darwin|debian|default|dnf|fedora|gentoo|linux|(open)?suse|oracle|pacman|red_?hat|rhel|rocky|sles"
    r"|systemd|ubuntu|windows|yum|zypper|\w+bsd|x86|aarch64)", re.IGNORECASE)


@dataclass
class TaskRun:
    """A task that can run on one host."""

    task: Any
    host: Any
    # The hosts that Ansible would run together with this one.
    batch: list[Any]
    scope: Scope
    directories: list[str]
    reads: Reads


def list_tasks(blocks: Iterable[Any]) -> Iterator[Any]:
    for item in blocks:
        if isinstance(item, Block):
            yield from list_tasks([*item.block, *item.rescue, *item.always])
        elif not item.implicit:
            yield item


def is_selected(task: Any, tags: Iterable[str], skipped_tags: Iterable[str]) -> bool:
    return not is_template(task.tags) and bool(task.evaluate_tags(set(tags) or {"all"}, set(skipped_tags), {}))


def list_set_variables(task: Any) -> list[str]:
    action = get_action(task)
    names = [name for name in task.args if name != "cacheable"] if action == "set_fact" else []
    return [str(name) for name in (*names, task.register, UNPREFIXED_FACTS.get(action)) if name]


def find_included_files(task: Any, scope: Scope, directories: list[str], subdirectory: str) -> list[str]:
    """Returns every file that an include can select."""
    name = task.args.get("_raw_params") or task.args.get("file")
    is_first_found = task.loop_with == "first_found" and isinstance(task.loop, list) and all(isinstance(item, str) for item in task.loop)
    is_named_by_facts = "ansible_" in str([name, task.loop, task.vars])
    paths: list[str] = []
    for pattern in map(scope.to_pattern, task.loop if is_first_found else [name]):
        # `{{ ansible_os_family }}.yml` does not select the other files in its directory.
        is_platform = is_named_by_facts and re.fullmatch(r"[*_.-]+(\.ya?ml)?", os.path.basename(pattern))
        paths += [path for path in find_files(pattern, directories, subdirectory) if not is_platform or PLATFORM_NAME.match(Path(path).name)]
    return paths


def sample_hosts(hosts: list[Any]) -> list[Any]:
    """Prefers the first host, the last host, and hosts in different groups."""
    by_groups = {frozenset(group.name for group in host.get_groups()): host for host in reversed(hosts)}
    return list(dict.fromkeys([*hosts[:1], *hosts[-1:], *by_groups.values(), *hosts[:MAX_SAMPLED_HOSTS]]))[:MAX_SAMPLED_HOSTS]


class PlaybookScan:
    def __init__(self, executor: Any, plays: list[tuple[Any, list[Any]]], tags: Iterable[str], skipped_tags: Iterable[str]) -> None:
        self.executor = executor
        self.runs: list[TaskRun] = []
        # The hosts that some play is for. No other host has facts, in waves or in a single run.
        self.targeted_hosts: set[str] = set()
        self.set_variables: set[str] = set()
        self.gathers_facts = False
        self.gathers_facts_of_others = False
        self.included_variables: dict[str, list[Any]] = {}
        self._tags = (tags, skipped_tags)
        self._includes: dict[Any, list[Any]] = {}
        self._role_variables: dict[int, tuple[Any, Any]] = {}
        self._play_variables: dict[Any, Any] = {}
        base_directory = executor._loader.get_basedir()
        # A task can read what a later task or an included file sets, so repeat the scan until it has found all of those variables.
        known = None
        while known != (known := (len(self.set_variables), self.gathers_facts)):
            self.runs = [run for play, tasks in plays for run in self._scan_play(play, tasks)]
        for run in self.runs:
            self.create_finder(run, run.reads).read_task(run.task, run.scope)
        executor._loader.set_basedir(base_directory)

    def is_dynamic(self, name: str) -> bool:
        """Checks whether a host has this variable only after a task has run on it."""
        if name == ALL_VARIABLES:
            return self.gathers_facts or bool(self.set_variables)
        return name in self.set_variables or (self.gathers_facts and is_fact(name))

    def create_finder(self, run: TaskRun, reads: Reads | None = None) -> ReadFinder:
        return ReadFinder(reads or Reads(), run.directories, self.included_variables)

    @functools.lru_cache(maxsize=None)
    def get_inventory_variables(self, name: str) -> Any:
        return self.executor._variable_manager.get_vars(host=self.executor._inventory.get_host(name), include_hostvars=False)

    def _scan_play(self, play: Any, tasks: list[Any]) -> Iterator[TaskRun]:
        self.executor._loader.set_basedir(play.cavra_directory)
        self.gathers_facts |= play.gather_facts not in (False, "no", "false")
        play = self._predict_play(play)
        batches = waves.find_batches(self.executor, play)
        self.targeted_hosts |= {host.name for host in self.executor._inventory.get_hosts(play.hosts, ignore_limits=True)}
        handlers = list(list_tasks([*play.handlers, *play.compile_roles_handlers()]))
        for host in sample_hosts([host for batch in batches for host in batch]):
            batch = next(batch for batch in batches if host in batch)
            names = [member.name for member in batch]
            known = {"ansible_play_batch": names, "play_hosts": names, "ansible_play_hosts": [h.name for b in batches for h in b]}
            scope = Scope(ChainMap(known, self._get_play_variables(play, host)), self._is_unknown)
            for task, task_scope in self._expand(play, [*tasks, *handlers], scope, ()):
                yield TaskRun(task, host, batch, task_scope, self._get_directories(task), Reads())

    def _predict_play(self, play: Any) -> Any:
        """Returns a copy of the play without templates in its hosts and batch sizes. If the hosts are not known yet, it is for all."""
        variables = {"groups": self.executor._inventory.get_groups_dict(), **play.get_vars(), **self.executor._variable_manager.extra_vars}
        predicted, scope = play.copy(), Scope(variables, self._is_unknown)
        hosts, serial = scope.resolve(play.hosts), scope.resolve(play.serial or 0)
        known = {*waves.declared_groups, *waves.declared_hosts, *constants.LOCALHOST}
        names = [] if hosts is UNKNOWN else [name for name in split_host_pattern(hosts) if name.isidentifier()]
        predicted.hosts = "all" if hosts is UNKNOWN or ("group_names" in self.set_variables and not known.issuperset(names)) else hosts
        sizes = serial if isinstance(serial, list) else [serial]
        predicted.serial = sizes if all(re.fullmatch(r"\d+%?", str(size)) for size in sizes) else [1]
        predicted.order = "inventory" if play.order == "shuffle" or is_template(play.order) else play.order
        return predicted

    def _is_unknown(self, name: str) -> bool:
        is_extra = name in self.executor._variable_manager.extra_vars
        is_context = name in ("hostvars", "vars", "ansible_check_mode", "ansible_diff_mode", "ansible_loop") or is_fact(name)
        return not is_extra and (is_context or self.is_dynamic(name))

    def _get_play_variables(self, play: Any, host: Any) -> Any:
        key = (play._uuid, host.name)
        if key not in self._play_variables:
            try:
                self._play_variables[key] = self.executor._variable_manager.get_vars(play=play, host=host, include_hostvars=False)
            except AnsibleError:
                # An earlier play can create a missing file of variables.
                self._play_variables[key] = {**self.get_inventory_variables(host.name), **play.get_vars()}
            scope = Scope(self._play_variables[key], self._is_unknown)
            for entry in play.get_vars_files():
                for name in (name for name in (entry if isinstance(entry, list) else [entry]) if scope.resolve(name) is UNKNOWN):
                    self._include_variables(find_files(scope.to_pattern(name), [self.executor._loader.get_basedir()], "vars"), None)
        return self._play_variables[key]

    def _get_directories(self, task: Any) -> list[str]:
        return [*filter(None, task.get_search_path()), self.executor._loader.get_basedir()]

    def _expand(self, play: Any, tasks: list[Any], outer: Scope, path: tuple[Any, ...]) -> Iterator[tuple[Any, Scope]]:
        for task in tasks:
            scope = self._create_scope(task, outer)
            scopes = [item_scope for item_scope in get_loop_scopes(task, scope) if not item_scope.is_false(task.when)]
            if not scopes:
                continue
            yield task, scope
            for item_scope in scopes:
                self._record_variables(task, item_scope)
                for source in self._find_included(task, item_scope) if len(path) < MAX_INCLUDE_DEPTH else []:
                    if source not in path:
                        included = self._load_include(play, task, source)
                        yield from self._expand(play, included, outer.bind(item_scope.bound), (*path, source))

    def _create_scope(self, task: Any, outer: Scope) -> Scope:
        role = task._role
        if role and id(role) not in self._role_variables:
            self._role_variables[id(role)] = ({**role.get_vars(), "role_path": role._role_path}, role.get_default_vars())
        role_variables, defaults = self._role_variables.get(id(role), ({}, {}))
        own: list[Any] = [task.get_include_params(), task.get_vars(), role_variables, outer.variables, defaults]
        return Scope(ChainMap(self.executor._variable_manager.extra_vars, *own), self._is_unknown, outer.bound)

    def _record_variables(self, task: Any, scope: Scope) -> None:
        action = get_action(task)
        self.set_variables.update(list_set_variables(task))
        if action in FACT_ACTIONS or action.endswith("_facts"):
            self.gathers_facts = True
            self.gathers_facts_of_others |= bool(task.delegate_to and task.delegate_facts)
        elif action == "group_by":
            self.set_variables.add("group_names")
        elif action == "include_vars":
            directories = self._get_directories(task)
            if "dir" in task.args:
                patterns = [os.path.join(scope.to_pattern(task.args["dir"]), depth) for depth in ("*", "*/*")]
                paths = [path for pattern in patterns for path in find_files(pattern, directories, "vars")]
            else:
                paths = find_included_files(task, scope, directories, "vars")
            self._include_variables(paths, task.args.get("name"))

    def _include_variables(self, paths: list[str], name: str | None) -> None:
        for data in filter(lambda data: isinstance(data, dict), map(self._load_file, paths)):
            for key, value in ({name: data} if name else data).items():
                self.set_variables.add(str(key))
                values = self.included_variables.setdefault(str(key), [])
                if not any(known is value for known in values):
                    values.append(value)

    @functools.lru_cache(maxsize=None)
    def _load_file(self, path: str) -> Any:
        try:
            return self.executor._loader.load_from_file(path) if Path(path).suffix in ("", ".yml", ".yaml", ".json") else None
        except AnsibleError:
            return None

    def _find_included(self, task: Any, scope: Scope) -> list[Any]:
        """Returns the files that a task can include, or the role with the names of its files."""
        action = get_action(task)
        if action == "include_role":
            name, files = scope.resolve(task._role_name), scope.resolve(task._from_files)
            return [] if name is UNKNOWN or files is UNKNOWN else [(name, tuple(files.items()))]
        if action not in DYNAMIC_INCLUDES:
            return []
        return find_included_files(task, scope, [os.path.dirname(task.get_path()), *self._get_directories(task)], "tasks")

    def _load_include(self, play: Any, task: Any, source: Any) -> list[Any]:
        key = (id(task), source)
        if key not in self._includes:
            self._includes[key] = []
            include, handlers = task.copy(), []
            context = {"variable_manager": self.executor._variable_manager, "loader": self.executor._loader}
            try:
                if isinstance(source, tuple):
                    include._role_name, include._from_files = source[0], dict(source[1])
                    blocks, handlers = include.get_block_list(play=play.copy(), **context)
                else:
                    blocks = load_list_of_blocks(self._load_file(source), play, include.build_parent_block(), task._role, **context)
            except AnsibleError:
                # A pattern also matches files that are not task lists. Ansible reports a real error when it reaches the include.
                return []
            self._includes[key] = [*(child for child in list_tasks(blocks) if is_selected(child, *self._tags)), *list_tasks(handlers)]
        return self._includes[key]
