import type { Completions, EditorProblem } from '../editor/CodeEditor'
import { suggest } from '../runbooks/complete'
import type { Schema } from '../runbooks/schema'

/** An open object or array. `key` is the member or index that is being read, or null while an object expects a key. */
interface Level {
  key: string | number | null
  keys: string[]
}

const tokens = /"(?:[^"\\\n]|\\.)*"?|[{}[\],]|[\w.+-]+/g

/** Scans JSON that may be incomplete. Returns the levels that are still open, and the offset of each path such as `[0].when[1].pattern`. */
function scan(text: string): { levels: Level[]; offsets: Map<string, number> } {
  const levels: Level[] = []
  const offsets = new Map<string, number>()
  for (const { 0: token, index } of text.matchAll(tokens)) {
    const level = levels.at(-1)
    if (token === '}' || token === ']') levels.pop()
    else if (token === ',' && level) level.key = typeof level.key === 'number' ? level.key + 1 : null
    else {
      if (level?.key === null && token.startsWith('"')) level.keys.push((level.key = token.slice(1, -1)))
      const path = levels.map(({ key }) => (typeof key === 'number' ? `[${key}]` : `.${key}`)).join('')
      if (!offsets.has(path)) offsets.set(path, index)
      if (token === '{' || token === '[') levels.push({ key: token === '[' ? 0 : null, keys: [] })
    }
  }
  return { levels, offsets }
}

/** Suggests the keys and values of webhook rules. `schema` describes the whole request, which has a `rules` member. */
export function completeRules(schema: Schema | undefined, text: string, caret: number, isExplicit: boolean): Completions | null {
  const last = [...text.slice(0, caret).matchAll(tokens)].at(-1)
  const word = last && last.index + last[0].length === caret && /^"?[\w-]*$/.test(last[0]) ? last[0] : ''
  if (!schema || (word === '' && !isExplicit)) return null
  const from = caret - word.length
  const { levels } = scan(text.slice(0, from))
  const level = levels.at(-1)
  if (!level) return null
  const path = ['rules', ...levels.flatMap(({ key }) => (typeof key === 'string' ? [key] : []))]
  const isKey = level.key === null
  const isClosed = word.startsWith('"') && text[caret] === '"'
  const format = (label: string) => (isClosed ? `"${label}` : isKey ? `"${label}": ` : /^(true|false)$/.test(label) ? label : `"${label}"`)
  const suggestions = suggest(schema, { kind: isKey ? 'key' : 'value', path, typed: word.replace('"', ''), present: level.keys })
  return { from, suggestions: suggestions.map((suggestion) => ({ ...suggestion, text: format(suggestion.label) })) }
}

/** Places the API's field errors, such as `rules[0].ticket`, in the text. An error about a missing member is placed at its parent. */
export function locateErrors(text: string, errors: Record<string, string[]>): EditorProblem[] {
  const { offsets } = scan(text)
  return Object.entries(errors)
    .filter(([field]) => field.startsWith('rules'))
    .map(([field, messages]) => {
      let path = field.slice('rules'.length)
      while (path !== '' && !offsets.has(path)) path = path.slice(0, Math.max(0, path.lastIndexOf('.'), path.lastIndexOf('[')))
      const lines = text.slice(0, offsets.get(path) ?? 0).split('\n')
      return { line: lines.length, column: lines.at(-1)!.length + 1, message: `${field} ${messages.join('; ')}` }
    })
}
