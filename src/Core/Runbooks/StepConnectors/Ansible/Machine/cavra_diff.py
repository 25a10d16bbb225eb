"""Hides secrets in diffs while keeping a fingerprint of them, so that the preview digest covers what was hidden."""

from __future__ import annotations

import functools
import itertools
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from cavra_vault import MASK, masker

CHECKSUMS = "cavra_checksums"
CREDENTIALS = "cavra_credentials"
RESTRICTED = "cavra_restricted"
SKIPPED_KEYS = ("dst_binary", "src_binary", "dst_larger", "src_larger")
FIRST_WORD = re.compile(r"[\w.-]+")
# The worker recognizes some secrets only by these lines around them.
SECRET_LABEL = re.compile(r"""\s+(-----(BEGIN|END) [A-Z ]+-----|(- )?"?name"?: ["']?[A-Z_]+["']?,?|<name>[\w.-]+</name>|[\w.-]+: [|>]-?)\s*""")


def render_diff(diff: dict[str, Any], format_diff: Callable[[Any], str]) -> str:
    """Returns the text for one entry of a result's diff. `format_diff` creates the unified diff."""
    source = str(diff.get("after_header", ""))
    # The path of a rendered template or a decrypted file on the worker is random and of no interest.
    text = format_diff({**diff, "after_header": diff.get("before_header", "")} if "/ansible-local-" in source else dict(diff))
    if CHECKSUMS in diff:
        return f"{text}[content not shown, fingerprint {masker.create_fingerprint(diff[CHECKSUMS])}]\n"
    lines = text.rstrip("\n").split("\n") if text else []
    header_length = 2 if text.startswith("--- before") else 0
    header, body = lines[:header_length], lines[header_length:]
    if body and (reason := explain_hidden_content(diff, source)):
        counts = [sum(line.startswith(sign) for line in body) for sign in "-+"]
        shown = [f"diff hidden: {reason} (lines removed: {counts[0]}, added: {counts[1]})"]
        hidden = body
    else:
        shown = mask_replaced_values(body, mask_lines(body)) if header else masker.mask("\n".join(body)).split("\n")
        hidden = [line for line, masked in zip(body, shown) if line != masked]
        if header and diff.get(RESTRICTED):
            shown = [line for line in shown if not line.startswith(" ") or SECRET_LABEL.fullmatch(line)]
    shown = [masker.mask(line) for line in header] + shown
    hidden += [line for line, masked in zip(header, shown) if line != masked]
    return "\n".join([*shown, describe_masked("\n".join(hidden))] if hidden else shown)


def explain_hidden_content(diff: dict[str, Any], source: str) -> str | None:
    if isinstance(diff.get("after"), str) and masker.is_secret_file(diff["after"], source):
        return "the content comes from Ansible Vault"
    # A diff of a file's mode or owner has mappings instead of texts.
    has_content = not isinstance(diff.get("before"), dict)
    return "the file can contain credentials" if has_content and diff.get(CREDENTIALS) else None


def is_credential_file(path: str) -> bool:
    credentials, public = load_path_expressions()
    return bool(re.search(credentials, "/" + path)) and not re.search(public, "/" + path)


@functools.cache
def load_path_expressions() -> list[str]:
    """Returns the expressions for the policy's credential files, and for the names that never are one."""
    return Path(__file__).resolve().with_name("credential-files").read_text(encoding="utf-8").rsplit("\n", 1)


def describe_masked(hidden: str) -> str:
    return f"[masked, fingerprint {masker.create_fingerprint(hidden)}]"


def mask_lines(lines: list[str]) -> list[str]:
    """Masks the lines of a unified diff without their signs, so that values which span lines are found."""
    masked = masker.mask("\n".join(line[1:] for line in lines)).split("\n")
    return [line if line.startswith(("@@", "\\")) else line[:1] + text for line, text in zip(lines, masked)]


def mask_replaced_values(lines: list[str], masked: list[str]) -> list[str]:
    """Masks removed lines that a secret replaces. They hold its previous value, which the vault no longer has."""
    secret_lines = {index for index, line in enumerate(lines) if line.startswith("+") and line != masked[index]}
    prefixes = {masked[index][1:].partition(MASK)[0] for index in secret_lines}
    labels = sorted((prefix for prefix in prefixes if FIRST_WORD.search(prefix)), key=len)
    result = list(masked)
    for block in find_changed_blocks(lines):
        has_secret = not secret_lines.isdisjoint(block)
        plain_keys = {find_key(lines[index]) for index in block if lines[index].startswith("+") and index not in secret_lines}
        for index in (index for index in block if lines[index].startswith("-")):
            label = next((label for label in labels if masked[index].startswith(label, 1)), None)
            if label is not None:
                result[index] = f"-{label}{MASK}"
            elif has_secret and lines[index][1:].strip() and find_key(lines[index]) not in plain_keys - {None}:
                result[index] = f"-{MASK}"
    return result


def find_changed_blocks(lines: list[str]) -> Iterator[list[int]]:
    """Yields the indexes of each run of removed and added lines."""
    for is_changed, block in itertools.groupby(range(len(lines)), lambda index: lines[index].startswith(("-", "+", "\\"))):
        if is_changed:
            yield list(block)


def find_key(line: str) -> str | None:
    match = FIRST_WORD.search(line, 1)
    return match[0] if match else None
