"""Installs the roles and collections of requirements files, and writes them to standard output as a tar archive.

Runs in a sandbox that can write only to /tmp, and whose only network access is the proxy on a Unix socket.
"""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import socket
import subprocess
import sys
import tarfile
import threading
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import]
from ansible import constants
from ansible.playbook.role.requirement import RoleRequirement

PROXY_SOCKET = "/run/galaxy/proxy"
STAGING = Path("/tmp/requirements")
ERROR_START = re.compile(r"ERROR!|\[ERROR\]:|\[WARNING\]: - \S+ was NOT installed successfully:")


def copy_stream(source: socket.socket, destination: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            destination.sendall(data)
    with contextlib.suppress(OSError):
        destination.shutdown(socket.SHUT_WR)


def forward_connections(listener: socket.socket) -> None:
    while True:
        client, _ = listener.accept()
        proxy = socket.socket(socket.AF_UNIX)
        proxy.connect(PROXY_SOCKET)
        for pair in ((client, proxy), (proxy, client)):
            threading.Thread(target=copy_stream, args=pair, daemon=True).start()


def has_role(entry: Any, directories: list[Path]) -> bool:
    if isinstance(entry, dict) and "include" in entry:
        return False
    name = RoleRequirement.role_yaml_parse(dict(entry) if isinstance(entry, dict) else entry).get("name")
    paths = [*(directory / "roles" for directory in directories), *map(Path, constants.DEFAULT_ROLES_PATH)]
    return bool(name) and any(is_in_folder(path / name) for path in paths)


def has_collection(entry: Any, directories: list[Path]) -> bool:
    name = str(entry.get("name", "") if isinstance(entry, dict) else entry)
    paths = [*(directory / "collections" for directory in directories), *map(Path, constants.COLLECTIONS_PATHS)]
    return bool(re.fullmatch(r"\w+\.\w+", name)) and any(is_in_folder(path / "ansible_collections" / name.replace(".", "/")) for path in paths)


def is_in_folder(path: Path) -> bool:
    return path.is_dir() and path.resolve().is_relative_to(Path.cwd())


def install_file(galaxy: str, file: str, directories: list[Path]) -> None:
    document = yaml.safe_load(Path(file).read_bytes())
    sections = document if isinstance(document, dict) else {"roles": document}
    for kind, is_present in (("role", has_role), ("collection", has_collection)):
        entries = [entry for entry in sections.get(f"{kind}s") or [] if not is_present(entry, directories)]
        if not entries:
            continue
        Path("/tmp/missing.yml").write_text(yaml.safe_dump({f"{kind}s": entries}), encoding="utf-8")
        # Ignore what is installed on this machine, because the worker may not have it.
        paths = {"ANSIBLE_COLLECTIONS_PATH": str(STAGING / "collections"), "ANSIBLE_COLLECTIONS_SCAN_SYS_PATH": "False"}
        command = [galaxy, kind, "install", "-r", "/tmp/missing.yml", "-p", str(STAGING / f"{kind}s")]
        result = subprocess.run(command, env={**os.environ, **paths}, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
        if result.returncode:
            error = ERROR_START.split(" ".join(result.stderr.split()))
            raise ValueError(error[min(1, len(error) - 1)].strip() or f"ansible-galaxy exited with code {result.returncode}")


def remove_installation_details() -> None:
    """Removes the dates and download URLs that would give the same content a new digest each time."""
    for file in STAGING.glob("roles/*/meta/.galaxy_install_info"):
        file.unlink()
    for directory in STAGING.glob("collections/ansible_collections/*.info"):
        shutil.rmtree(directory)


def main(galaxy: str, *files: str) -> None:
    # Keep Ansible's messages out of the archive.
    output = os.fdopen(os.dup(1), "wb")
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    listener = socket.create_server(("127.0.0.1", 0))
    threading.Thread(target=forward_connections, args=(listener,), daemon=True).start()
    os.environ["https_proxy"] = os.environ["http_proxy"] = f"http://127.0.0.1:{listener.getsockname()[1]}"
    STAGING.mkdir()
    directories = [directory for file in files for directory in Path(file).parents]
    for file in files:
        try:
            install_file(galaxy, file, directories)
        except Exception as error:  # Ansible's parser raises many types of errors for a malformed entry.
            sys.exit(f"{file}: {' '.join(str(error).split())}")
    remove_installation_details()
    with output, tarfile.open(fileobj=output, mode="w|", format=tarfile.GNU_FORMAT) as archive:
        archive.add(STAGING, STAGING.name)


if __name__ == "__main__":
    main(*sys.argv[1:])
