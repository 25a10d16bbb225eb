import { Link } from '@tanstack/react-router'
import { useSessions } from '../api/queries'
import { useMe } from '../api/session'
import { Icon } from '../design/Icon'
import { Board } from './Board'
import { FirstSteps } from './FirstSteps'
import { LatestRuns } from './LatestRuns'
import { QuickStart } from './QuickStart'
import { RunsADay } from './RunsADay'
import { WeekNumbers } from './WeekNumbers'
import { CommandBox } from '../commands/CommandBox'
import { SetupChecklist } from './SetupChecklist'
import './home.css'

/** Where one arrives: what asks for somebody, then how things go, and the way to the next run. */
export function HomePage() {
  const me = useMe()
  // The same question as the shell's own, which tells people of the end of their runs: it is asked once for both.
  const mine = useSessions({ requested_by: me.subject }).data
  return (
    <div className="page home">
      <div className="page-title">
        <h1>Home</h1>
        <Link to="/investigations" className="button quiet small">
          Investigations
        </Link>
        {me.can('operator') && (
          <Link to="/executions/new" className="button small">
            <Icon name="plus" size={14} /> Start a run
          </Link>
        )}
      </div>
      {me.can('admin') ? <SetupChecklist /> : <FirstSteps />}
      {me.can('operator') && (
        <section aria-label="Run a command">
          <CommandBox />
        </section>
      )}
      <Board />
      <div className="home-columns">
        <div className="home-column">
          <RunsADay />
          <LatestRuns />
        </div>
        <div className="home-column">
          <WeekNumbers />
          <QuickStart mine={mine ?? []} />
        </div>
      </div>
    </div>
  )
}
