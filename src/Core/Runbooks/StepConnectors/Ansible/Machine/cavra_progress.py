"""Tracks which hosts completed a playbook. Ansible's statistics count no failure for the hosts that it aborts."""

from __future__ import annotations

from typing import Any

from ansible.executor.task_queue_manager import AnsibleEndPlay, TaskQueueManager

# After these results, the hosts of a batch that did not fail themselves have run all its tasks.
COMPLETE_RESULTS = (TaskQueueManager.RUN_OK, TaskQueueManager.RUN_FAILED_HOSTS, TaskQueueManager.RUN_UNREACHABLE_HOSTS)


class PlaybookProgress:
    """Observes each batch of hosts that Ansible runs a play for."""

    def __init__(self) -> None:
        self._queue: Any = None
        self._remaining_plays: list[Any] = []
        self._current_play: Any = None
        self._unfinished: set[str] = set()
        self._failed: set[str] = set()
        original = TaskQueueManager.run

        def run(queue: Any, play: Any) -> Any:
            batch = self._start_batch(queue, play)
            try:
                result = original(queue, play)
            except AnsibleEndPlay as end:
                # `meta: end_play` skips the remaining batches on purpose.
                self._finish_batch(self._find_hosts(play), end.result)
                raise
            self._finish_batch(batch, result)
            return result

        TaskQueueManager.run = run

    def start_playbook(self, playbook: Any) -> None:
        self._remaining_plays = list(playbook.get_plays())

    def skip_play(self) -> None:
        """Notes that the next play has no hosts."""
        del self._remaining_plays[:1]

    def has_remaining_plays(self) -> bool:
        return bool(self._remaining_plays)

    def find_aborted_hosts(self) -> set[str]:
        """Returns the hosts that have not run everything that the current playbook has for them."""
        if self._queue is None:
            return set()
        return self._unfinished.union(self._failed, *map(self._find_hosts, self._remaining_plays))

    def _start_batch(self, queue: Any, play: Any) -> set[str]:
        self._queue = queue
        if play is not self._current_play:
            self._current_play = play
            del self._remaining_plays[:1]
            self._unfinished |= self._find_hosts(play)
        return {host.name for host in queue._inventory.get_hosts(play.hosts)}

    def _finish_batch(self, hosts: set[str], result: int) -> None:
        if result in COMPLETE_RESULTS:
            self._unfinished -= hosts
        # With any_errors_fatal, hosts stay in this list even after a rescue block has recovered them.
        self._failed = set() if result == TaskQueueManager.RUN_OK else set(self._queue._failed_hosts)

    def _find_hosts(self, play: Any) -> set[str]:
        # Ansible renders a template in `hosts` when the play starts. Until then, the play may be for any host.
        pattern = "all" if "{{" in str(play.hosts) or "{%" in str(play.hosts) else play.hosts
        return {host.name for host in self._queue._inventory.get_hosts(pattern, ignore_restrictions=True)}
