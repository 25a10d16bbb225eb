import { useState } from 'react'
import { useCommands } from '../api/commands'
import { isUndone } from '../api/queries'
import { useMe } from '../api/session'
import type { Session, Step } from '../api/shapes'
import { Field } from '../design/Form'
import { Icon } from '../design/Icon'
import { Wrong } from '../design/Mark'
import { Markdown } from '../design/Markdown'
import { toast } from '../shell/toasts'
import { UserText } from './UserText'

/** The step's name follows. */
function formatSubject(step: Step): string {
  if (step.label) return isUndone(step) ? 'A rollback' : 'A step'
  return `${isUndone(step) ? 'The rollback of step' : 'Step'} ${step.step_number}`
}

/**
 * The open question. If it is not the one that the person came for, or it replaced the one on screen, they have to open it first, so that a click
 * meant for one question never answers another.
 */
export function Question({ session, step, linked }: { session: Session; step: Step; linked: number | undefined }) {
  const id = String(session.question_id ?? `${step.step_number} ${isUndone(step)}`)
  const [opened, setOpened] = useState(linked === undefined ? id : String(linked))
  const [answered, setAnswered] = useState<string>()
  if (id !== opened && answered === opened) setOpened(id)
  if (id === opened) return <AnswerForm key={id} session={session} step={step} onAnswered={() => setAnswered(id)} />
  return (
    <section className="question" aria-label="Question">
      <p role="status">
        The previous question is closed. {formatSubject(step)} has a new question:{' '}
        <UserText>{step.name}</UserText>
      </p>
      <div className="row">
        <button type="button" className="button" onClick={() => setOpened(id)}>
          Show the new question
        </button>
      </div>
    </section>
  )
}

/** What a person is to look at, do or decide, with the answers as buttons. */
function AnswerForm({ session, step, onAnswered }: { session: Session; step: Step; onAnswered: () => void }) {
  const ask = step.ask!
  const me = useMe()
  const run = useCommands()
  const [values, setValues] = useState<Record<string, string>>(() => Object.fromEntries(ask.values.map((v) => [v.name, v.default ?? ''])))
  const [notes, setNotes] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<string | null>(null)
  const send = async (answer: { answer: string } | { could_not: string }) => {
    setBusy(true)
    setProblem(null)
    const given = Object.fromEntries(Object.entries(values).filter(([, text]) => text !== ''))
    try {
      const question = { step_number: step.step_number, question_id: session.question_id ?? undefined }
      await run.answer(session.session_id, { ...question, notes: notes.trim() || undefined, ...('answer' in answer ? { values: given } : {}), ...answer })
      onAnswered()
      toast('ok', 'completed', 'Answer submitted.')
    } catch (e) {
      setProblem(e instanceof Error ? e.message : String(e))
    } finally {
      setBusy(false)
    }
  }
  const couldNot = () => (notes.trim() === '' ? setProblem('Add a comment to explain the failure.') : void send({ could_not: notes.trim() }))
  return (
    <section className="question" aria-label="Question">
      <div className="row wrap">
        <Icon name="waiting" size={18} />
        <h2>
          {formatSubject(step)} is waiting for an answer{ask.by && <> from {ask.by}</>}:{' '}
          <UserText>{step.name}</UserText>
        </h2>
      </div>
      <Markdown text={ask.text} />
      {me.can('operator') || me.can('approver') || me.can('admin') ? (
        <div className="stack tight">
          {ask.values.map((v) => (
            <Field
              key={v.name}
              label={v.required ? `${v.name} (required)` : v.name}
              hint={v.description ?? undefined}
              value={values[v.name] ?? ''}
              choices={v.enum.length > 0 ? ['', ...v.enum].map((c) => [c, c] as const) : undefined}
              onChange={(text) => setValues((all) => ({ ...all, [v.name]: text }))}
            />
          ))}
          <Field label="Comment" hint="Saved with your answer. Required if you mark the step as failed." lines value={notes} onChange={setNotes} />
          <Wrong>{problem}</Wrong>
          <div className="row wrap">
            {/* The second click of a double click could land on the next question. */}
            {(ask.answers.length > 0 ? ask.answers : ['done']).map((answer) => (
              <button key={answer} type="button" className="button primary" disabled={busy} onClick={(click) => click.detail < 2 && void send({ answer })}>
                <UserText>{answer}</UserText>
              </button>
            ))}
            <button type="button" className="button" disabled={busy} onClick={couldNot}>
              Mark as failed
            </button>
          </div>
        </div>
      ) : (
        <p className="muted">You need the operator or approver role to answer.</p>
      )}
    </section>
  )
}
