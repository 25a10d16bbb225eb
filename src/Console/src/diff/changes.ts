import { readChangeHeading, readFirstHost } from '../api/phraseFallback'

export type LineKind = 'added' | 'removed' | 'context' | 'meta'

export interface DiffLine {
  kind: LineKind
  text: string
}

/** One file, object, service or table in a preview. Text in another format has no action and no name. */
export interface Change {
  action: string
  name: string
  /** The hosts that share this change, as the server lists them. */
  hosts: string
  lines: DiffLine[]
}

export const isDeletion = (action: string): boolean => action === 'delete' || action === 'evict'

/** Splits the output of a preview step into changes. Every line is kept, except file headers that repeat the heading. */
export function parsePreview(output: string, isHost: (name: string) => boolean): Change[] {
  const changes: Change[] = []
  let hosts = ''
  let current: Change | undefined
  let isInHunk = false
  for (const text of output.split('\n')) {
    const firstHost = readFirstHost(text)
    const heading = readChangeHeading(text)
    if (firstHost && isHost(firstHost)) {
      hosts = text.slice(0, -1)
      current = undefined
      isInHunk = false
    } else if (heading) {
      current = { ...heading, hosts, lines: [] }
      changes.push(current)
      isInHunk = false
    } else if (text !== '') {
      if (!current) changes.push((current = { action: '', name: '', hosts, lines: [] }))
      const file = isInHunk ? undefined : /^(?:---|\+\+\+) (.*)/.exec(text)?.[1]
      isInHunk ||= text.startsWith('@@')
      if (current.name && (file === current.name || file === '/dev/null')) continue
      // Tools such as Terraform indent their signs, but in a diff an indented dash is content.
      const signed = current.action || isInHunk ? text : text.trimStart()
      current.lines.push({ kind: file === undefined ? classifyLine(signed) : 'meta', text })
    }
  }
  return changes
}

export function classifyLine(text: string): LineKind {
  if (text.startsWith('@@')) return 'meta'
  if (text.startsWith('+')) return 'added'
  return text.startsWith('-') ? 'removed' : 'context'
}

/** Moves warnings and deletions to the front. The changes to one object keep their order. */
export function sortChanges(changes: readonly Change[]): Change[] {
  const deleted = new Set(changes.filter((change) => isDeletion(change.action)).map((change) => change.name))
  const rank = ({ name }: Change) => (name === '' ? 0 : deleted.has(name) ? 1 : 2)
  return changes.toSorted((a, b) => rank(a) - rank(b))
}

/** Counts the distinct objects of each action, deletions first. */
export function countChanges(changes: readonly Change[]): [action: string, count: number][] {
  const names = new Map<string, Set<string>>()
  for (const { action, name } of changes) if (action) names.set(action, (names.get(action) ?? new Set<string>()).add(name))
  const totals = [...names].map(([action, objects]): [string, number] => [action, objects.size])
  return totals.sort(([a], [b]) => Number(isDeletion(b)) - Number(isDeletion(a)))
}
