import { resolve, type Schema, schemaAt } from './schema'

/** Where the caret stands in a YAML text: in a key or in a value, of what, and what is typed of it already. */
export interface Place {
  kind: 'key' | 'value'
  /** Keys from the document's top; lists do not count. Of a value its own key is the last. */
  path: string[]
  typed: string
  /** Keys of the same object before the caret. */
  present: string[]
}

interface Level {
  indent: number
  key: string
}

interface Frame {
  path: string[]
  isList: boolean
  keys: string[]
  /** The key whose value is being read; null within a key. */
  key: string | null
  from: number
}

const keyLine = /^("?)([\w.-]+)\1:(?=\s|$)/

/** Reads as much YAML as runbooks are written in: block and flow style, lists, texts of several lines. Null within a text or a comment. */
export function placeOf(text: string, caret: number): Place | null {
  const lines = text.slice(0, caret).split('\n')
  const last = lines.pop()!
  const levels: Level[] = []
  let siblings = new Map<number, string[]>()
  let textFrom = -1
  const enter = (line: string) => {
    const dashes = /^(\s*(?:- +)*)/.exec(line)![1]!
    const indent = dashes.length
    while (levels.length > 0 && levels.at(-1)!.indent >= indent) levels.pop()
    siblings = new Map([...siblings].filter(([at]) => at < indent || (at === indent && !dashes.includes('-'))))
    return indent
  }
  for (const line of lines) {
    if (line.trim() === '' || (textFrom >= 0 && indentOf(line) > textFrom)) continue
    textFrom = -1
    if (/^\s*#/.test(line)) continue
    const indent = enter(line)
    const key = keyLine.exec(line.slice(indent))?.[2]
    if (!key) continue
    levels.push({ indent, key })
    siblings.set(indent, [...(siblings.get(indent) ?? []), key])
    if (/[|>][+-]?\d*\s*$/.test(line)) textFrom = indentOf(line)
  }
  if (textFrom >= 0 && (last.trim() === '' || indentOf(last) > textFrom)) return null
  const indent = enter(last)
  return within(last, indent, { path: levels.map((l) => l.key), isList: false, keys: siblings.get(indent) ?? [], key: null, from: indent })
}

const indentOf = (line: string) => /^\s*/.exec(line)![0].length

/** Goes on within the line, through `{a: [b, {c: d}]}`. */
function within(line: string, from: number, top: Frame): Place | null {
  const frames = [top]
  let quote = ''
  for (let n = from; n < line.length; n++) {
    const c = line[n]!
    const frame = frames.at(-1)!
    if (quote) {
      if (c === quote) quote = ''
    } else if ((c === '"' || c === "'") && line.slice(frame.from, n).trim() === '') quote = c
    else if (c === '#' && /\s/.test(line[n - 1] ?? ' ')) return null
    else if (c === ':' && !frame.isList && frame.key === null && /\s|^$/.test(line[n + 1] ?? '')) {
      frame.key = line.slice(frame.from, n).trim().replaceAll('"', '')
      frame.keys = [...frame.keys, frame.key]
      frame.from = n + 1
    } else if ((c === '{' || c === '[') && line.slice(frame.from, n).trim() === '')
      frames.push({ path: frame.key === null ? frame.path : [...frame.path, frame.key], isList: c === '[', keys: [], key: null, from: n + 1 })
    else if ((c === '}' || c === ']') && frames.length > 1) frames.pop()
    else if (c === ',' && frames.length > 1) [frame.key, frame.from] = [null, n + 1]
  }
  const frame = frames.at(-1)!
  const typed = line.slice(frame.from).trimStart()
  if (quote || typed.includes(' ')) return null
  const isValue = frame.isList || frame.key !== null
  return { kind: isValue ? 'value' : 'key', path: frame.key === null ? frame.path : [...frame.path, frame.key], typed, present: frame.keys }
}

export interface Suggestion {
  /** What is put in the place of what was typed. */
  text: string
  label: string
  about: string
}

const mostShown = 50

/**
 * What fits at a place by the schema, where a runbook is used the others by their ids, and behind `with` the inputs of the used one; nothing when it
 * is typed whole already.
 */
export function suggest(
  root: Schema,
  place: Place,
  runbooks: readonly { runbook_id: string; title: string }[] = [],
  inputs: readonly { name: string; description?: string }[] = [],
): Suggestion[] {
  const schema = schemaAt(root, place.path)
  if (!schema) return []
  const begins = ({ label }: Suggestion) => label.startsWith(place.typed) && label !== place.typed
  if (place.kind === 'key' && place.path.at(-1) === 'with')
    return inputs
      .filter((i) => !place.present.includes(i.name))
      .map((i) => ({ text: `${i.name}: `, label: i.name, about: i.description ?? '' }))
      .filter(begins)
      .slice(0, mostShown)
  if (place.kind === 'value' && place.path.at(-1) === 'use')
    return runbooks
      .map((r) => ({ text: r.runbook_id, label: r.runbook_id, about: r.title }))
      .filter((s) => begins(s) || begins({ ...s, label: s.label.slice('rb-'.length) }))
      .slice(0, mostShown)
  if (place.kind === 'value') return valuesOf(schema).map((v) => ({ text: v, label: v, about: '' })).filter(begins).slice(0, mostShown)
  return Object.entries(schema.properties ?? {})
    .filter(([name]) => !place.present.includes(name))
    .map(([name, field]) => ({ text: `${name}: `, label: name, about: field.description ?? resolve(field, root).description ?? '' }))
    .filter(begins)
    .slice(0, mostShown)
}

/** Completes a key or value at the caret. Unless the user asked for suggestions, at least one character must be typed. */
export function completeYaml(
  schema: Schema | undefined,
  text: string,
  caret: number,
  isExplicit: boolean,
  runbooks?: Parameters<typeof suggest>[2],
  inputs?: Parameters<typeof suggest>[3],
): { from: number; suggestions: Suggestion[] } | null {
  const place = placeOf(text, caret)
  return schema && place && (isExplicit || place.typed !== '') ? { from: caret - place.typed.length, suggestions: suggest(schema, place, runbooks, inputs) } : null
}

const valuesOf = (schema: Schema): string[] =>
  schema.enum ? schema.enum.map(String) : [schema.type ?? []].flat().includes('boolean') ? ['true', 'false'] : [...(schema.items ? valuesOf(schema.items) : []), ...(schema.anyOf ?? []).flatMap(valuesOf)]
