import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { get, post } from '../api/request'
import { useMe } from '../api/session'
import type { PolicyProposal } from '../api/wire'

/** The policy in force. */
export const usePolicy = (enabled = true) => useQuery({ enabled, queryKey: ['policy'], queryFn: () => get('/api/v1/policy') })

/** The presets, and what choosing each would do. */
export const usePresets = () => useQuery({ queryKey: ['policy', 'preset'], queryFn: () => get('/api/v1/policy/preset') })

/** Changes that wait for a second admin. */
export const useOpenProposals = (enabled = true) =>
  useQuery({ enabled, queryKey: ['policy', 'open'], queryFn: async () => (await get('/api/v1/policy/proposals', { params: { query: { state: 'open', limit: 50 } } })).items })

/** Those that this person may accept. */
export function useProposalsFor(): PolicyProposal[] {
  const me = useMe()
  const open = useOpenProposals(me.can('admin')).data ?? []
  const revision = usePolicy(open.length > 0).data?.revision
  return open.filter((p) => p.replaces === revision && p.proposed_for !== me.subject && !p.source_editors?.includes(me.subject))
}

/** One with both texts, which never change. */
export const useProposal = (id: string) =>
  useQuery({ queryKey: ['policy-texts', id], queryFn: () => get('/api/v1/policy/proposals/{id}', { params: { path: { id } } }), staleTime: Infinity })

/** What is wrong with a text, and what is probably not meant. */
export const useCheck = (data: string) =>
  useQuery({
    queryKey: ['policy-check', data],
    queryFn: ({ signal }) => post('/api/v1/policy/check', { body: { data }, signal }),
    enabled: data !== '',
    gcTime: 0,
    placeholderData: keepPreviousData,
  })

/** What a text would have said of past runs. */
export const useTrial = (data: string, enabled: boolean) =>
  useQuery({ queryKey: ['policy-trial', data], queryFn: ({ signal }) => post('/api/v1/policy/trials', { body: { data }, signal }), enabled, staleTime: Infinity, gcTime: 0, retry: false })
