import { type Query, useQueryClient } from '@tanstack/react-query'
import { useEffect } from 'react'
import { useMe } from '../api/session'
import { isDemo } from '../demo/mode'
import { concerns } from './interests'
import { Pace } from './pace'
import { shareChanges } from './share'
import type { News } from './stream'

/** Whether somebody reads on in the audit log: each refresh would ask for every page again. */
const isLong = ({ queryKey, state }: Query) => queryKey[0] === 'audit' && ((state.data as { pages?: unknown[] } | undefined)?.pages?.length ?? 0) > 1

/** Asks again for what changed and is on the page, and for nothing else. A page behind another one asks when it is looked at. */
export function useChanges(): void {
  const queries = useQueryClient()
  const me = useMe()
  const who = `${me.tenant}/${me.subject}`
  useEffect(() => {
    if (isDemo) return
    const pace = new Pace(
      () => performance.now(),
      (run, ms) => void setTimeout(run, ms),
    )
    const refresh = async (query: Query) => {
      // Invalidating does not restart a query's first request, whose response may predate the change.
      if (query.state.data === undefined) await query.promise?.catch(() => undefined)
      await queries.invalidateQueries({ queryKey: query.queryKey, exact: true })
    }
    const ask = (query: Query) => pace.run(query.queryHash, () => void refresh(query))
    const tell = (news: News) => {
      for (const query of queries.getQueryCache().findAll()) {
        if (!concerns(query.queryKey, news)) continue
        // People are told of what they follow wherever they are.
        if (query.isActive() && !isLong(query) && (!document.hidden || query.queryKey[0] === 'followed')) ask(query)
        else query.invalidate()
      }
    }
    // What changed since the API said who is signed in; the page asked for the rest after that.
    const since = Date.parse(me.expires_at) - me.expires_in * 1000
    return shareChanges(who, Number.isFinite(since) ? String(since) : '', tell)
  }, [queries, who])
}
