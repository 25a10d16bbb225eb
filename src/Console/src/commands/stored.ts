import { parseTarget, toCommandFields } from '../targets/reference'
import type { CommandRequest } from './useCommand'

const maxHistory = 50

/** One command as it was entered. */
export interface CommandLine {
  id: string
  target: string
  command: string
  rollback: string
  no_rollback: string
  become?: string
}

function parseList(text: string | null): unknown[] {
  try {
    const value: unknown = JSON.parse(text ?? '')
    return Array.isArray(value) ? value : []
  } catch {
    return []
  }
}

const isLine = (item: unknown): item is CommandLine =>
  ['id', 'target', 'command', 'rollback', 'no_rollback'].every((name) => typeof (item as Record<string, unknown> | null)?.[name] === 'string')

export const parseQueue = (text: string | null): CommandLine[] => parseList(text).filter(isLine)

/** The fields of a whole run, which stay with its queue. */
export const runFields = ['reason', 'ticket_id', 'environment', 'order'] as const

export type RunOptions = Partial<Record<(typeof runFields)[number], string>>

export const pickRunOptions = (fields: Record<string, unknown>): RunOptions =>
  Object.fromEntries(runFields.flatMap((name) => (typeof fields[name] === 'string' ? [[name, fields[name]]] : [])))

export function parseRunOptions(text: string | null): RunOptions {
  try {
    return pickRunOptions(JSON.parse(text ?? '') as Record<string, unknown>)
  } catch {
    return {}
  }
}

export const parseHistory = (text: string | null): string[] => parseList(text).filter((item) => typeof item === 'string')

/** Returns the history, newest first. */
export const addToHistory = (history: string[], command: string): string[] => [...new Set([command, ...history])].slice(0, maxHistory)

const omitBlank = (fields: Record<string, string>) => Object.fromEntries(Object.entries(fields).filter(([, text]) => text.trim()))

export function namesHosts(target: string): boolean {
  const { hosts = [] } = toCommandFields(parseTarget(target))
  return hosts.length > 0
}

/** Whether there are several lines, all for the same hosts. */
export function shareHosts([first, ...others]: readonly CommandLine[]): boolean {
  if (!first || others.length === 0) return false
  return namesHosts(first.target) && others.every(({ target }) => target.trim() === first.target.trim())
}

/** Builds the request for one run of all the lines, each on its own target. */
export function toRequest(lines: readonly Omit<CommandLine, 'id'>[], runFields: Record<string, string>): CommandRequest {
  const [first, ...then] = lines.map(({ target, command, rollback, no_rollback, become = '' }) => ({
    ...toCommandFields(parseTarget(target)),
    ...omitBlank({ command, rollback, no_rollback, become }),
  }))
  return { ...first, ...omitBlank(runFields), ...(then.length > 0 && { then }) }
}
