import { useEffect, useState, type Dispatch, type SetStateAction } from 'react'
import { useMe } from '../api/session'

/** What was typed into a form that is neither saved nor cancelled. */
export interface Draft<T = unknown> {
  /** The edited item as it was when the form was opened. Saving its version detects another user's change. */
  readonly opened: T
  readonly values: Map<string, unknown>
  key: string
}

// Drafts stay in memory, because the server has not masked their secrets yet.
const drafts = new Map<string, Draft>()

/** Returns the form's earlier draft, or starts one. The name must identify the form and the edited item. */
export function useDraft<T = undefined>(name: string, current?: T): Draft<T> {
  const { tenant, subject } = useMe()
  const key = `${tenant}/${subject}/${name}`
  const [draft] = useState(() => (drafts.get(key) as Draft<T> | undefined) ?? { opened: current as T, values: new Map<string, unknown>(), key })
  useEffect(() => {
    if (draft.key === key) return
    if (drafts.delete(draft.key)) drafts.set(key, draft)
    draft.key = key
  }, [draft, key])
  return draft
}

export function keepInDraft(draft: Draft, name: string, value: unknown): void {
  draft.values.set(name, value)
  drafts.set(draft.key, draft)
}

export function discardDraft(draft: Draft): void {
  draft.values.clear()
  drafts.delete(draft.key)
}

/** Like `useState`, but the value is still there after the user leaves the page and returns. Never use it for a secret. */
export function useDraftState<T>(draft: Draft, name: string, initial: T | (() => T)): [T, Dispatch<SetStateAction<T>>] {
  const [untouched] = useState(initial)
  const [value, setValue] = useState(() => (draft.values.has(name) ? (draft.values.get(name) as T) : untouched))
  useEffect(() => {
    if (value === untouched) draft.values.delete(name)
    else keepInDraft(draft, name, value)
  }, [draft, name, value, untouched])
  return [value, setValue]
}

type Texts = Record<string, string>

/** The same for named texts of which some are secret. Only the public ones are kept. */
export function useDraftTexts(draft: Draft, name: string, initial: Texts, publicNames: readonly string[]): [Texts, Dispatch<SetStateAction<Texts>>] {
  const [first] = useState(() => ({ ...initial, ...(draft.values.get(name) as Texts | undefined) }))
  const [texts, setTexts] = useState(first)
  const kept = JSON.stringify(Object.fromEntries(Object.entries(texts).filter(([field]) => publicNames.includes(field))))
  useEffect(() => {
    if (texts !== first) keepInDraft(draft, name, JSON.parse(kept))
  }, [draft, name, texts, first, kept])
  return [texts, setTexts]
}

/** A form that is a single text, such as a comment. */
export const useDraftText = (name: string): [string, (text: string) => void] => useDraftState(useDraft(name), 'text', '')
