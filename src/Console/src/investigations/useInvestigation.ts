import { keepPreviousData, useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { live } from '../api/queries'
import { type BodyOf, byExample, get, post } from '../api/request'
import type { Preview } from '../api/shapes'
import { notebookKey } from './useNotebook'

export type HandCommand = BodyOf<'post', '/api/v1/investigations/{id}/commands'>

const of = (id: number) => ({ path: { id: String(id) } })

export const useInvestigation = (id: number) =>
  useQuery({ queryKey: ['investigation', id], queryFn: ({ signal }) => get('/api/v1/investigations/{id}', { params: of(id), signal }), refetchInterval: 10_000 })

/** The commands, runbooks and undos of its ticket, the newest first. */
export const useCommandsBelow = (id: number) =>
  useQuery({
    queryKey: ['sessions', 'below', id],
    queryFn: ({ signal }) => get('/api/v1/investigations/{id}/runs', { params: { ...of(id), query: { limit: 200 } }, signal }),
    refetchInterval: (query) => (query.state.data?.items.some(live) ? 1500 : 5000),
    select: (page) => page.items,
  })

export const useTold = (id: number) =>
  useQuery({
    queryKey: ['investigation', id, 'comments'],
    queryFn: ({ signal }) => get('/api/v1/investigations/{id}/comments', { params: { ...of(id), query: { limit: 200 } }, signal }),
    refetchInterval: 5000,
    select: (page) => page.items,
  })

/** What a command would do, once the typing pauses. A block is checked again whenever the shell state changes. */
export function useOutlook(id: number, body: HandCommand, shellState: readonly string[] = []) {
  const [asked, setAsked] = useState(body)
  const text = JSON.stringify(body)
  useEffect(() => {
    const timer = setTimeout(() => setAsked(JSON.parse(text) as HandCommand), 250)
    return () => clearTimeout(timer)
  }, [text])
  const answer = useQuery({
    queryKey: ['investigation', id, 'outlook', asked, shellState],
    queryFn: ({ signal }) => byExample<Preview>(post('/api/v1/investigations/{id}/commands/preview', { params: of(id), body: asked, signal })),
    enabled: !!asked.command?.trim(),
    placeholderData: keepPreviousData,
    retry: false,
    gcTime: 0,
  })
  return { ...answer, isOf: JSON.stringify(asked) === text && !answer.isPlaceholderData }
}

export function useActing(id: number) {
  const queries = useQueryClient()
  const below = () => Promise.all([['sessions', 'below', id], notebookKey(id)].map((queryKey) => queries.invalidateQueries({ queryKey })))
  const whole = () => queries.invalidateQueries({ queryKey: ['investigation', id] })
  return {
    run: useMutation({
      mutationFn: (body: HandCommand) => post('/api/v1/investigations/{id}/commands', { params: of(id), body, headers: { Prefer: 'attended, inline-previews' } }),
      onSuccess: below,
    }),
    say: useMutation({ mutationFn: (text: string) => post('/api/v1/investigations/{id}/comments', { params: of(id), body: { text } }), onSuccess: whole }),
    close: useMutation({ mutationFn: (outcome: string) => post('/api/v1/investigations/{id}/close', { params: of(id), body: { outcome } }), onSuccess: whole }),
  }
}
