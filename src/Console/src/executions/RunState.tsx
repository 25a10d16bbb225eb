import { useQuery } from '@tanstack/react-query'
import { openQuestion } from '../api/queries'
import { get } from '../api/request'
import type { Session } from '../api/shapes'
import { Mark } from '../design/Mark'
import { needsAnswer, runLook } from '../design/states'

/** The state of a run in a list, in the same words as on the run's page. */
export function RunState({ run }: { run: Session }) {
  const mayAsk = run.state === 'paused' && !run.reason
  // List items have no steps, so only the full run shows whether it is waiting for an answer.
  const full = useQuery({
    queryKey: ['paused-run', 'state', run.session_id, run.last_event_seq],
    queryFn: ({ signal }) => get('/api/v1/executions/{id}', { params: { path: { id: run.session_id } }, signal }),
    enabled: mayAsk,
    staleTime: Infinity,
  }).data
  return <Mark look={mayAsk && full && openQuestion(full) ? needsAnswer : runLook(run)} />
}
