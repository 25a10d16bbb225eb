import { bytes } from '../design/text'

/** What a session was started with, by name; absent for nothing, or more than is kept. */
export const inputsOf = (session: object): Record<string, unknown> =>
  ('inputs' in session && (session.inputs as Record<string, unknown> | null)) || {}

export interface GivenFile {
  name: string
  size?: number
}

/** The value of an input of type `file`. */
export const fileOf = (value: unknown): GivenFile | undefined =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && 'name' in value ? (value as GivenFile) : undefined

export const fileText = (file: GivenFile): string => (file.size === undefined ? file.name : `${file.name} (${bytes(file.size)})`)

export function textOf(value: unknown): string {
  const file = fileOf(value)
  if (file) return fileText(file)
  return Array.isArray(value) ? value.map(String).join(', ') : String(value)
}
