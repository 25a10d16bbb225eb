"""Asks the worker for access to the hosts of other waves to which the playbook delegates tasks."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterator
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import Templar

from cavra_waves import is_template, read_lines, waves


def request_delegate_hosts(executor: Any, plays: list[tuple[Any, list[Any]]]) -> None:
    """Ends the process before its first task if it cannot reach a host that it needs. The worker starts it again with access to that host."""
    # Each line has the name and the address of a host. The file is empty after a restart.
    names = {alias: line.split()[0] for line in read_lines("requestable") for alias in line.split()}
    if not names:
        return
    targets = {target for play, tasks in plays for task in tasks if task.delegate_to for target in find_targets(executor, play, task)}
    needed = sorted({names[target] for target in targets if target in names})
    for name in needed:
        print(os.environ["CAVRA_MARK"], json.dumps({"host": waves.current_hosts[0], "needs": name}), flush=True)
    if needed:
        sys.exit(0)


def find_targets(executor: Any, play: Any, task: Any) -> Iterator[str]:
    hosts = waves.find_wave_hosts(executor, play)
    if hosts and not is_template(task.delegate_to):
        yield str(task.delegate_to)
        return
    for host in hosts:
        try:
            yield from evaluate_targets(executor, play, task, host)
        except AnsibleError:
            # The value depends on facts or on the results of tasks. If that host is out of reach, the `ssh` wrapper reports it.
            continue


def evaluate_targets(executor: Any, play: Any, task: Any, host: Any) -> Iterator[str]:
    # Without the task, Ansible 2.14 does not evaluate its loop and its delegation, which can fail at this point.
    variables = dict(executor._variable_manager.get_vars(play=play, host=host))
    variables = {**(task._role.get_default_vars() if task._role else {}), **variables, **task.get_vars(), **executor._variable_manager.extra_vars}
    # A lookup can run a command, which must not happen before the playbook reaches the task.
    if any(call in str([task.loop, task.delegate_to]) for call in ("lookup(", "query(", "q(")):
        return
    items = Templar(loader=executor._loader, variables=variables).template(task.loop) if task.loop else [None]
    loop_variable = task.loop_control.loop_var if task.loop_control else "item"
    for item in flatten_items(items):
        yield str(Templar(loader=executor._loader, variables={**variables, loop_variable: item}).template(task.delegate_to))


def flatten_items(items: Any) -> Iterator[Any]:
    for item in items if isinstance(items, list) else [items]:
        yield from item if isinstance(item, list) else [item]
