import { useEffect, useId, useRef, useState } from 'react'
import { Icon } from './Icon'
import { WrongNote } from './Mark'

interface DialogProps {
  title: string
  onClose: () => void
  /** Handles a click outside the dialog, which is often an accident. Default: `onClose`. */
  onLeave?: () => void
  children: React.ReactNode
  footer?: React.ReactNode
  /** A refusal. It appears with the footer's buttons, which are visible however long the dialog is. */
  problem?: string | null | undefined
  wide?: boolean | undefined
}

/** The browser's own modal dialog: it keeps the focus inside, closes on Escape and hides the rest from screen readers. */
export function Dialog({ title, onClose, onLeave = onClose, children, footer, problem, wide }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const id = useId()
  useEffect(() => {
    const opened = dialog.current
    const before = document.activeElement
    opened?.showModal()
    // React's autoFocus comes before the dialog is open, and the browser's own choice is the button that closes it.
    opened?.querySelector<HTMLElement>('[data-first]')?.focus()
    return () => {
      opened?.close()
      if (before instanceof HTMLElement) before.focus()
    }
  }, [])
  return (
    <dialog
      ref={dialog}
      aria-labelledby={id}
      className={wide ? 'wide-dialog' : undefined}
      onCancel={(e) => {
        // React also passes on this event from a nested dialog and from a cancelled file chooser.
        if (e.target !== dialog.current) return
        e.preventDefault()
        onClose()
      }}
      onMouseDown={(e) => e.target === dialog.current && onLeave()}
    >
      <div className="inside">
        <div className="row">
          <h2 id={id} className="grow">
            {title}
          </h2>
          <button type="button" className="button quiet small" onClick={onClose} aria-label="Close">
            <Icon name="close" />
          </button>
        </div>
        {children}
      </div>
      {footer && (
        <footer>
          {problem && <div className="dialog-problem" tabIndex={0}><WrongNote>{problem}</WrongNote></div>}
          {footer}
        </footer>
      )}
    </dialog>
  )
}

/** One of several decisions that a dialog offers. */
export interface Choice {
  value: string
  /** The button's word when it is chosen. */
  verb: string
  /** What follows from it. */
  effect: React.ReactNode
}

export interface Confirmation {
  title: string
  /** What will happen, in one or two sentences. */
  effect: React.ReactNode
  /** The button's word: what is done, never "OK". */
  verb: string
  danger?: boolean
  /** Whether the API takes a reason; without one the dialog has no field that would be thrown away. */
  needsReason?: boolean
  /** Decisions to choose from; the first one is chosen at the start. */
  choices?: readonly Choice[]
  run: (reason: string, choice: string) => Promise<unknown>
}

/** Asks before something is done: says the effect, takes the reason that the audit log will show, and stays open with the API's answer when it is refused. */
export function ConfirmDialog({ ask, onClose }: { ask: Confirmation; onClose: () => void }) {
  const [reason, setReason] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<string>()
  const id = useId()
  const [choice, setChoice] = useState(ask.choices?.[0])
  const missing = ask.needsReason !== false && reason.trim() === ''
  const run = async () => {
    if (missing || busy) return
    setBusy(true)
    setProblem(undefined)
    try {
      await ask.run(reason.trim(), choice?.value ?? '')
      onClose()
    } catch (e) {
      setProblem(e instanceof Error ? e.message : String(e))
      setBusy(false)
    }
  }
  return (
    <Dialog
      title={ask.title}
      onClose={onClose}
      problem={problem}
      footer={
        <>
          <button type="button" className="button" onClick={onClose}>
            {ask.verb.startsWith('Cancel') ? 'Go back' : 'Cancel'}
          </button>
          <button type="button" data-first={(ask.needsReason === false && !ask.danger) || undefined} className={`button ${ask.danger ? 'danger' : 'primary'}`} disabled={missing || busy} onClick={() => void run()}>
            {busy ? 'Working…' : (choice?.verb ?? ask.verb)}
          </button>
        </>
      }
    >
      <div className="muted">{ask.effect}</div>
      {ask.choices && (
        <div className="field">
          <label htmlFor={`${id}-choice`}>Decision</label>
          <select
            id={`${id}-choice`}
            className="input"
            value={choice?.value}
            onChange={(e) => setChoice(ask.choices?.find((c) => c.value === e.target.value))}
          >
            {ask.choices.map((c) => (
              <option key={c.value} value={c.value}>
                {c.verb}
              </option>
            ))}
          </select>
          <span className="hint" aria-live="polite">
            {choice?.effect}
          </span>
        </div>
      )}
      {ask.needsReason !== false && (
        <div className="field">
          <label htmlFor={id}>Reason</label>
          <textarea id={id} className="input" data-first maxLength={2000} value={reason} onChange={(e) => setReason(e.target.value)} onKeyDown={(e) => e.key === 'Enter' && (e.ctrlKey || e.metaKey) && void run()} />
          <span className="hint">Recorded in the audit log with your name. Press Ctrl+Enter to confirm.</span>
        </div>
      )}
    </Dialog>
  )
}
