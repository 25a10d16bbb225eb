import { useState, type KeyboardEvent, type ReactNode } from 'react'
import { summarizeReversibility } from '../approvals/reversibility'
import { defer } from '../design/deferred'
import { Field } from '../design/Form'
import { Environment, Mark, Wrong } from '../design/Mark'
import { isUnlisted, outlookOf, runLabel } from '../investigations/outlook'
import { parseTarget } from './target'
import { TargetPicker } from './TargetPicker'
import { useCommand, type CommandState } from './useCommand'
import './commands.css'

const BlockOutput = defer(async () => (await import('../investigations/BlockOutput')).BlockOutput)
const ProposeEntry = defer(async () => (await import('../investigations/ProposeEntry')).ProposeEntry)

const emptyForm = { command: '', reason: '', ticket_id: '', environment: '', rollback: '', no_rollback: '' }
const environmentChoices = ['', 'dev', 'staging', 'prod'].map((name) => [name, name || 'From the target'] as const)
type Form = typeof emptyForm

interface CommandBoxProps {
  investigation?: number
  initialTarget?: string
  initialCommand?: string
}

/** Runs a command or query on a target, and first shows whether it needs approval and can be undone. */
export function CommandBox({ investigation, initialTarget = '', initialCommand = '' }: CommandBoxProps): ReactNode {
  const [target, setTarget] = useState(initialTarget)
  const [form, setForm] = useState({ ...emptyForm, command: initialCommand })
  const request = { ...parseTarget(target), ...Object.fromEntries(Object.entries(form).filter(([, text]) => text.trim())) }
  const state = useCommand(request, investigation)
  const { plan, isCurrent, start } = state
  const outlook = plan && isCurrent ? outlookOf(plan) : undefined
  const isReady = !!outlook?.startable && !start.isPending
  const submit = (event: { preventDefault: () => void }) => {
    event.preventDefault()
    if (isReady) start.mutate(undefined, { onSuccess: () => setForm({ ...emptyForm, ticket_id: form.ticket_id, environment: form.environment }) })
  }
  const submitOnEnter = (event: KeyboardEvent) => event.key === 'Enter' && !event.shiftKey && !event.nativeEvent.isComposing && submit(event)
  return (
    <form className="command-box stack tight" onSubmit={submit}>
      <div className="command-fields">
        <TargetPicker value={target} onChange={setTarget} />
        <textarea
          className="input mono"
          aria-label="Command or query"
          placeholder={request.database ? 'SELECT count(*) FROM orders' : request.cluster ? 'kubectl get pods' : 'Command or query, such as uptime'}
          rows={Math.min(8, form.command.split('\n').length)}
          autoCapitalize="off"
          spellCheck={false}
          value={form.command}
          onChange={(event) => setForm({ ...form, command: event.target.value })}
          onKeyDown={submitOnEnter}
        />
        <button type="submit" className="button primary" disabled={!isReady}>{runLabel(outlook)}</button>
      </div>
      <div className="row wrap small" role="status">{form.command.trim() && <Verdict state={state} hasTarget={target.trim() !== ''} />}</div>
      {form.command.trim() && <Options form={form} state={state} isStandalone={investigation === undefined} onChange={setForm} />}
      <Wrong>{start.error?.message}</Wrong>
      {investigation !== undefined && plan && isCurrent && isUnlisted(plan) && (
        <ProposeEntry id={investigation} body={request} profile={plan.environment_profile} />
      )}
      {investigation === undefined && start.data && <BlockOutput id={start.data.session_id} canCancel showsCommand />}
    </form>
  )
}

function Verdict({ state: { plan, isCurrent, problem }, hasTarget }: { state: CommandState; hasTarget: boolean }) {
  if (isCurrent && problem) return <span className="tone-bad">{problem.words}</span>
  if (!isCurrent || !plan) return <span className="muted">Checking…</span>
  const outlook = outlookOf(plan)
  // Any earlier step is the command's preview.
  const step = plan.steps.at(-1)
  const hosts = step?.hosts ?? []
  return (
    <>
      <Environment name={plan.environment} />
      <span className={`tone-${outlook.tone}`}>{outlook.words}</span>
      {step && outlook.startable && !outlook.looks && <Mark look={summarizeReversibility([step])} />}
      {hosts.length > 1 && <span className="muted">Runs on {hosts.length} hosts.</span>}
      {!hasTarget && !step?.fields?.some((field) => field.name === 'cluster') && <span className="muted">Runs in a worker’s sandbox.</span>}
    </>
  )
}

interface OptionsProps {
  form: Form
  state: CommandState
  isStandalone: boolean
  onChange: (form: Form) => void
}

/** The fields that a read does not need. Once shown, they stay until the command is cleared. */
function Options({ form, state: { plan, problem, isCurrent }, isStandalone, onChange }: OptionsProps) {
  const [wasFocused, setFocused] = useState(false)
  const outlook = plan && outlookOf(plan)
  const hasValues = Object.entries(form).some(([name, text]) => name !== 'command' && text !== '')
  const isNeeded = outlook ? !outlook.looks || outlook.tone !== 'calm' : isCurrent && !!problem
  if (!isNeeded && !hasValues && !wasFocused) return null
  const bind = (name: keyof Form) => ({ value: form[name], onChange: (value: string) => onChange({ ...form, [name]: value }) })
  return (
    <div className="command-options" onFocus={() => setFocused(true)}>
      <Field label="Reason" {...bind('reason')} />
      {isStandalone && <Field label="Ticket" {...bind('ticket_id')} />}
      {isStandalone && <Field label="Environment" choices={environmentChoices} {...bind('environment')} />}
      {(!outlook?.looks || form.rollback) && <Field label="Rollback command, or auto" mono {...bind('rollback')} />}
      {(outlook?.lacksRollback || form.no_rollback) && <Field label="Or why there is no rollback" {...bind('no_rollback')} />}
    </div>
  )
}
