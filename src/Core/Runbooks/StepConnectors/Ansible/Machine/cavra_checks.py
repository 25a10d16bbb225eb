"""Refuses a command before its first task if it cannot have the effect that it has when an operator runs it in a terminal."""

from __future__ import annotations

import fnmatch
import shutil
from collections.abc import Iterable, Iterator
from typing import Any

from ansible import constants, context
from ansible.errors import AnsibleError
from ansible.executor.playbook_executor import PlaybookExecutor
from ansible.playbook import Playbook
from ansible.playbook.block import Block
from ansible.plugins.loader import action_loader
from ansible.utils.display import Display

from cavra_delegates import request_delegate_hosts
from cavra_passwords import refuse_lost_passwords
from cavra_requirements import warn_about_missing_requirements
from cavra_scan import DYNAMIC_INCLUDES, PlaybookScan, is_selected, list_tasks
from cavra_sharing import SharingCheck
from cavra_waves import describe_task, get_action, is_template, read_lines, waves

SPECIAL_TAGS = {"", "all", "always", "never", "tagged", "untagged"}
MAX_LISTED_TAGS = 20
PAUSE_ERROR = "The task '{}' waits for an answer, but a step has no terminal. Remove or skip the task, and use an approval or a manual step."


def install_checks() -> None:
    original = PlaybookExecutor.run

    def run(executor: Any) -> Any:
        warn_about_missing_requirements(context.CLIARGS["args"])
        # A group that a play targets may not exist until an earlier play has created it.
        mismatch_setting, constants.HOST_PATTERN_MISMATCH = constants.HOST_PATTERN_MISMATCH, "ignore"
        check_command(executor)
        if waves.is_split:
            check_rollback(executor)
        constants.HOST_PATTERN_MISMATCH = mismatch_setting
        executor._inventory.clear_caches()
        refuse_interactive_pauses()
        refuse_lost_passwords()
        return original(executor)

    PlaybookExecutor.run = run


def check_command(executor: Any) -> None:
    options = context.CLIARGS
    plays, is_complete = load_plays(executor, options["args"])
    selected = select_tasks(plays, options["tags"], options["skip_tags"])
    all_tasks = [task for play in plays for task in list_tasks(play.compile())]
    check_prompts(plays, executor._variable_manager.extra_vars)
    if is_complete:
        can_add_tasks = any(get_action(task) in DYNAMIC_INCLUDES for _, tasks in selected for task in tasks)
        check_tags([*plays, *(role for play in plays for role in play.roles), *all_tasks], can_add_tasks)
        check_start_task(all_tasks, options["start_at_task"])
    if not options["start_at_task"]:
        check_pauses(executor, selected)
        check_rsync(executor, selected)
    if waves.is_split:
        waves.has_only_local_plays = is_complete and all(waves.is_local_play(executor, play) for play in plays)
        waves.check_plays(executor, selected)
    if waves.is_split or waves.absent_hosts:
        sharing = SharingCheck(PlaybookScan(executor, selected, options["tags"], options["skip_tags"]))
        sharing.check()
        sharing.guard_host_variables()
    request_delegate_hosts(executor, [(play, [*tasks, *list_tasks([*play.handlers, *play.compile_roles_handlers()])]) for play, tasks in selected])


def check_rollback(executor: Any) -> None:
    """Refuses the step if its rollback could not run in the same waves."""
    arguments = read_lines("rollback")

    def read_tags(option: str) -> list[str]:
        return [tag.strip() for word in arguments if word.startswith(option) for tag in word[len(option):].split(",")]

    plays, _ = load_plays(executor, [word for word in arguments if not word.startswith("-")])
    if all(waves.is_local_play(executor, play) for play in plays):
        return
    tags, skipped_tags = read_tags("--tags="), read_tags("--skip-tags=")
    selected = select_tasks(plays, tags, skipped_tags)
    try:
        waves.check_plays(executor, selected)
        SharingCheck(PlaybookScan(executor, selected, tags, skipped_tags)).check()
    except AnsibleError as error:
        message = error.message
    else:
        return
    raise AnsibleError(f"The step's rollback could not run. {message}")


def load_plays(executor: Any, paths: Iterable[str]) -> tuple[list[Any], bool]:
    """Returns the plays of the playbooks, and whether all playbooks could be loaded."""
    loader = executor._loader
    base_directory = loader.get_basedir()
    plays: list[Any] = []
    try:
        for path in paths:
            playbook = Playbook.load(path, variable_manager=executor._variable_manager, loader=loader)
            for play in playbook.get_plays():
                play.cavra_directory = play._included_path or playbook._basedir
                plays.append(play)
    except AnsibleError:
        # Ansible reports the error when it reaches that playbook, unless an earlier playbook creates what is missing.
        return plays, False
    finally:
        loader.set_basedir(base_directory)
        loader._FILE_CACHE.clear()
    return plays, True


def select_tasks(plays: list[Any], tags: Iterable[str], skipped_tags: Iterable[str]) -> list[tuple[Any, list[Any]]]:
    """Returns each play with the tasks that the tags select. Tasks with a template in their tags are left out."""
    return [(play, [task for task in list_tasks(play.compile()) if is_selected(task, tags, skipped_tags)]) for play in plays]


def check_prompts(plays: list[Any], extra_vars: dict[str, Any]) -> None:
    """Without a terminal, Ansible would set each prompted variable that has no default to the text "None"."""
    for prompt in (prompt for play in plays for prompt in play.vars_prompt or [] if isinstance(prompt, dict)):
        name = prompt["name"]
        if name not in extra_vars and prompt.get("default") is None and not is_template(name):
            hashing = f" Ansible does not apply 'encrypt' to such a value, so pass the {prompt['encrypt']} hash." if prompt.get("encrypt") else ""
            raise AnsibleError(f"The playbook asks for '{name}' with vars_prompt, but a step has no terminal. Declare an input and add "
                               f"-e \"{name}={{{{inputs.{name}}}}}\" to the command, or pass a secret with -e @/run/cavra/credentials/ID.{hashing}")


def check_tags(tagged: list[Any], can_add_tasks: bool) -> None:
    known = {str(tag) for item in tagged for tag in flatten(item.tags)}
    listed = ", ".join(sorted(known)[:MAX_LISTED_TAGS]) + (", ..." if len(known) > MAX_LISTED_TAGS else "")
    for option, key, configured in (("--tags", "tags", constants.TAGS_RUN), ("--skip-tags", "skip_tags", constants.TAGS_SKIP)):
        unknown = ", ".join(sorted(set(context.CLIARGS[key]) - known - SPECIAL_TAGS - set(configured or [])))
        if unknown and (can_add_tasks or is_template(listed)):
            Display().warning(f"{option} {unknown}: no task has this tag, unless it is in a dynamic include or comes from a template.")
        elif unknown:
            raise AnsibleError(f"{option} {unknown}: no task has this tag. " + (f"Available tags: {listed}" if known else "The playbook has no tags"))


def flatten(values: Any) -> Iterator[Any]:
    for value in values or []:
        yield from flatten(value) if isinstance(value, list) else [value]


def check_start_task(tasks: list[Any], pattern: str | None) -> None:
    names = (str(name) for task in tasks for name in (task.name, task.get_name()))
    if pattern and not any(name == pattern or fnmatch.fnmatch(name, pattern) for name in names):
        raise AnsibleError(f"--start-at-task {pattern}: no task has this name. Tasks in dynamic includes cannot be selected.")


def is_interactive_pause(task: Any) -> bool:
    return get_action(task) == "pause" and task.args.get("seconds") is None and task.args.get("minutes") is None


def check_pauses(executor: Any, plays: list[tuple[Any, list[Any]]]) -> None:
    for play, tasks in plays:
        # A pause with a condition, or in a rescue section, is refused only if the playbook reaches it.
        rescues = {task._uuid for block in play.compile() for task in list_rescue_tasks(block)}
        for task in (task for task in tasks if is_interactive_pause(task) and not task.when and task._uuid not in rescues):
            if not is_template(task.args) and waves.has_hosts(executor, play):
                raise AnsibleError(PAUSE_ERROR.format(task.get_name()))


def check_rsync(executor: Any, plays: list[tuple[Any, list[Any]]]) -> None:
    for play, task in ((play, task) for play, tasks in plays for task in tasks if task.action.rpartition(".")[2] == "synchronize"):
        if not task.when and not task.delegate_to and not shutil.which("rsync") and waves.has_hosts(executor, play):
            raise AnsibleError(f"{describe_task(task)} needs rsync, which is not installed on the worker. Install the rsync package there.")


def list_rescue_tasks(block: Any) -> Iterator[Any]:
    yield from list_tasks(block.rescue)
    for item in (item for item in [*block.block, *block.always] if isinstance(item, Block)):
        yield from list_rescue_tasks(item)


def refuse_interactive_pauses() -> None:
    """Without a terminal, Ansible would continue as if the operator had confirmed."""
    action = action_loader.get("ansible.builtin.pause", class_only=True)
    original = action.run

    def run(self: Any, *args: Any, **kwargs: Any) -> Any:
        if is_interactive_pause(self._task):
            return {"failed": True, "msg": PAUSE_ERROR.format(self._task.get_name())}
        return original(self, *args, **kwargs)

    action.run = run
