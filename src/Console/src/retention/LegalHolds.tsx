import { useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { usePages } from '../api/pages'
import { get, post, Problem, remove } from '../api/request'
import { useMe } from '../api/session'
import type { RetentionHold } from '../api/wire'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'
import { Wrong } from '../design/Mark'
import { Panel } from '../design/Panel'
import { problemsOf } from '../design/problems'
import { Ago } from '../design/Time'
import { PersonName } from '../people/names'
import { confirm } from '../shell/confirm'
import { Add, More } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'

export function LegalHolds() {
  const isAdmin = useMe().can('admin')
  const queries = useQueryClient()
  const holds = usePages(['retention', 'holds'], (cursor, signal) => get('/api/v1/retention/holds', { params: { query: { limit: 50, cursor } }, signal }))
  const confirmRelease = ({ kind, subject }: RetentionHold) =>
    confirm({
      title: `Release the legal hold on ${kind} ${subject}?`,
      effect: 'The next cleanup will remove any data whose retention period has ended.',
      verb: 'Release',
      danger: true,
      needsReason: false,
      run: async () => {
        await remove('/api/v1/retention/holds/{id}', { params: { path: { id: `${kind}:${subject}` } } })
        await queries.invalidateQueries({ queryKey: ['retention'] })
      },
    })
  return (
    <>
      <Panel title="Legal holds" tools={isAdmin && <Add text="Place hold" form={(close) => <HoldForm onClose={close} />} />}>
        <Wrong className="inside">{holds.error?.message}</Wrong>
        {holds.data?.length === 0 && <p className="inside muted">No legal holds. A legal hold prevents run data from being removed when its retention period ends. You can place a hold on one run or on all runs for a ticket.</p>}
        <ul className="item-list">
          {holds.data?.map((hold) => (
            <li key={`${hold.kind}:${hold.subject}`} data-hold={hold.subject}>
              <div className="item-text">
                {hold.kind === 'run' ? (
                  <Link to="/executions/$id" params={{ id: hold.subject }}>Run {hold.subject}</Link>
                ) : (
                  <Link to="/tickets" search={{ id: hold.subject }}>Ticket <UserText>{hold.subject}</UserText></Link>
                )}
                <div><UserText>{hold.reason}</UserText></div>
                <div className="small faint">
                  Placed <Ago at={hold.held_at} /> by <PersonName subject={hold.held_by} />
                </div>
              </div>
              {isAdmin && (
                <button type="button" className="button small" onClick={() => confirmRelease(hold)}>
                  Release
                </button>
              )}
            </li>
          ))}
        </ul>
      </Panel>
      <More of={holds} />
    </>
  )
}

function HoldForm({ onClose }: { onClose: () => void }) {
  const queries = useQueryClient()
  const draft = useDraft('legal-hold')
  const [fields, setFields] = useDraftState(draft, 'fields', { kind: 'ticket', subject: '', reason: '' })
  const [refused, setRefused] = useState<Problem>()
  const wrong = problemsOf(refused, fields, { ofName: (name) => (name === 'reason' ? name : 'subject') })
  const subject = fields.subject.trim()
  const save = async () => {
    if (fields.kind === 'run' && !/^\d+$/.test(subject)) throw new Problem(400, { errors: { run: ['must be a run number, such as 42'] } })
    await post('/api/v1/retention/holds', { body: { reason: fields.reason.trim(), ...(fields.kind === 'run' ? { run: Number(subject) } : { ticket: subject }) } })
    await queries.invalidateQueries({ queryKey: ['retention'] })
    onClose()
  }
  const bind = (name: keyof typeof fields) => ({ value: fields[name], problem: wrong.at[name], onChange: (value: string) => setFields((current) => ({ ...current, [name]: value })) })
  return (
    <FormDialog draft={draft} title="Place a legal hold" verb="Place hold" isReady={subject !== '' && fields.reason.trim() !== ''} problem={wrong.other} save={save} onRefused={setRefused} onClose={onClose}>
      <Field label="Applies to" choices={[['ticket', 'All runs for a ticket, including future runs'], ['run', 'One run']]} {...bind('kind')} />
      <Field label={fields.kind === 'run' ? 'Run number' : 'Ticket'} mono first {...bind('subject')} />
      <Field label="Reason" hint="Recorded in the audit log with your name" {...bind('reason')} />
    </FormDialog>
  )
}
