"""Adds the groups and variables of the folder's own inventory. Addresses, users and keys always come from Cavra's inventory."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible import constants, context
from ansible.errors import AnsibleError
from ansible.inventory.helpers import get_group_vars, sort_groups
from ansible.inventory.host import Host
from ansible.inventory.manager import IGNORED, InventoryManager
from ansible.utils.display import Display
from ansible.vars import manager as vars_manager
from ansible.vars import plugins as vars_plugins

from cavra_waves import read_lines, waves

CONNECTION_VARIABLE = re.compile(r"ansible_(ssh_)?(host|port|user|pass|password)")
# Cavra sets these for each host of the step, which overrides the value of a group.
HOST_VARIABLES = ("ansible_host", "ansible_port", "ansible_user")
PLUGIN_CONFIGURATION = re.compile(rb"^plugin\s*:", re.MULTILINE)
VARIABLE_DIRECTORIES = ("group_vars", "host_vars")
# The `ssh` wrapper refuses the names in this file.
BLOCKED_NAMES_FILE = Path("/tmp/cavra-playbook/others")

parse_source = InventoryManager.parse_source


def install_inventory() -> None:
    """Reads the folder's inventory just before Cavra's, which is the last source on the command line."""
    generated_source = context.CLIARGS["inventory"][-1]
    get_vars_from_path = vars_plugins.get_vars_from_path

    def parse(manager: Any, source: str, cache: bool = False) -> Any:
        if source == generated_source:
            merge_inventories(manager, source, find_sources())
        # After `meta: refresh_inventory`, the other sources are the setup plugin and the folder's inventories, which are merged above.
        return True

    def get_vars(loader: Any, path: str, entities: Any, stage: str) -> Any:
        variables = get_vars_from_path(loader, path, entities, stage)
        hosts = [entity.name for entity in entities if isinstance(entity, Host)]
        return variables if hosts and step_hosts.isdisjoint(hosts) else remove_connection_variables(variables, is_group=not hosts)

    step_hosts = set(waves.step_hosts)
    InventoryManager.parse_source = parse
    vars_plugins.get_vars_from_path = vars_manager.get_vars_from_path = get_vars


def remove_connection_variables(variables: dict[str, Any], is_group: bool) -> dict[str, Any]:
    kept = HOST_VARIABLES if is_group else ()
    return {name: value for name, value in variables.items() if name in kept or not CONNECTION_VARIABLE.fullmatch(str(name))}


def find_sources() -> list[str]:
    """Returns the inventories that the command or, without such an option, ansible.cfg names."""
    named = read_lines("inventories")
    for path in named:
        if not os.path.exists(path):
            raise AnsibleError(f"The inventory {path} is not in the step's folder.")
    _, origin = constants.config.get_config_value_and_origin("DEFAULT_HOST_LIST")
    configured: list[str] = constants.DEFAULT_HOST_LIST if origin != "default" else []
    sources = []
    for path in [os.path.abspath(name) for name in named or configured]:
        if os.path.exists(path) and Path(path).is_relative_to(Path.cwd()):
            sources.append(path)
        else:
            Display().warning(f"The inventory {path} from ansible.cfg is not in the step's folder, so its groups and variables are not used.")
    if not sources:
        warn_about_unread_variables()
    return sources


def warn_about_unread_variables() -> None:
    found = sorted(path for name in VARIABLE_DIRECTORIES for depth in ("*", "*/*") for path in Path().glob(f"{depth}/{name}"))
    unread = [str(path) for path in found if not is_beside_playbook(path.parent) and path.parts[0] != "roles"]
    if unread:
        Display().warning(f"The variables in {', '.join(unread[:5])} are not used. To use them, add --inventory PATH to the command.")


def is_beside_playbook(directory: Path) -> bool:
    return any(Path(playbook).resolve().parent == directory.resolve() for playbook in context.CLIARGS["args"])


def list_static_files(path: Path) -> Iterator[str]:
    if path.is_dir():
        for child in sorted(child for child in path.iterdir() if not is_ignored(child.name)):
            yield from list_static_files(child)
        return
    content = path.read_bytes()
    if (content.startswith(b"#!") and os.access(path, os.X_OK)) or PLUGIN_CONFIGURATION.search(content):
        Display().warning(f"The dynamic inventory {os.path.relpath(path)} is not run. Its groups and variables must come from host labels.")
    else:
        yield str(path)


def is_ignored(name: str) -> bool:
    return bool(IGNORED.search(os.fsencode(name) if isinstance(IGNORED.pattern, bytes) else name))


def read_inventory(loader: Any, files: list[str]) -> Any:
    manager = InventoryManager(loader, parse=False)
    for file in files:
        parse_source(manager, file)
    manager.reconcile_inventory()
    return manager


def merge_inventories(manager: Any, generated_source: str, sources: list[str]) -> None:
    files = [file for source in sources for file in list_static_files(Path(source))]
    own = read_inventory(manager._loader, files)
    if sources and describes_step_hosts(own, sources):
        for file in files:
            parse_source(manager, file)
        manager.reconcile_inventory()
        # Ansible looks for group_vars and host_vars beside each source.
        manager._sources = list(dict.fromkeys([*manager._sources, *sources]))
    listed_hosts, direct_members = set(manager.hosts), list(manager.groups["all"].hosts)
    generated = read_inventory(manager._loader, [generated_source])
    for entity in [*manager.groups.values(), *(host for host in manager.hosts.values() if host.name in generated.hosts)]:
        entity.vars = remove_connection_variables(entity.vars, is_group=not isinstance(entity, Host))
    parse_source(manager, generated_source)
    # Keep the host order of the folder's inventory, which decides `serial` batches and `groups.all[0]`.
    everything = manager.groups["all"]
    everything.hosts = [*direct_members, *(host for host in everything.hosts if host.name not in listed_hosts)]
    everything._hosts = None
    everything.clear_hosts_cache()
    for name in listed_hosts & set(generated.hosts):
        host, own_host = manager.hosts[name], own.hosts[name]
        remove_imported_labels(host, own_host, generated.hosts[name], get_inline_variables(own_host))
        if name in waves.step_hosts:
            remove_imported_labels(host, own_host, generated.hosts[name], read_file_variables(manager, sources, own_host))
    register_other_hosts([own.hosts[name] for name in listed_hosts - set(generated.hosts)], generated)
    waves.declared_hosts |= set(manager.hosts)
    waves.declared_groups = set(manager.groups)


def describes_step_hosts(own: Any, sources: list[str]) -> bool:
    """Checks that the inventory is not one for other hosts, such as those of another environment."""
    names = ", ".join(map(os.path.relpath, sources))
    unlisted = [name for name in waves.step_hosts if name not in own.hosts]
    if not unlisted or all(map(is_controller, own.hosts.values())):
        return True
    if len(unlisted) < len(waves.step_hosts):
        Display().warning(f"The inventory {names} does not list {', '.join(unlisted[:5])}. Their groups come only from their labels.")
        return True
    directories = [path if path.is_dir() else path.parent for path in map(Path, sources)]
    has_variables = any((path / name).is_dir() and not is_beside_playbook(path) for path in directories for name in VARIABLE_DIRECTORIES)
    if has_variables or read_lines("inventories"):
        raise AnsibleError(f"The inventory {names} lists none of the hosts of this step, such as {unlisted[0]}, so its group_vars and host_vars "
                           "may be meant for other hosts. Add the hosts to it, or select another inventory with --inventory PATH.")
    Display().warning(f"The inventory {names} lists none of the hosts of this step, so its groups and variables are not used.")
    return False


def get_inline_variables(host: Any) -> dict[str, Any]:
    return {**get_group_vars(host.get_groups()), **host.vars}


def is_controller(host: Any) -> bool:
    connection = str(get_inline_variables(host).get("ansible_connection", ""))
    return host.name in constants.LOCALHOST or connection.rpartition(".")[2] == "local"


def read_file_variables(manager: Any, sources: list[str], host: Any) -> dict[str, Any]:
    """Returns the unencrypted single values in a host's group_vars and host_vars."""
    variables = vars_plugins.get_vars_from_inventory_sources(manager._loader, sources, [*sort_groups(host.get_groups()), host], "task")
    return {name: value for name, value in variables.items() if isinstance(value, (str, int, float))}


def remove_imported_labels(host: Any, own_host: Any, generated_host: Any, variables: dict[str, Any]) -> None:
    """`cavra host import` copies inventory variables to labels. As host variables, those copies would override group_vars."""
    for name, value in variables.items():
        is_label = name in generated_host.vars and not name.startswith(("ansible_", "inventory_"))
        if is_label and str(generated_host.vars[name]).lower() == str(value).lower():
            host.vars.pop(name, None)
            if name in own_host.vars:
                host.vars[name] = own_host.vars[name]


def register_other_hosts(hosts: list[Any], generated: Any) -> None:
    """Hosts that only the folder lists are visible in `groups` and `hostvars`, as with --limit, but cannot be reached."""
    waves.local_names = {host.name for host in hosts if is_controller(host)}
    step_addresses = {str(generated.hosts[name].vars["ansible_host"]) for name in waves.step_hosts}
    addresses = {str(host.vars.get("ansible_host", host.name)) for host in hosts} - step_addresses - set(waves.step_hosts)
    BLOCKED_NAMES_FILE.write_text("".join(f" {address} " for address in addresses), encoding="utf-8")
