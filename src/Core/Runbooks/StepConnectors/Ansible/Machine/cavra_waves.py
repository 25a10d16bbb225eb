"""Runs one wave of a step as a part of the whole playbook run: a play sees all hosts of the step and acts only on those of the wave."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.errors import AnsibleError
from ansible.executor.playbook_executor import PlaybookExecutor
from ansible.inventory.manager import split_host_pattern
from ansible.plugins.strategy import StrategyBase
from ansible.utils.display import Display

CONNECTOR_FILES = Path(__file__).resolve().parent
ADVICE = "Set 'rollout: {at_once: 100%}' on the step, without a canary. To update a few hosts at a time, use 'serial' in the play."
RETRY_ADVICE = "A retry leaves out the hosts that have succeeded. Start a new run, with 'rollout: {at_once: 100%}' on the step."
ROLLING_UPDATE_ADVICE = "Move the step out of the rolling update and set 'rollout: {at_once: 100%}' on it. Use 'serial' in the play instead."
# Actions that change nothing outside the Ansible process.
READ_ONLY_ACTIONS = {
    "add_host", "assert", "debug", "fail", "find", "gather_facts", "group_by", "import_role", "import_tasks", "include", "include_role",
    "include_tasks", "include_vars", "meta", "pause", "ping", "set_fact", "setup", "slurp", "stat", "validate_argument_spec", "wait_for",
}
# Arguments that are likely to give each wave another value, such as a timestamp for a release directory.
VOLATILE_ARGUMENT = re.compile(r"\b(date|mktemp|uuidgen|random|shuffle|strftime|ansible_date_time)\b|\bnow\(|\(\W*(pipe|password)\W*,")


def read_lines(name: str) -> list[str]:
    return (CONNECTOR_FILES / name).read_text(encoding="utf-8").splitlines()


def get_action(task: Any) -> str:
    return re.sub(r"^ansible\.(builtin|legacy)\.", "", str(task.action))


def describe_task(task: Any) -> str:
    path = task.get_path()
    return f"{os.path.relpath(path) + ': ' if path else ''}The task '{task.get_name()}'"


def is_template(value: Any) -> bool:
    return "{{" in str(value) or "{%" in str(value)


def is_repeatable(task: Any) -> bool:
    """Checks whether running a task again in each wave gives the same result as running it once."""
    action = get_action(task)
    is_read_only = action in READ_ONLY_ACTIONS or task.changed_when in (False, [False])
    return action in ("assert", "debug", "fail") or (is_read_only and not VOLATILE_ARGUMENT.search(str(task.args)))


class Waves:
    """The hosts of the step, and the waves in which this attempt runs them. A retry has waves only for the hosts that have not succeeded."""

    def __init__(self) -> None:
        self.step_hosts = read_lines("hosts")
        self.current_hosts = read_lines("limit")
        self.declared_hosts = set(self.step_hosts)
        self.declared_groups: set[str] = set()
        # Names for the controller in the folder's inventory, such as `localhost ansible_connection=local`.
        self.local_names: set[str] = set()
        self.has_matched_host = False
        self.has_only_local_plays = False
        self._indexes = {host: index for index, wave in enumerate(read_lines("waves")) for host in wave.split()}
        self.is_split = any(self._indexes.values())
        # Hosts that a single run would include, but that this attempt does not run on.
        finished, rolling = read_lines("finished"), read_lines("rolling")
        self.absent_hosts = {*finished, *rolling}
        self.advice = ROLLING_UPDATE_ADVICE if rolling else RETRY_ADVICE if finished else ADVICE
        self._writable_paths = read_lines("writable")
        self._current = set(self.current_hosts)
        self._split_hosts: set[str] = set()
        self._get_batches = PlaybookExecutor._get_serialized_batches

    def install(self) -> None:
        queue_task = StrategyBase._queue_task

        def check_and_queue_task(strategy: Any, host: Any, task: Any, *args: Any, **kwargs: Any) -> Any:
            # Tasks from dynamic includes and plays with dynamic hosts are not known before they run.
            if self.is_split:
                self.check_task(task, self.is_local(host), host.name in self._split_hosts)
            return queue_task(strategy, host, task, *args, **kwargs)

        StrategyBase._queue_task = check_and_queue_task
        PlaybookExecutor._get_serialized_batches = lambda executor, play: self._select_batches(executor, play)

    def is_local(self, host: Any) -> bool:
        return bool(host.implicit) or host.name in self.local_names

    def is_in_other_wave(self, host: str, reader: str) -> bool:
        return reader in self._indexes and (host in self.absent_hosts or self._indexes.get(host, self._indexes[reader]) != self._indexes[reader])

    def is_writable_path(self, path: str) -> bool:
        """Checks whether a file is in one of the step's `writable` directories, which stay on the worker after the run."""
        return any(Path(path).resolve().is_relative_to(directory) for directory in self._writable_paths)

    def is_shared_path(self, path: str) -> bool:
        """Checks whether all waves see the same file at this path."""
        return self.is_writable_path(path) or Path(path).is_relative_to("/work")

    def check_plays(self, executor: Any, plays: list[tuple[Any, list[Any]]]) -> None:
        """Refuses plays, given with their tasks, that would have another effect in waves than in a single run."""
        earlier: list[tuple[Any, set[str]]] = []
        for play, tasks in plays:
            # Ansible converts these fields only when the play starts. A play with templates in them is checked as it runs.
            play.serial = play.serial if isinstance(play.serial, list) else [play.serial or 0]
            has_literal_sizes = all(re.fullmatch(r"\d+%?", str(size)) for size in play.serial)
            if is_template(play.hosts) or is_template(play.order) or not has_literal_sizes or not tasks:
                continue
            batches = self.find_batches(executor, play)
            hosts = [host for batch in batches for host in batch]
            for task in tasks:
                self.check_task(task, any(map(self.is_local, hosts)), any(map(self.is_split_batch, batches)))
            self._check_host_order(play, batches)
            names = {host.name for host in hosts if host.name in self._indexes}
            for other, other_names in earlier:
                self._check_play_order(other, other_names, play, names)
            earlier.append((play, names))

    def has_hosts(self, executor: Any, play: Any) -> bool:
        return not is_template(play.hosts) and bool(self._select_hosts(executor._inventory, play))

    def find_wave_hosts(self, executor: Any, play: Any) -> list[Any]:
        """Returns the hosts for which this process runs a play. If the play's hosts are not known yet, returns all hosts of the wave."""
        if is_template(play.hosts):
            return [executor._inventory.get_host(name) for name in self.current_hosts]
        return [host for host in self._select_hosts(executor._inventory, play) if host.name in self._current or self.is_local(host)]

    def is_local_play(self, executor: Any, play: Any) -> bool:
        hosts = [] if is_template(play.hosts) else self._select_hosts(executor._inventory, play)
        return bool(hosts) and all(map(self.is_local, hosts))

    def _select_hosts(self, inventory: Any, play: Any) -> list[Any]:
        """Sets Ansible's limit to all hosts of the step, which keeps `serial` and `ansible_play_hosts_all` the same in every wave."""
        # The step's hosts replace `all`, so the controller takes part only in plays that name it or one of its groups.
        patterns = set(split_host_pattern(play.hosts))
        local = self.local_names if patterns.isdisjoint({"all", "*"}) else self.local_names & patterns
        implicit = [] if any(name in inventory.hosts for name in constants.LOCALHOST) else ["localhost"]
        inventory._subset = [*self.step_hosts, *implicit, *sorted(local)]
        return list(inventory.get_hosts(play.hosts))

    def find_batches(self, executor: Any, play: Any) -> list[list[Any]]:
        self._select_hosts(executor._inventory, play)
        return list(self._get_batches(executor, play))

    def _select_batches(self, executor: Any, play: Any) -> list[list[Any]]:
        for host in executor._inventory.get_hosts(play.hosts, ignore_limits=True):
            if host.name not in self.declared_hosts and not self.is_local(host):
                raise AnsibleError(f"The play '{play.get_name()}' targets {host.name}, which the playbook added and which is not one of the "
                                   "hosts of this step. Add the host to the inventory and to the step's 'hosts'.")
        batches = self.find_batches(executor, play)
        if not batches:
            Display().display(f"{'skipped':<12}play '{play.get_name()}': it targets none of the hosts of this step")
        self.has_matched_host |= bool(batches)
        # A group from `group_by` has only the hosts of this wave, although hosts of other waves may belong to it.
        added_groups = set(executor._inventory.groups) - self.declared_groups
        is_partial = not play.serial and any(pattern.lstrip("&") in added_groups for pattern in split_host_pattern(play.hosts))
        self._split_hosts = {host.name for batch in batches if is_partial or self.is_split_batch(batch) for host in batch}
        runs_local_hosts = not self.has_only_local_plays or self._indexes[self.current_hosts[0]] == 0
        selected = ([host for host in batch if (runs_local_hosts if self.is_local(host) else host.name in self._current)] for batch in batches)
        return [batch for batch in selected if batch]

    def _find_waves(self, names: Iterable[str]) -> set[int]:
        return {self._indexes[name] for name in names if name in self._indexes}

    def is_split_batch(self, batch: list[Any]) -> bool:
        return len(self._find_waves(host.name for host in batch)) > 1

    def check_task(self, task: Any, is_local: bool, is_split_batch: bool) -> None:
        if is_repeatable(task):
            return
        if is_local and not self.has_only_local_plays:
            raise AnsibleError(f"{describe_task(task)} in a play for localhost would run again in each wave of hosts. {ADVICE}")
        if is_split_batch and task.run_once:
            raise AnsibleError(f"{describe_task(task)} has run_once, but would run again in each wave of hosts. {ADVICE}")

    def _check_host_order(self, play: Any, batches: list[list[Any]]) -> None:
        names = [host.name for batch in batches for host in batch]
        # Hosts in name order mean that the playbook asks for no order of its own.
        if play.order == "shuffle" or names == sorted(names):
            return
        latest = 0
        for batch in batches:
            waves = self._find_waves(host.name for host in batch) or {latest}
            if min(waves) < latest:
                raise AnsibleError(f"The play '{play.get_name()}' updates its hosts in another order than the step's waves. {ADVICE}")
            latest = max(waves)

    def _check_play_order(self, first: Any, first_hosts: set[str], second: Any, second_hosts: set[str]) -> None:
        first_waves, second_waves = self._find_waves(first_hosts), self._find_waves(second_hosts - first_hosts)
        if first_waves and second_waves and min(second_waves) < max(first_waves):
            raise AnsibleError(f"The play '{second.get_name()}' would start before the earlier play '{first.get_name()}' has finished, "
                               f"because their hosts are in different waves. {ADVICE}")


waves = Waves()
