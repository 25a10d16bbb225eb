import type { CommandText } from '../api/shapes'
import { classifyLine, type Change } from './changes'

const editPattern = /^(#!cavra (?:edit|revert) (?:unit )?(.+)\n# version: (\w+)\n(?:# .*\n)*)(@@[^]*)$/

/** Splits an editor's command into its header and its patch, which is then shown like any other change. */
export function splitEdit(command: CommandText): { header: string; change: Omit<Change, 'hosts'> } | undefined {
  const [, header, name = '', version, patch = ''] = (typeof command === 'string' && editPattern.exec(command)) || []
  if (!header) return undefined
  const lines = patch.replace(/\n$/, '').split('\n').map((text) => ({ kind: classifyLine(text), text }))
  return { header, change: { action: version === 'new' ? 'create' : 'update', name, lines } }
}
