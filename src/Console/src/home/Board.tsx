import { Link } from '@tanstack/react-router'
import { useApprovals } from '../api/queries'
import { useMe } from '../api/session'
import { useBreakGlass } from '../approvals/glass'
import { Icon } from '../design/Icon'
import { count } from '../design/text'
import { useUserProposalsToReview } from '../people/useUsers'
import { useProposalsFor } from '../policy/usePolicy'
import { useTroubledSources } from '../sources/troubled'
import { byEnvironment } from './attention'
import { Decisions, useGlassFor } from './Decisions'
import { Failed } from './Failed'
import { Running } from './Running'
import { useSeen } from './seen'
import { Stuck } from './Stuck'
import { useBoard, useFailures, useRoom } from './useBoard'

/** The board of the person on call: first what waits for somebody, production before the rest. */
export function Board() {
  const approvals = useApprovals()
  const glass = useGlassFor(useBreakGlass().data?.items ?? [])
  const policies = useProposalsFor()
  const users = useUserProposalsToReview()
  const sources = useTroubledSources()
  const board = useBoard()
  const [isSeen, see] = useSeen()
  const { open, seen } = useFailures(isSeen)
  const isWide = useRoom()
  const me = useMe()
  const requests = approvals.data?.items ?? []
  const decisions = requests.filter((a) => a.eligible).sort((a, b) => byEnvironment(a, b) || a.seconds_left - b.seconds_left)
  const others = requests.length - decisions.length
  const questions = me.can('operator') || me.can('approver') || me.can('admin') ? board.questions : []
  const stuck = me.can('operator') ? board.stuck : []
  const decides = decisions.length + questions.length + glass.length + policies.length + users.length

  return (
    <div className="board">
      {decides + stuck.length + sources.length + open.length === 0 && (
        <p className="row muted">
          {board.loading || approvals.isPending ? (
            'Loading…'
          ) : (
            <>
              <Icon name="completed" className="tone-ok" />
              <span>All clear. Approvals and blocked runs that need you appear here.</span>
            </>
          )}
        </p>
      )}
      {decides > 0 && <Decisions approvals={decisions} questions={questions} glass={glass} policies={policies} users={users} />}
      {others > 0 && (
        <div className="small">
          <Link to="/approvals">{count(others, 'request')} for other approvers</Link>
        </div>
      )}
      {stuck.length + sources.length > 0 && <Stuck runs={stuck} whys={board.whys} sources={sources} />}
      {board.running.length > 0 && <Running runs={board.running} more={board.more} most={isWide ? 24 : 5} />}
      {open.length + seen.length > 0 && <Failed open={open} seen={seen} see={see} most={isWide ? 12 : 5} />}
    </div>
  )
}
