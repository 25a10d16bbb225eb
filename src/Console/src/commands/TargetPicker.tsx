import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useEffect, useId, useState, type ReactNode } from 'react'
import { get } from '../api/request'
import { usePause } from '../design/usePause'
import { useDatabases } from '../databases/useDatabases'

/** A text field that suggests targets from the inventory once it has had the focus. */
export function TargetPicker({ value, onChange }: { value: string; onChange: (value: string) => void }): ReactNode {
  const listId = useId()
  const [enabled, setEnabled] = useState(false)
  const [hasLeft, setLeft] = useState(false)
  const text = usePause(/^[\w.-]{0,100}$/.test(value) ? value : '')
  const hostQuery = useQuery({
    queryKey: ['hosts', 'suggested', text],
    queryFn: ({ signal }) => get('/api/v1/hosts', { params: { query: { text, limit: 20 } }, signal }),
    placeholderData: keepPreviousData,
    enabled,
  })
  const hosts = hostQuery.data?.items
  const clusters = useQuery({
    queryKey: ['kube-clusters', 'suggested'],
    queryFn: ({ signal }) => get('/api/v1/kube-clusters', { params: { query: { limit: 100 } }, signal }),
    enabled,
  }).data?.items
  const databases = useDatabases(enabled)
  // A bare name gets its prefix when the user moves on, if it can mean only one database or cluster.
  const isNoHost = hasLeft && text === value && !hostQuery.isPlaceholderData && hosts?.every(({ name }) => name !== value)
  const kinds = Object.entries({ database: databases, cluster: clusters }).filter(([, items]) => items?.some(({ name }) => name === value))
  const completed = isNoHost && kinds.length === 1 ? `${kinds[0]![0]}:${value}` : undefined
  useEffect(() => {
    if (completed) onChange(completed)
  }, [completed, onChange])
  const enter = () => {
    setEnabled(true)
    setLeft(false)
  }
  const labels = new Set(hosts?.flatMap((host) => Object.entries(host.labels).map((label) => label.join('='))))
  return (
    <>
      <input
        className="input mono"
        aria-label="Target"
        placeholder="Host, cluster or database"
        list={listId}
        autoComplete="off"
        autoCapitalize="off"
        spellCheck={false}
        data-first
        value={value}
        onFocus={enter}
        onBlur={() => setLeft(true)}
        onChange={(event) => onChange(event.target.value)}
      />
      <datalist id={listId}>
        {databases.map(({ name, environment }) => <option key={name} value={`database:${name}`}>{`${name} in ${environment}`}</option>)}
        {clusters?.map(({ name, environment }) => <option key={name} value={`cluster:${name}`}>{`${name} in ${environment}`}</option>)}
        {hosts?.map(({ name, environment }) => <option key={name} value={name}>{`${name} in ${environment}`}</option>)}
        {[...labels].map((label) => <option key={label} value={label}>{`Hosts with ${label}`}</option>)}
      </datalist>
    </>
  )
}
