import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useEffect, useRef } from 'react'
import { briefList, getBriefRun } from '../api/brief'
import { at } from '../api/base'
import { live } from '../api/queries'
import { get } from '../api/request'
import { useMe } from '../api/session'
import { toast } from '../shell/toasts'
import { heard, useChoice } from './choice'
import { approvalNews, newsOf, type News } from './news'
import { notify } from './notify'

/** Tells people what they follow, on whatever page they are and behind whatever window. */
export function useNotices(): void {
  const me = useMe()
  const [choice, change] = useChoice()
  const navigate = useNavigate()
  const states = useRef(new Map<number, string>())
  const decided = useRef<Set<string> | null>(null)

  const mine = useQuery({
    queryKey: ['followed', 'mine', me.subject],
    queryFn: () => get('/api/v1/executions', { params: { query: { limit: 50, ...briefList, requested_by: me.subject } } }),
    enabled: choice.mine,
  }).data
  const runs = useQuery({
    queryKey: ['followed', 'runs', choice.runs.map((r) => r.id)],
    // One that is gone or cannot be read now must not keep the others from being told.
    queryFn: async () => {
      const asked = await Promise.allSettled(choice.runs.map((r) => getBriefRun(r.id)))
      return asked.flatMap((r) => (r.status === 'fulfilled' ? [r.value] : []))
    },
    enabled: choice.runs.length > 0,
  }).data
  const approvals = useQuery({
    queryKey: ['followed', 'approvals'],
    queryFn: () => get('/api/v1/approvals', { params: { query: { state: 'open', limit: 200, ...briefList } } }),
    enabled: choice.approvals,
  }).data

  const tell = (news: News) => {
    // The person has the run in view.
    if (document.visibilityState === 'visible' && location.pathname === at(`/executions/${news.run}`)) return
    const open = () => void navigate({ to: '/executions/$id', params: { id: String(news.run) } })
    if (!notify(news.title, news.body, news.tag, open)) toast('wait', 'info', `${news.title}. ${news.body}`)
  }

  useEffect(() => {
    for (const run of runs ?? []) {
      const before = choice.runs.find((r) => r.id === run.session_id)
      const news = newsOf(run, before?.state)
      if (news) tell(news)
      if (before && before.state !== run.state) change((c) => heard(c, { id: run.session_id, state: run.state }, !live(run)))
    }
  }, [runs])

  useEffect(() => {
    for (const run of mine?.items ?? []) {
      const news = newsOf(run, states.current.get(run.session_id))
      states.current.set(run.session_id, run.state)
      // One that is followed by itself is told of already.
      if (news && !choice.runs.some((r) => r.id === run.session_id)) tell(news)
    }
  }, [mine])

  useEffect(() => {
    if (!approvals) return
    const open = approvals.items.filter((a) => a.eligible)
    // What waited before somebody asked to be told is on the page already.
    if (decided.current) for (const item of open) if (!decided.current.has(item.approval_id)) tell(approvalNews(item))
    decided.current = new Set(open.map((a) => a.approval_id))
  }, [approvals])
}
