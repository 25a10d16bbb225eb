"""Refuses a playbook in which hosts share data that does not pass from one wave to the next, because each wave has its own process."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Iterable
from typing import Any

from ansible import constants
from ansible.errors import AnsibleError
from ansible.vars.hostvars import HostVars, HostVarsVars
from jinja2 import nodes

from cavra_expressions import UNKNOWN, Scope, is_fact
from cavra_passwords import ADVICE as PASSWORD_ADVICE, find_new_password_file
from cavra_reads import ALL_VARIABLES, Reads, get_loop_scopes
from cavra_scan import PlaybookScan, TaskRun, list_set_variables
from cavra_waves import VOLATILE_ARGUMENT, describe_task, get_action, waves

BATCH_VARIABLES = ("ansible_play_batch", "play_hosts")
HOST_IDENTITY = re.compile(r"inventory_hostname(_short)?|ansible_(host|hostname|fqdn|nodename|machine_id|default_ipv[46]|facts)")
# These actions run on the worker, whichever host they are for.
CONTROLLER_ACTIONS = ("add_host", "assert", "debug", "fail", "include_vars", "pause", "set_fact")
APPENDING_ACTIONS = ("lineinfile", "blockinfile")
MAX_COMPARED_HOSTS = 3


def refuse(run: TaskRun, problem: str, place: str = "", advice: str = "") -> AnsibleError:
    return AnsibleError(f"{describe_task(run.task)} {problem}{f' (in {place})' if place else ''}. {advice or waves.advice}")


class SharingCheck:
    def __init__(self, scan: PlaybookScan) -> None:
        self._scan = scan
        self._runs = [run for run in scan.runs if not waves.is_local(run.host)]
        # Variables that `set_fact` has filled with whole hosts from `hostvars`.
        self._host_aliases: dict[tuple[str, str], list[Any]] = {}
        for run in scan.runs:
            for name in list_set_variables(run.task) if get_action(run.task) == "set_fact" else []:
                aliases = self._host_aliases.setdefault((run.host.name, name), [])
                aliases += [hosts for hosts, variable, _ in run.reads.host_variables if variable is None]

    def check(self) -> None:
        for run in self._scan.runs:
            self._check_host_variables(run)
            self._check_added_groups(run)
            if waves.is_split:
                # An included task can be behind a condition on facts. It is then refused in every wave, not only where it applies.
                waves.check_task(run.task, waves.is_local(run.host), waves.is_split_batch(run.batch))
                self._check_single_value(run)
        for run in self._runs:
            self._check_batch(run)
        self._check_passwords()
        self._check_worker_files()

    def guard_host_variables(self) -> None:
        """Fails a task that reads another wave's data in a way that the scan could not foresee, so that it writes no incomplete result."""
        scan, get_host = self._scan, HostVars.__getitem__
        get_variable, has_variable = HostVarsVars.__getitem__, HostVarsVars.__contains__

        def get_marked_host(hostvars: Any, name: str) -> Any:
            variables = get_host(hostvars, name)
            if isinstance(variables, HostVarsVars) and name in scan.targeted_hosts and waves.is_in_other_wave(name, waves.current_hosts[0]):
                variables.cavra_host = name
            return variables

        def check(variables: Any, name: Any) -> None:
            host = getattr(variables, "cavra_host", None)
            if host and isinstance(name, str) and not has_variable(variables, name) and scan.is_dynamic(name):
                if not (is_fact(name) and has_variable(variables, "module_setup")):
                    raise AnsibleError(f"The task reads '{name}' of {host}, which is in another wave. {waves.advice}")

        def guard(method: Any) -> Any:
            def checked(variables: Any, name: Any) -> Any:
                check(variables, name)
                return method(variables, name)

            return checked

        HostVars.__getitem__ = get_marked_host
        HostVarsVars.__getitem__, HostVarsVars.__contains__ = guard(get_variable), guard(has_variable)

    def _check_host_variables(self, run: TaskRun) -> None:
        aliased = [(hosts, None, place) for name, place in run.reads.names.items() for hosts in self._host_aliases.get((run.host.name, name), [])]
        for hosts, variable, place in [*run.reads.host_variables, *aliased]:
            if variable == "ansible_date_time" and not set(hosts or []).isdisjoint(constants.LOCALHOST) and not waves.is_local(run.host):
                if any(waves.is_in_other_wave(other.host.name, run.host.name) for other in self._runs if other.task is run.task):
                    raise refuse(run, f"reads '{variable}' of localhost, which would be another time in each wave", place)
            candidates = sorted(self._scan.targeted_hosts if hosts is None else self._scan.targeted_hosts.intersection(hosts))
            # A play for localhost runs in every wave.
            readers = waves.step_hosts[:1] + waves.step_hosts[-1:] if waves.is_local(run.host) else [run.host.name]
            others = [host for host in candidates if any(waves.is_in_other_wave(host, reader) for reader in readers)]
            for host in others[:MAX_COMPARED_HOSTS]:
                for name in [variable] if variable else sorted(run.reads.attributes):
                    if self._is_missing(run, host, name):
                        what = "the variables" if name == ALL_VARIABLES else "the facts" if name == "ansible_" else f"'{name}'"
                        raise refuse(run, f"reads {what} of {host}, which is in another wave", place)

    def _is_missing(self, run: TaskRun, host: str, name: str) -> bool:
        """Checks whether a variable of a host has its value only in the host's own wave."""
        if name in self._scan.executor._variable_manager.extra_vars:
            return False
        variables, finder = self._scan.get_inventory_variables(host), self._scan.create_finder(run)
        # An inventory variable can refer to facts.
        if name not in ("groups", "hostvars"):
            finder.read_value(variables.get(name), Scope(variables, self._scan.is_dynamic))
        dynamic = filter(self._scan.is_dynamic, [name, *finder.reads.names])
        return any(found in self._scan.set_variables or not self._is_known_fact(found, variables) for found in dynamic)

    def _is_known_fact(self, name: str, variables: Any) -> bool:
        return is_fact(name) and (self._scan.gathers_facts_of_others or (name != "ansible_facts" and name in variables))

    def _check_added_groups(self, run: TaskRun) -> None:
        for group, place in run.reads.groups:
            for adder in (other for other in self._runs if get_action(other.task) in ("group_by", "add_host") and self._is_apart(other, run)):
                if self._can_add_to_group(adder, group):
                    name = "a group" if group is UNKNOWN else f"the group '{group}'"
                    raise refuse(run, f"reads {name}, which {get_action(adder.task)} fills only with the hosts of one wave", place)

    def _is_apart(self, writer: TaskRun, reader: TaskRun) -> bool:
        return waves.is_local(reader.host) or any(waves.is_in_other_wave(name, reader.host.name) for name in [writer.host.name, *waves.absent_hosts])

    def _can_add_to_group(self, adder: TaskRun, group: Any) -> bool:
        if get_action(adder.task) == "add_host" and not self._is_host_specific(adder, adder.reads):
            return False
        keys = [adder.scope.resolve(adder.task.args[key]) for key in ("key", "parents", "group", "groups", "groupname") if key in adder.task.args]
        if group is UNKNOWN or any(key is UNKNOWN for key in keys):
            return group is UNKNOWN or group not in waves.declared_groups
        return group in re.findall(r"[\w.-]+", str(keys))

    def _check_batch(self, run: TaskRun) -> None:
        if not waves.is_split_batch(run.batch):
            return
        for name in (name for name in BATCH_VARIABLES if name in run.reads.names):
            raise refuse(run, f"reads '{name}', which would list only the hosts of one wave", run.reads.names[name])
        if run.task.delegate_facts and get_action(run.task) == "set_fact" and self._is_host_specific(run, run.reads):
            shared = set(list_set_variables(run.task))
            target = run.scope.resolve(run.task.delegate_to)
            if target != run.host.name and any(shared & {name for _, name, _ in other.reads.host_variables} or shared & set(other.reads.names)
                                               for other in self._scan.runs):
                raise refuse(run, "sets a variable of another host with delegate_facts, which would not reach the other waves")

    def _check_single_value(self, run: TaskRun) -> None:
        """Checks a read-only task whose result all hosts share. In waves, it runs once for each wave."""
        is_local = waves.is_local(run.host) and not waves.has_only_local_plays
        if not is_local and not (run.task.run_once and waves.is_split_batch(run.batch)):
            return
        names = set(list_set_variables(run.task))
        if not any(names & {*other.reads.names, *(name for _, name, _ in other.reads.host_variables)}
                   for other in self._scan.runs if other.task is not run.task):
            return
        reads_own_host = not run.task.delegate_to and get_action(run.task) not in CONTROLLER_ACTIONS
        is_volatile = VOLATILE_ARGUMENT.search(" ".join(re.findall(r"\{[{%].*?[%}]\}", " ".join(run.reads.texts), re.DOTALL)))
        if is_volatile or (not is_local and (reads_own_host or self._is_host_specific(run, run.reads))):
            kind = "is in a play for localhost" if is_local else "has run_once"
            raise refuse(run, f"{kind}, but each wave of hosts would get its own value of '{min(names)}'")

    def _is_host_specific(self, run: TaskRun, reads: Reads) -> bool:
        """Checks whether what a task reads can differ between hosts."""
        shared = {name for other in self._runs if other.task.run_once for name in list_set_variables(other.task)}
        peers = [other.scope for other in self._runs if other.task is run.task]
        return any(
            HOST_IDENTITY.fullmatch(name) or (self._scan.is_dynamic(name) and name not in shared)
            or any(differ(peer.variables.get(name), run.scope.variables.get(name)) for peer in peers if name not in BATCH_VARIABLES)
            for name in reads.names)

    def _check_passwords(self) -> None:
        """Refuses a generated password that hosts of several waves share before the first wave changes anything."""
        users: dict[Any, set[str]] = {}
        for run in self._scan.runs:
            for plugin, term, value, place in (lookup for lookup in run.reads.lookups if lookup[0] == "password"):
                finder = self._scan.create_finder(run)
                finder.read_value(term, run.scope)
                key = find_new_password_file(value, run.directories[-1]) if isinstance(value, str) else self._guess_file(run, term, finder.reads)
                if key is None or (isinstance(value, str) and waves.is_shared_path(key) and not waves.absent_hosts):
                    continue
                is_own = any(map(HOST_IDENTITY.fullmatch, finder.reads.names))
                hosts = users.setdefault(key, set() if is_own else set(waves.absent_hosts) & self._scan.targeted_hosts)
                hosts.update(waves.step_hosts if waves.is_local(run.host) and not waves.has_only_local_plays else [run.host.name])
                reader = waves.current_hosts[0] if waves.is_local(run.host) else run.host.name
                if any(waves.is_in_other_wave(host, reader) for host in hosts):
                    raise refuse(run, f"uses lookup('{plugin}'), which would generate another password in each wave", place, PASSWORD_ADVICE)

    def _guess_file(self, run: TaskRun, term: Any, reads: Reads) -> Any:
        """Identifies a password file whose path is not known yet. Returns None if each host has its own, or if it is likely to exist."""
        texts = [str(node.value) for node in term.find_all(nodes.Const)] if isinstance(term, nodes.Node) else [str(term)]
        start = glob.escape(texts[0].split("{{")[0]) if texts else ""
        exists = "/" in start and glob.glob(os.path.join(glob.escape(run.directories[-1]), start + "*"))
        is_stable = exists or any("seed=" in text or text.startswith(os.devnull) for text in texts)
        return None if is_stable or any(map(HOST_IDENTITY.fullmatch, reads.names)) else repr(term)

    def _check_worker_files(self) -> None:
        """Refuses a file that one host leaves on the worker and a host of another wave reads. Each wave starts with a new folder."""
        writers: dict[str, list[TaskRun]] = {}
        for run in self._runs:
            action = get_action(run.task)
            is_on_worker = run.scope.resolve(run.task.delegate_to) in ("localhost", "127.0.0.1") or run.task.connection == "local"
            if action == "fetch" or (action in APPENDING_ACTIONS and is_on_worker):
                for path in resolve_paths(run, [run.task.args.get("dest") or run.task.args.get("path")]):
                    writers.setdefault(path, []).append(run)
        for run in self._runs if writers else []:
            sources = [run.task.args.get("src")] if get_action(run.task) != "fetch" and not run.task.args.get("remote_src") else []
            for path in resolve_paths(run, [*sources, *(value for plugin, _, value, _ in run.reads.lookups if plugin == "file")]):
                found = [writer for written, runs in writers.items() if f"{path}/".startswith(f"{written}/") for writer in runs]
                apart = [writer for writer in found if waves.is_in_other_wave(writer.host.name, run.host.name)]
                is_own_copy = any(writer.host is run.host and get_action(writer.task) == "fetch" for writer in found)
                if apart and not is_own_copy and not waves.is_shared_path(path):
                    raise refuse(run, f"reads {os.path.relpath(path)}, which a task writes for {apart[0].host.name} in another wave")


def differ(first: Any, second: Any) -> bool:
    try:
        return first is not second and bool(first != second)
    except AnsibleError:
        # Comparing encrypted values needs a vault password, which the step may not have.
        return False


def resolve_paths(run: TaskRun, values: Iterable[Any]) -> list[str]:
    resolved = [scope.resolve(value) for value in values for scope in get_loop_scopes(run.task, run.scope)]
    return [os.path.normpath(os.path.join(run.directories[-1], path)) for path in resolved if isinstance(path, str)]
