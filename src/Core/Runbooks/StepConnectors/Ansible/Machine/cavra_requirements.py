"""Names the roles and collections that the folder's requirements files list, but that neither the folder nor the worker has."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from importlib import import_module
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import]
from ansible import constants
from ansible.utils.display import Display

# PlaybookFailureAnalyzer adds the warning that starts with this text to the error of a playbook that does not load.
WARNING_PREFIX = "Not installed: "
COLLECTION_NAME = re.compile(r"\w+\.\w+")
MAX_LISTED_NAMES = 8


def warn_about_missing_requirements(playbooks: Iterable[str]) -> None:
    directories = list(dict.fromkeys([Path(), *(Path(playbook).parent for playbook in playbooks)]))
    role_paths = [*(directory / "roles" for directory in directories), *directories, *map(Path, constants.DEFAULT_ROLES_PATH)]
    files = [file for base in directories for part in ("", "roles", "collections") for file in sorted((base / part).glob("requirements.y*ml"))]
    for file in files:
        missing = list(find_missing(file, role_paths))
        if missing:
            names = ", ".join(missing[:MAX_LISTED_NAMES]) + (", ..." if len(missing) > MAX_LISTED_NAMES else "")
            Display().warning(f"{WARNING_PREFIX}{names} (from {file}). Allow their servers in CAVRA_GALAXY__ALLOWED_HOSTS, or install them "
                              "into the step's folder with ansible-galaxy. Then apply the runbook again.")


def find_missing(file: Path, role_paths: list[Path]) -> Iterator[str]:
    try:
        document = yaml.safe_load(file.read_bytes())
    except (OSError, ValueError, yaml.YAMLError):
        # ansible-playbook does not read the file, so an invalid one must not stop it.
        return
    sections = document if isinstance(document, dict) else {"roles": document}
    for name in map(get_role_name, read_entries(sections, "roles")):
        if name and not any(os.path.isdir(path / name) for path in role_paths):
            yield f"role {name}"
    for entry in read_entries(sections, "collections"):
        name = str(entry.get("name", "") if isinstance(entry, dict) else entry)
        # The name of a collection from Git or a URL is known only after it has been downloaded.
        if COLLECTION_NAME.fullmatch(name) and not has_collection(name):
            yield f"collection {name}"


def read_entries(sections: dict[str, Any], key: str) -> list[Any]:
    entries = sections.get(key)
    return entries if isinstance(entries, list) else []


def get_role_name(entry: Any) -> str:
    """Returns the directory name under which ansible-galaxy installs a role."""
    if isinstance(entry, dict):
        entry = entry.get("name") or entry.get("role") or entry.get("src") or ""
    parts = str(entry).split(",")
    name = parts[2 if len(parts) > 2 else 0].strip().rstrip("/")
    # Only a URL loses its extension. A Galaxy role can have a name such as example.git.
    return re.sub(r"\.(git|tar\.gz)$", "", name.rpartition("/")[2]) if "/" in name else name


def has_collection(name: str) -> bool:
    try:
        import_module(f"ansible_collections.{name}")
    except ImportError:
        return False
    return True
