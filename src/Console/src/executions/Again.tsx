import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { getBriefRun } from '../api/brief'
import type { RunbookText, Session } from '../api/shapes'
import { Note } from '../design/Mark'
import { inputsOf } from '../workspace/GivenInputs'
import { UserText } from '../workspace/UserText'

/** The session that is started again. */
export const useFormer = (id: number | undefined) =>
  useQuery({
    queryKey: ['former', id],
    queryFn: ({ signal }) => getBriefRun(id!, signal),
    enabled: id !== undefined,
    staleTime: Infinity,
  })

/** Says what the form took over from a former session, and what it could not. */
export function Again({ former, runbook }: { former: Session; runbook: RunbookText | undefined }) {
  const same = runbook?.runbook_id === former.runbook_id
  const declared = (runbook?.runbook.inputs ?? []).map((i) => i.name)
  const given = Object.keys(inputsOf(former))
  const lost = given.filter((name) => !declared.includes(name))
  return (
    <Note>
      <p>
        Prefilled from{' '}
        <Link to="/executions/$id" params={{ id: String(former.session_id) }}>
          run {former.session_id}
        </Link>
        .
        {same && given.length === 0 && declared.length > 0 && ' The previous run has no saved inputs. Either none were provided, or they were too large to save.'}
        {same && lost.length > 0 && (
          <>
            {' '}
            The runbook no longer has these inputs: <UserText>{lost.join(', ')}</UserText>.
          </>
        )}
      </p>
      {same && runbook.version !== former.runbook_version && (
        <p>
          The runbook has changed since the previous run:{' '}
          <Link to="/runbooks/$id" params={{ id: former.runbook_id }} search={{ version: runbook.version, against: former.runbook_version }}>
            compare version {runbook.version} with version {former.runbook_version}
          </Link>
        </p>
      )}
    </Note>
  )
}
