import { useEffect, useRef } from 'react'

/** Whether the person is typing, so that letters are text. */
const typing = (target: EventTarget | null) =>
  target instanceof HTMLElement && (target.isContentEditable || target.matches('input:not([type=checkbox]):not([type=range]), textarea, select'))

type Keys = Record<string, () => void>

// Of all that is shown: the page's own keys come after the shell's and win. One listener, so that "g a" never also means "a".
const shown: { current: Keys }[] = []
let first = ''
let timer: ReturnType<typeof setTimeout> | undefined

function press(e: KeyboardEvent) {
  if (e.defaultPrevented || e.ctrlKey || e.metaKey || e.altKey || typing(e.composedPath()[0] ?? null) || document.querySelector('dialog[open]')) return
  const find = (name: string) => shown.findLast((keys) => keys.current[name])?.current[name]
  const run = (first && find(`${first} ${e.key}`)) || find(e.key)
  first = !run && shown.some((keys) => Object.keys(keys.current).some((k) => k.startsWith(`${e.key} `))) ? e.key : ''
  clearTimeout(timer)
  timer = setTimeout(() => (first = ''), 1200)
  if (!run) return
  e.preventDefault()
  run()
}

/**
 * Listens for keys while the component is shown: `'k'`, `'?'`, or two in a row as `'g s'`. Nothing fires while someone types, in a dialog, or with Ctrl, Alt or Meta held, which
 * belong to the browser and to screen readers.
 */
export function useKeys(keys: Keys): void {
  const latest = useRef(keys)
  latest.current = keys
  useEffect(() => {
    if (shown.length === 0) document.addEventListener('keydown', press)
    shown.push(latest)
    return () => {
      shown.splice(shown.indexOf(latest), 1)
      if (shown.length === 0) document.removeEventListener('keydown', press)
    }
  }, [])
}

/** Moves the focus among the rows of the page's list (`j`, `k`). */
export function moveRow(by: 1 | -1): void {
  const rows = [...document.querySelectorAll<HTMLElement>('[data-row]')]
  const at = rows.findIndex((row) => row === document.activeElement || row.contains(document.activeElement))
  const next = at < 0 ? rows[0] : rows[Math.min(rows.length - 1, Math.max(0, at + by))]
  next?.focus()
  next?.scrollIntoView({ block: 'nearest' })
}

export const focusSearch = (): void => document.querySelector<HTMLElement>('[data-search]')?.focus()
