import { Link } from '@tanstack/react-router'
import type { Why } from '../api/shapes'
import { Note } from '../design/Mark'
import { plain } from '../design/states'

/** Of each worker the first rule for which it does not take the run. Runs that wait for another one need no worker. */
export function Waiting({ wait }: { wait: Why | undefined }) {
  if (!wait || wait.locks.length > 0) return null
  return (
    <div className="below-header">
      <Note icon="queued">
        <ul>
          {wait.workers.map((w) => (
            <li key={w.worker_id}>
              <Link to="/executions" search={{ worker: w.worker_id }} className="mono">
                {w.worker_id}
              </Link>
              : {w.fits ? 'eligible' : (w.detail ?? plain(w.rule ?? w.state))}
            </li>
          ))}
          {wait.workers.length === 0 && <li>No worker is registered for this environment.</li>}
        </ul>
      </Note>
    </div>
  )
}
