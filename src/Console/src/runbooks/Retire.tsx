import { useQueryClient } from '@tanstack/react-query'
import { post, remove } from '../api/request'
import type { Runbook } from '../api/shapes'
import type { RunbookLifeAnswer } from '../api/wire'
import { confirm } from '../shell/confirm'
import { Dependents } from '../targets/Dependents'

/** What an admin does to a runbook as a whole: retires it; restores or removes it when it is retired. */
export function Retire({ runbook }: { runbook: Pick<Runbook, 'runbook_id' | 'title' | 'retired'> }) {
  const queries = useQueryClient()
  const params = { path: { id: runbook.runbook_id } }
  const act = async (changed: Promise<RunbookLifeAnswer>) => {
    await changed
    void queries.invalidateQueries({ queryKey: ['runbooks'] })
    void queries.invalidateQueries({ queryKey: ['runbook', runbook.runbook_id] })
  }
  if (runbook.retired)
    return (
      <>
        <button
          type="button"
          className="button small"
          aria-label={`Restore ${runbook.title}`}
          onClick={() =>
            confirm({
              title: `Restore ${runbook.runbook_id}?`,
              effect: 'The runbook will appear in lists again, and users will be able to start it.',
              verb: 'Restore',
              needsReason: false,
              run: () => act(post('/api/v1/runbooks/{id}/restore', { params, body: {} })),
            })
          }
        >
          Restore
        </button>{' '}
        <button
          type="button"
          className="button small danger"
          aria-label={`Remove ${runbook.title}`}
          onClick={() =>
            confirm({
              title: `Remove ${runbook.runbook_id}?`,
              effect: (
                <Dependents collection="runbooks" id={runbook.runbook_id}>
                  All versions are deleted. You cannot remove a runbook that has already been run.
                </Dependents>
              ),
              verb: 'Remove',
              danger: true,
              needsReason: false,
              run: () => act(remove('/api/v1/runbooks/{id}', { params })),
            })
          }
        >
          Remove
        </button>
      </>
    )
  return (
    <button
      type="button"
      className="button"
      aria-label={`Archive ${runbook.title}`}
      onClick={() =>
        confirm({
          title: `Archive ${runbook.runbook_id}?`,
          effect: (
            <Dependents collection="runbooks" id={runbook.runbook_id}>
              The runbook is hidden from lists, and no person, schedule or webhook can start it. Its runs are kept, and so are its steps in
              runbooks that include it. You can restore it later.
            </Dependents>
          ),
          verb: 'Archive',
          run: (reason) => act(post('/api/v1/runbooks/{id}/retire', { params, body: { reason } })),
        })
      }
    >
      Archive
    </button>
  )
}
