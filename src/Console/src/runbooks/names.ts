import type { Suggestion } from './complete'
import { withPrefix } from './page'

/** What is typed of a template's name, such as `steps.fi` behind `{{`; null outside of one. */
export const templateAt = (text: string, caret: number): string | null => /\{\{ ?([\w.]*)$/.exec(text.slice(Math.max(0, caret - 200), caret))?.[1] ?? null

const mostShown = 8

/**
 * The values that a template may name at the caret: inputs, and what the steps before it find.
 * @param outputs By id of a runbook, what it gives back where it is used.
 */
export function suggestNames(text: string, caret: number, outputs: ReadonlyMap<string, readonly string[]>): Suggestion[] {
  const typed = templateAt(text, caret)
  if (typed === null) return []
  const end = /^ ?\}\}/.test(text.slice(caret)) ? '' : '}}'
  return [...inputsOf(text), ...foundBefore(text, caret, outputs)]
    .filter((name) => name.startsWith(typed) && name !== typed)
    .slice(0, mostShown)
    .map((name) => ({ text: name + end, label: name, about: '' }))
}

/** A section of the document: from its key to the next one. */
const section = (text: string, key: string) => new RegExp(`^${key}:(.*(?:\\n(?![\\w"']).*)*)`, 'm').exec(text)?.[1] ?? ''

const names = (text: string) => [...text.matchAll(/[{,\s]name:\s*["']?(\w+)/g)].map((m) => m[1]!)

const inputsOf = (text: string) => names(section(text, 'inputs')).map((name) => `inputs.${name}`)

function foundBefore(text: string, caret: number, outputs: ReadonlyMap<string, readonly string[]>): string[] {
  const lines = text.slice(0, caret).split('\n')
  const begins = lines.flatMap((line, n) => (/^\s*- /.test(line) ? [{ n, indent: line.search(/\S/) }] : []))
  const outermost = Math.min(...begins.map((b) => b.indent))
  const steps = begins.filter((b) => b.indent === outermost).map((b) => b.n)
  // The last one is the step with the caret, which cannot name what it finds itself.
  return steps.slice(0, -1).flatMap((from, at) => {
    const step = lines.slice(from, steps[at + 1]).join('\n')
    const id = /[{,\s]id:\s*["']?(\w+)/.exec(step)?.[1]
    const used = usedIn(step)[0]
    const found = used ? (outputs.get(used) ?? []) : names(step.split(/\boutputs:/)[1] ?? '')
    return id ? found.map((name) => `steps.${id}.${name}`) : []
  })
}

/** The runbooks that a text uses, in its order. */
export const usedIn = (text: string): string[] => [...text.matchAll(/\buse:[ \t]*["']?(\w[\w.-]*)/g)].map((m) => withPrefix(m[1]!))
