import type { RunbookUse } from '../api/shapes'

/** Uses with a newer version. Storing the runbook's source again takes those that no other runbook stands between. */
export function newerOf(uses: readonly RunbookUse[] = []): { direct: RunbookUse[]; indirect: RunbookUse[] } {
  const newer = uses.filter((u) => u.newest_version !== null && u.newest_version > u.version)
  return { direct: newer.filter((u) => u.through.length === 0), indirect: newer.filter((u) => u.through.length > 0) }
}

/** An input of a used runbook in the normal form: what it is given, or its default. */
interface Argument {
  name: string
  value?: string | string[]
  default?: string | string[]
}

const template = /\{\{inputs\.(\w+)\}\}/g
const onlyTemplate = /^\{\{(inputs\.\w+|steps\.\w+\.\w+)\}\}$/

/** The runbook for people: in place of each argument stands what it is given, or the operator's input that it comes from. */
export function withArguments<T extends { arguments?: unknown }>(runbook: T): T {
  const given = new Map<string, string>()
  const fill = (text: string) => text.replace(template, (whole, name: string) => given.get(name) ?? whole)
  for (const a of (runbook.arguments as Argument[] | undefined) ?? []) given.set(a.name, fill([a.value ?? a.default ?? ''].flat().join(' ')))
  if (given.size === 0) return runbook
  const inCondition = (text: string) =>
    text.replace(/\binputs\.(\w+)/g, (whole, name: string) => {
      const value = given.get(name)
      return value === undefined ? whole : (onlyTemplate.exec(value)?.[1] ?? `'${value}'`)
    })
  const written = (value: unknown, key = ''): unknown => {
    if (typeof value === 'string') return key === 'when' ? inCondition(value) : fill(value)
    if (Array.isArray(value)) return value.map((v) => written(v))
    return value && typeof value === 'object' ? Object.fromEntries(Object.entries(value).map(([k, v]) => [k, written(v, k)])) : value
  }
  return written(runbook) as T
}
