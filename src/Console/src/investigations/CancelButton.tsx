import { live } from '../api/queries'
import { post } from '../api/request'
import type { Session } from '../api/shapes'
import { confirm } from '../shell/confirm'

/** Offers to stop a command until it has ended. */
export function CancelButton({ run }: { run: Session }) {
  if (!live(run)) return null
  const id = run.session_id
  const cancel = () =>
    confirm({
      title: `Cancel run ${id}?`,
      effect: 'The command is stopped. What it has already changed stays in place.',
      verb: 'Cancel run',
      run: (reason) => post('/api/v1/executions/{id}/cancel', { params: { path: { id } }, body: { reason } }),
    })
  return (
    <button type="button" className="button small" onClick={cancel}>
      Cancel run
    </button>
  )
}
