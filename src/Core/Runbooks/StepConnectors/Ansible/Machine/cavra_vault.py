"""Collects what Ansible Vault protects in a playbook's folder and masks it in output."""

from __future__ import annotations

import base64
import hashlib
import hmac
import html
import json
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote, quote_plus

import yaml  # type: ignore[import]
from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultLib

from cavra_journal import Journal

MASK = "***"
# Shorter values are masked only as whole words: "22" must not hide a part of "2022".
MIN_SUBSTRING_LENGTH = 4
MIN_DISTINCT_LENGTH = 8
# Twice the cost of Ansible Vault, so a fingerprint is no cheaper way to test a guessed password than the encrypted file.
KEY_ITERATIONS = 20_000
FINGERPRINT_LENGTH = 24

VAULT_HEADER = "$ANSIBLE_VAULT;"
# An encrypted file, or an encrypted value in YAML or JSON.
CIPHERTEXT = re.compile(r"""(\$ANSIBLE_VAULT;[\d.]+;[^\s\\"']+)((?:(?:\s|\\n)+[0-9a-f]+(?=\s|\\n|["']|$))+)""")
JINJA = re.compile(r"\{\{.*?\}\}|\{%.*?%\}|\{#.*?#\}", re.DOTALL)
ASSIGNMENT = re.compile(r"[^=:]+[=:](.+)")
YAML_TAG = "tag:yaml.org,2002:"


class VaultMasker:
    """Masks decrypted values. Ansible's forked workers report what they decrypt through a file in memory."""

    def __init__(self) -> None:
        self.is_installed = False
        self._journal = Journal()
        self._plaintexts: set[str] = set()
        self._values: set[str] = set()
        self._patterns: dict[str, tuple[str, re.Pattern[str] | None]] = {}
        self._encrypted_names: set[str] = set()
        self._password_hashes: set[str] = set()
        self._salt = hashlib.sha256()
        self._key: bytes | None = None

    def install(self, vault: VaultLib, folder: Path) -> None:
        """Learns the folder's values, including those that only appear in files on the hosts, and then observes all decryption."""
        self.is_installed = True
        self._observe_decryption()
        if not vault.secrets:
            return
        for path in sorted(path for path in folder.rglob("*") if path.is_file()):
            text = path.read_text(encoding="utf-8", errors="replace")
            if text.startswith(VAULT_HEADER):
                self._encrypted_names.add(path.name)
            self._decrypt_all(vault, text)

    def mask(self, text: str) -> str:
        """Replaces every known value. The result has as many lines as the text."""
        self._read_journal()
        parts: list[str] = []
        position = -1
        for start, end in sorted(self._find_values(text)):
            if start > position:
                parts += [text[max(position, 0):start], text[start:end]]
            elif end > position:
                parts[-1] += text[position:end]
            position = max(position, end)
        parts[1::2] = [re.sub(r"[^\n]+", MASK, part) for part in parts[1::2]]
        return "".join(parts) + text[max(position, 0):]

    def contains_secret(self, data: bytes) -> bool:
        """Checks for a known value that is too long to appear by chance."""
        self._read_journal()
        return any(encode(value) in data for value in self._values if len(value) >= MIN_DISTINCT_LENGTH)

    def is_secret_file(self, content: str, source: str) -> bool:
        """Checks whether a file is one decrypted value, or was rendered from an encrypted template."""
        self._read_journal()
        return content.strip() in self._values or os.path.basename(source) in self._encrypted_names

    def create_fingerprint(self, text: str) -> str:
        """Identifies hidden text. The key comes from the vault password, so readers cannot test guesses against the result."""
        self._read_journal()
        if self._key is None:
            passwords = "".join(sorted(self._password_hashes)).encode()
            self._key = hashlib.pbkdf2_hmac("sha256", passwords, self._salt.digest(), KEY_ITERATIONS)
        return hmac.new(self._key, encode(text), "sha256").hexdigest()[:FINGERPRINT_LENGTH]

    def _decrypt_all(self, vault: VaultLib, text: str) -> None:
        for header, body in CIPHERTEXT.findall(text):
            ciphertext = header + "\n" + "\n".join(body.replace("\\n", " ").split())
            self._salt.update(ciphertext.encode())
            try:
                plaintext = vault.decrypt(ciphertext.encode())
            except AnsibleError:
                # It has another password, so the playbook cannot read it either.
                continue
            self._decrypt_all(vault, decode(plaintext))

    def _observe_decryption(self) -> None:
        original = VaultLib.decrypt_and_get_vault_id

        def decrypt(*args: Any, **kwargs: Any) -> Any:
            result = original(*args, **kwargs)
            plaintext = decode(result[0])
            self._read_journal()
            if plaintext not in self._plaintexts:
                self._journal.append([plaintext, hashlib.sha256(result[2].bytes).hexdigest()])
            return result

        VaultLib.decrypt_and_get_vault_id = decrypt

    def _read_journal(self) -> None:
        for plaintext, password_hash in self._journal.read_new():
            if password_hash not in self._password_hashes:
                self._password_hashes.add(password_hash)
                self._key = None
            self._plaintexts.add(plaintext)
            for value in extract_values(plaintext):
                self._add_value(value.strip())

    def _add_value(self, value: str) -> None:
        if not value or value in self._values:
            return
        self._values.add(value)
        if len(value) < MIN_SUBSTRING_LENGTH:
            if any(character.isalnum() for character in value):
                self._patterns[value] = (value, re.compile(rf"(?<![^\W_]){re.escape(value)}(?![^\W_])"))
            return
        for form in encode_forms(value):
            words = form.split()
            # YAML output and error messages wrap long values at spaces.
            may_wrap = len(words) > 1 and "\n" not in form and len(form) < 1024
            self._patterns[form] = (max(words, key=len), re.compile(r"\s+".join(map(re.escape, words)))) if may_wrap else (form, None)

    def _find_values(self, text: str) -> Iterator[tuple[int, int]]:
        for literal, pattern in self._patterns.values():
            start = text.find(literal)
            if start >= 0 and pattern:
                yield from (match.span() for match in pattern.finditer(text))
                continue
            while start >= 0:
                yield start, start + len(literal)
                start = text.find(literal, start + 1)


def extract_values(plaintext: str) -> Iterator[str]:
    """Yields the text and its secret parts: the values and comments of a variables file, or the lines of any other text."""
    yield plaintext
    if "\0" in plaintext:
        return
    scalars = read_yaml_scalars(plaintext)
    if scalars is None:
        yield from split_value(plaintext)
        assigned = (ASSIGNMENT.fullmatch(line) for line in JINJA.sub("\n", plaintext).splitlines())
        yield from select_long(match[1].strip(" \t\"';") for match in assigned if match)
        return
    yield from select_long(line for line in plaintext.splitlines() if line.lstrip().startswith("#"))
    for scalar in scalars:
        yield from split_value(scalar)


def split_value(value: str) -> Iterator[str]:
    """Yields a value and its lines. Of a template, only the text between the expressions reaches the output unchanged."""
    yield value
    literal = JINJA.sub("\n", value)
    yield from value.splitlines() if literal == value else select_long(iter(literal.splitlines()))


def select_long(values: Iterator[str]) -> Iterator[str]:
    return (value for value in values if len(value.strip()) >= MIN_SUBSTRING_LENGTH)


def read_yaml_scalars(text: str) -> list[str] | None:
    """Returns the values of a YAML mapping or list, without booleans and nulls. Returns None for any other text."""
    scalars: list[str] = []
    visited: set[int] = set()
    try:
        pending = list(yaml.compose_all(text, Loader=yaml.SafeLoader))
        if not pending or any(isinstance(node, yaml.ScalarNode) for node in pending):
            return None
        while pending:
            node = pending.pop()
            if id(node) in visited:
                continue
            visited.add(id(node))
            if isinstance(node, yaml.MappingNode):
                # A key that is a mapping itself is a Jinja expression in a template.
                if any(not isinstance(key, yaml.ScalarNode) for key, _ in node.value):
                    return None
                pending += [value for _, value in node.value]
            elif isinstance(node, yaml.SequenceNode):
                pending += node.value
            elif node.tag in (YAML_TAG + "int", YAML_TAG + "float"):
                scalars += [node.value, str(yaml.safe_load(node.value))]
            elif node.tag not in (YAML_TAG + "bool", YAML_TAG + "null"):
                scalars.append(node.value)
    except (yaml.YAMLError, ValueError, RecursionError):
        return None
    return scalars


def encode_forms(value: str) -> set[str]:
    """Returns the forms in which Ansible and its common filters print a value."""
    data = encode(value)
    as_json = json.dumps(value)[1:-1]
    forms = {value, value.upper(), value.lower(), as_json, json.dumps(as_json)[1:-1], json.dumps(value, ensure_ascii=False)[1:-1]}
    forms |= {repr(value)[1:-1], repr(value + '"')[1:-2], value.replace("'", "''"), value.replace("'", "'\"'\"'")}
    forms |= {quote(data), quote(data, safe=""), quote_plus(data), html.escape(value), html.escape(value, quote=False)}
    forms |= {value.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace("'", "&#39;").replace('"', "&#34;")}
    forms.add(base64.b64encode(data).decode())
    # Within longer base64 text, the characters depend on the value's offset.
    for offset in range(3):
        aligned = data[offset:]
        encoded = base64.b64encode(aligned[: len(aligned) // 3 * 3]).decode()
        if len(encoded) >= 2 * MIN_SUBSTRING_LENGTH:
            forms.add(encoded)
    return forms


def encode(text: str) -> bytes:
    return text.encode("utf-8", "backslashreplace")


def decode(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


masker = VaultMasker()
