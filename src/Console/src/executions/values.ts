import type { RunbookInput } from '../api/shapes'
import { fileOf } from '../workspace/GivenInputs'

const isNumber = (input: RunbookInput) => input.type === 'integer' || input.type === 'number'

// Keep this pattern in sync with SecretInputDetector.
const secretName = /(password|passwd|passphrase|passcode|secret|token|(^|[_-])(pass|pwd)|(api|access|private|secret|auth|encryption)[_-]?key)$/i

/** What a run shows in place of a secret input. */
const mask = '***'

/** Whether the server seals the input's value. */
export function isSecret(input: RunbookInput): boolean {
  if (input.enum || ['boolean', 'hosts', 'file', 'list'].includes(input.type ?? '')) return false
  return input.secret ?? secretName.test(input.name)
}

export const listPublicNames = (inputs: readonly RunbookInput[]): string[] => inputs.filter((input) => !isSecret(input)).map(({ name }) => name)

/** The inputs as the API wants them: numbers as numbers, lists as lists, what is empty left to its default. */
export function valuesOf(inputs: RunbookInput[], given: Record<string, string>): Record<string, unknown> {
  const values: Record<string, unknown> = {}
  for (const input of inputs) {
    const text = given[input.name]
    if (text === undefined || text === '') continue
    if (isSecret(input)) values[input.name] = text
    else if (isNumber(input)) values[input.name] = Number(text)
    else if (input.type === 'boolean') values[input.name] = text === 'true'
    else if (input.type === 'list') values[input.name] = asList(text) ?? text.split('\n').filter((line) => line.trim() !== '')
    else if (input.type === 'file') values[input.name] = fileOf(parsed(text)) ?? text
    else values[input.name] = text
  }
  return values
}

const asList = (text: string) => {
  const value = parsed(text)
  return Array.isArray(value) ? (value as unknown[]) : undefined
}

export function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** The inputs of a former session as the form has them; `valuesOf` makes the same values of them again. Files and secrets have to be given again. */
export function givenOf(inputs: Record<string, unknown>): Record<string, string> {
  const texts = Object.entries(inputs).map(([name, value]) => [name, fileOf(value) || value === mask ? '' : Array.isArray(value) ? listText(value) : String(value)])
  return Object.fromEntries(texts)
}

/** An item a line where that is clear, else JSON. */
function listText(items: unknown[]): string {
  const text = items.map(String).join('\n')
  const lines = items.length > 0 && items.every((i) => typeof i === 'string' && i.trim() !== '' && !i.includes('\n')) && asList(text) === undefined
  return lines ? text : JSON.stringify(items)
}

/**
 * The hosts that the address names, in the one input that takes hosts, until somebody changes it. With several inputs of hosts nobody knows which is meant.
 * @param former What the form took over from a former run: the address goes before it.
 */
export function withHosts(inputs: RunbookInput[], given: Record<string, string>, hosts: string | undefined, former: Record<string, string> = {}): Record<string, string> {
  const [input, ...others] = inputs.filter((i) => i.type === 'hosts')
  return !hosts || !input || others.length > 0 || (input.name in given && given[input.name] !== former[input.name]) ? given : { ...given, [input.name]: hosts }
}
