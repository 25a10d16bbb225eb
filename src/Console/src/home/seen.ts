import { useKept } from '../api/kept'
import type { Failures } from './attention'

/** Failures that a person has seen, and up to which run. The oldest of more than these are forgotten. */
export const mostSeen = 300

type Seen = ReadonlyMap<string, number>
type Group = Pick<Failures<{ session_id: number }>, 'key' | 'newest'>

/** A short name for what failures have in common: their words may be output, which is not for the browser's store. */
function markOf({ key }: Group): string {
  let hash = 0x811c9dc5
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193)
  return (hash >>> 0).toString(36)
}

/** Whatever the browser's store holds, a list comes out. */
export function seenOf(text: string | null): [string, number][] {
  try {
    const stored: unknown = JSON.parse(text ?? '[]')
    const isMark = (one: unknown): one is [string, number] => Array.isArray(one) && typeof one[0] === 'string' && Number.isSafeInteger(one[1])
    return Array.isArray(stored) ? stored.filter(isMark).slice(-mostSeen) : []
  } catch {
    return []
  }
}

/** Seen until it happens again. */
export const isSeen = (seen: Seen, group: Group): boolean => (seen.get(markOf(group)) ?? 0) >= group.newest.session_id

export function withSeen(seen: readonly [string, number][], groups: readonly Group[]): [string, number][] {
  const marks = groups.map((g): [string, number] => [markOf(g), g.newest.session_id])
  return [...seen.filter(([mark]) => !marks.some(([other]) => other === mark)), ...marks].slice(-mostSeen)
}

/** What this person has seen, and how more is added. It is kept in this browser. */
export function useSeen(name: 'seen' | 'resolved' = 'seen'): [(group: Group) => boolean, (groups: readonly Group[]) => void] {
  const [seen, change] = useKept(name, seenOf)
  const known = new Map(seen)
  return [(group) => isSeen(known, group), (groups) => change((old) => withSeen(old, groups))]
}
