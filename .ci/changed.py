"""Selects the slow tests for `./cavra test --changed`, by the features in features.ini and the acceptance set in acceptance.txt.

Usage, from the repository's root:
  changed.py [COMMIT]  Prints a test filter or `none` for the changes since the branch left COMMIT. The reasons go to stderr.
  changed.py --check   Exits with 1 if a line of either file matches nothing.
"""
import re
import subprocess
import sys
from configparser import ConfigParser
from pathlib import Path
from typing import NamedTuple

LEFT_OUT = "left out all other slow tests. CI runs them, and so does ./cavra test --slow"


class Feature(NamedTuple):
    name: str
    sources: list[str]
    tests: list[str]


def say(message: str) -> None:
    print(f"cavra: {message}", file=sys.stderr)


def run_git(*arguments: str) -> list[str]:
    return subprocess.check_output(["git", "-c", "core.quotePath=false", *arguments], text=True).splitlines()


def matches(patterns: list[str], text: str) -> bool:
    return any(re.search(pattern, text) for pattern in patterns)


def read_features() -> list[Feature]:
    table = ConfigParser(interpolation=None)
    table.read_string(Path(".ci/features.ini").read_text(encoding="utf-8"))
    return [Feature(name, table[name]["sources"].split(), table[name]["tests"].split()) for name in table.sections()]


def read_tests() -> list[str]:
    """Returns the path, followed by the content, of each C# file under tests."""
    return [f"{path}\n{path.read_text(encoding='utf-8')}" for path in Path("tests").rglob("*.cs")]


def read_acceptance_set() -> set[str]:
    lines = Path(".ci/acceptance.txt").read_text(encoding="utf-8").splitlines()
    return {line for line in lines if line and not line.startswith("#")}


def format_filter(names: set[str]) -> str:
    return "|".join(f"FullyQualifiedName~.{name}" for name in sorted(names))


def find_test_classes(code: str) -> set[str]:
    return set(re.findall(r"\bclass (\w+Tests)\b", code))


def list_changes(commit: str) -> list[str]:
    if not commit:
        has_remote = run_git("for-each-ref", "refs/remotes/origin/main")
        commit = "origin/main" if has_remote else "main"
    [base] = run_git("merge-base", commit, "HEAD")
    # Without --no-renames, a moved file would lose its old path.
    changes = run_git("diff", "--name-only", "--no-renames", base) + run_git("ls-files", "--others", "--exclude-standard")
    say(f"{len(changes)} file(s) changed since {base[:9]} ({commit})")
    return changes


def find_users(path: str, tests: list[str]) -> set[str]:
    """Returns the test classes that name a type of a test file. The result is empty if the file can affect other tests."""
    if not re.fullmatch(r"tests/.*Tests(\.\w+)?\.cs", path) or not Path(path).exists():
        return set()
    types = re.findall(r"(?m)^(?:\w+ )*(?:class|record|struct|enum|interface) (\w+)", Path(path).read_text(encoding="utf-8"))
    users = [find_test_classes(code) for code in tests if any(name in code for name in types)]
    is_used_by_helper = not all(users)
    if is_used_by_helper:
        return set()
    return {name for classes in users for name in classes}


def select_tests(changes: list[str]) -> str:
    features = read_features()
    tests = read_tests()
    classes: set[str] = set()
    reasons: dict[str, str] = {}
    unmapped: list[str] = []
    for path in changes:
        users = find_users(path, tests)
        owners = [feature.name for feature in features if matches(feature.sources, path)]
        if users:
            say(f"selected {', '.join(sorted(users))}, because of {path}")
            classes |= users
        elif owners:
            reasons |= dict.fromkeys(owners, path)
        else:
            unmapped.append(path)

    for feature in features:
        if feature.name in reasons:
            say(f"selected the feature {feature.name}, because of {reasons[feature.name]}")
            classes.update(*(find_test_classes(code) for code in tests if matches(feature.tests, code)))
    if unmapped:
        others = f" and {len(unmapped) - 1} more" if len(unmapped) > 1 else ""
        say(f"selected the acceptance set, because .ci/features.ini has no feature for {unmapped[0]}{others}")
        classes |= read_acceptance_set()
    if not classes:
        say("selected no slow tests")
        return "none"
    say(LEFT_OUT)
    return format_filter(classes)


def check_features() -> int:
    paths = run_git("ls-files", "--cached", "--others", "--exclude-standard")
    tests = [code for code in read_tests() if find_test_classes(code)]
    status = 0
    for feature in read_features():
        for patterns, texts in [(feature.sources, paths), (feature.tests, tests)]:
            for pattern in patterns:
                if not any(re.search(pattern, text) for text in texts):
                    say(f"{pattern} of the feature {feature.name} matches nothing. Update .ci/features.ini.")
                    status = 1
    for name in read_acceptance_set():
        if not any(all(part in code for part in name.split(".")) for code in tests):
            say(f"{name} is no test. Update .ci/acceptance.txt.")
            status = 1
    return status


def main(argument: str = "") -> int:
    if argument == "--check":
        return check_features()
    try:
        print(select_tests(list_changes(argument)))
    except subprocess.CalledProcessError:
        say("selected the acceptance set, because Git cannot list the changes")
        say(LEFT_OUT)
        print(format_filter(read_acceptance_set()))
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
