import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { get } from '../api/request'
import { usePause } from '../design/usePause'
import type { TargetSuggestion } from '../targets/kind'

interface HostSuggestions {
  suggestions: TargetSuggestion[]
  /** Whether the search for the typed text has finished without finding a host of that name. */
  isNoHost: boolean
}

/** The hosts and labels to offer in a picker. An inventory can have thousands of hosts, so the server searches them. */
export function useHostSuggestions(typed: string, enabled: boolean): HostSuggestions {
  const isSearchable = /^[\w.-]{0,100}$/.test(typed)
  const text = usePause(isSearchable ? typed : '')
  const { data, isPlaceholderData } = useQuery({
    queryKey: ['hosts', 'suggested', text],
    queryFn: ({ signal }) => get('/api/v1/hosts', { params: { query: { text, limit: 20 } }, signal }),
    placeholderData: keepPreviousData,
    enabled,
  })
  const hosts = data?.items ?? []
  const labels = new Set(hosts.flatMap((host) => Object.entries(host.labels).map((label) => label.join('='))))
  const isCurrent = data !== undefined && text === typed && !isPlaceholderData
  return {
    suggestions: [
      ...hosts.map(({ name, environment }) => ({ value: name, description: `${name} in ${environment}` })),
      ...[...labels].map((label) => ({ value: label, description: `Hosts with ${label}` })),
    ],
    isNoHost: isCurrent && hosts.every(({ name }) => name !== typed),
  }
}
