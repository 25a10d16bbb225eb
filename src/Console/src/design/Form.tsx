import { useEffect, useId, useRef, useState } from 'react'
import { completeProblem } from '../api/phraseFallback'
import { Problem } from '../api/request'
import { Dialog } from './Dialog'
import { discardDraft, type Draft } from './drafts'
import { Note } from './Mark'

interface FieldProps {
  label: string
  value: string
  onChange: (value: string) => void
  hint?: string | undefined
  /** What is wrong with it; stands in the hint's place. */
  problem?: string | undefined
  /** Makes it a list to choose from: values with their words. */
  choices?: readonly (readonly [value: string, text: string])[] | undefined
  /** Makes it several lines; as many are in sight. */
  lines?: boolean | number | undefined
  /** For names, addresses and expressions: every character counts. */
  mono?: boolean | undefined
  type?: 'text' | 'date' | 'datetime-local' | 'password'
  /** Whether the dialog begins here. */
  first?: boolean
  isRequired?: boolean
}

/** A labelled field with what is to be said about it. */
export function Field({ label, value, onChange, hint, problem, choices, lines, mono, type = 'text', first, isRequired }: FieldProps) {
  const id = useId()
  const shared = {
    id,
    value,
    'aria-invalid': problem !== undefined,
    'aria-describedby': `${id}-hint`,
    'aria-required': isRequired,
    'data-first': first || undefined,
    onChange: (e: React.ChangeEvent<HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement>) => onChange(e.target.value),
  }
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {choices ? (
        <select className="input" {...shared}>
          {choices.map(([choice, text]) => (
            <option key={choice} value={choice}>
              {text}
            </option>
          ))}
        </select>
      ) : lines ? (
        <textarea className="input mono" rows={lines === true ? 2 : lines} spellCheck={false} {...shared} />
      ) : (
        <input className={mono ? 'input mono' : 'input'} autoComplete="off" spellCheck={!mono} type={type} {...shared} />
      )}
      <span id={`${id}-hint`} className={problem ? 'wrong' : 'hint'}>
        {problem === undefined ? hint : completeProblem(problem)}
      </span>
    </div>
  )
}

interface FormSectionProps {
  title: string
  /** Collapses the section until the user opens it. Pass false as soon as one of its fields has a value or an error. */
  collapsed?: boolean
  children: React.ReactNode
}

/** A group of related fields in a long form. */
export function FormSection({ title, collapsed, children }: FormSectionProps) {
  const [wasOpened, setOpened] = useState(false)
  if (collapsed === undefined)
    return (
      <fieldset className="form-section">
        <legend>{title}</legend>
        <div className="form-grid">{children}</div>
      </fieldset>
    )
  return (
    <details className="form-section" open={!collapsed || wasOpened} onToggle={(e) => setOpened(e.currentTarget.open)}>
      <summary>{title}</summary>
      <div className="form-grid">{children}</div>
    </details>
  )
}

interface FormDialogProps {
  title: string
  /** The button's word. */
  verb: string
  /** From `useDraft`. Keep the form's values in it with `useDraftState`. */
  draft: Draft
  /** Whether enough is filled in to try. */
  isReady: boolean
  /** What is wrong and about no single field. */
  problem: string | null
  /** Sends the form; what it throws is a refusal. */
  save: () => Promise<void>
  onRefused: (problem: Problem) => void
  onClose: () => void
  /** Makes room for two columns of fields, grouped with `FormSection`. */
  wide?: boolean
  children: React.ReactNode
}

const editConflict = 'Someone else changed this after you opened the form, so nothing was saved. To see their version, select Cancel and open the form again.'

/** A form in a dialog. It is sent once at a time, shows a refusal where the user can see it, and keeps its draft until it is saved or cancelled. */
export function FormDialog({ title, verb, draft, isReady, problem, save, onRefused, onClose, wide, children }: FormDialogProps) {
  const id = useId()
  const form = useRef<HTMLFormElement>(null)
  const [busy, setBusy] = useState(false)
  const [refusal, setRefusal] = useState<Problem>()
  const [hasNoField, setHasNoField] = useState(false)
  const [isRestored] = useState(draft.values.size > 0)
  useEffect(() => {
    if (!refusal) return
    const field = form.current?.querySelector<HTMLElement>('[aria-invalid=true]')
    const marked = field ?? form.current?.querySelector('.wrong')
    field?.focus()
    marked?.scrollIntoView({ block: 'center' })
    setHasNoField(!marked)
  }, [refusal])
  const submit = async () => {
    if (busy || !isReady) return
    setBusy(true)
    setHasNoField(false)
    try {
      await save()
      discardDraft(draft)
    } catch (e) {
      let refused = e instanceof Problem ? e : new Problem(0, { detail: String(e) })
      if (refused.code === 'version_conflict' && draft.opened !== undefined) refused = new Problem(refused.status, { detail: editConflict })
      onRefused(refused)
      setRefusal(refused)
    } finally {
      setBusy(false)
    }
  }
  const cancel = () => {
    discardDraft(draft)
    onClose()
  }
  return (
    <Dialog
      title={title}
      wide={wide}
      onClose={cancel}
      onLeave={onClose}
      problem={problem ?? (hasNoField ? refusal?.words : undefined)}
      footer={
        <>
          <button type="button" className="button" onClick={cancel}>
            Cancel
          </button>
          <button type="submit" form={id} className="button primary" disabled={busy || !isReady}>
            {busy ? 'Saving…' : verb}
          </button>
        </>
      }
    >
      <form
        id={id}
        ref={form}
        className="stack"
        noValidate
        onSubmit={(e) => {
          e.preventDefault()
          // Do not submit the form that this dialog was opened from.
          e.stopPropagation()
          void submit()
        }}
      >
        {isRestored && <Note>This is what you typed earlier. To discard it, select Cancel.</Note>}
        {children}
      </form>
    </Dialog>
  )
}
