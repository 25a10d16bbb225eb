import { useState, type KeyboardEvent, type ReactNode } from 'react'
import { getReversibility, reversibilityLooks } from '../approvals/reversibility'
import { Command } from '../design/Command'
import { defer } from '../design/deferred'
import { Field } from '../design/Form'
import { Environment, Mark, Wrong } from '../design/Mark'
import { isUnlisted, outlookOf, runLabel } from '../investigations/outlook'
import { findKind } from '../targets/kinds'
import { findTarget, parseTarget } from '../targets/reference'
import { namesHosts, type CommandLine } from './stored'
import { TargetPicker } from './TargetPicker'
import { useCommand, type CommandState } from './useCommand'
import { usePrompt, type Form, type Result } from './usePrompt'
import './commands.css'

const BlockOutput = defer(async () => (await import('../investigations/BlockOutput')).BlockOutput)
const CommandQueue = defer(async () => (await import('./CommandQueue')).CommandQueue)
const ProposeEntry = defer(async () => (await import('../investigations/ProposeEntry')).ProposeEntry)

const environmentChoices = ['', 'dev', 'staging', 'prod'].map((name) => [name, name || 'From the target'] as const)

interface CommandBoxProps {
  investigation?: number
  initialTarget?: string
  initialCommand?: string
  initialOptions?: Partial<Form> | undefined
  initialQueue?: CommandLine[] | undefined
  /** The placeholder for the initial target. Default: the example of its kind. */
  example?: string
}

/** Runs a command or query on a target, and first shows whether it needs approval and can be undone. */
export function CommandBox(props: CommandBoxProps): ReactNode {
  const { investigation, initialTarget = '', initialCommand = '', initialOptions, initialQueue, example } = props
  const prompt = usePrompt({ target: initialTarget, command: initialCommand, ...initialOptions }, investigation, initialQueue)
  const { form, edit, request } = prompt
  const state = useCommand(request, investigation)
  const { plan, isCurrent } = state
  const outlook = plan && isCurrent ? outlookOf(plan) : undefined
  const kind = findKind(parseTarget(form.target).kind)
  const targetExample = form.target === initialTarget ? example : undefined
  const hasCommand = form.command.trim() !== ''
  const hasQueue = prompt.queue.length > 0
  const isReady = !!outlook?.startable
  // A change must not overtake those that were entered before it.
  const joinsQueue = prompt.isEditing || (hasQueue && isReady && !outlook.looks)
  const queueLabel = prompt.isEditing ? 'Update queue' : 'Add to queue'
  // The verdict already shows the problem of the command in the box.
  const results = prompt.results.filter((result) => 'run' in result || result.error !== state.problem?.words)
  const submit = (event: { preventDefault: () => void }) => {
    event.preventDefault()
    if (!hasCommand) return
    if (prompt.isEditing) prompt.enqueue()
    else if (!outlook || prompt.isSending) prompt.readOrQueue()
    else if (joinsQueue) prompt.enqueue()
    else if (isReady) prompt.run()
  }
  const handleKey = (event: KeyboardEvent<HTMLTextAreaElement>) => {
    if (event.shiftKey || event.nativeEvent.isComposing) return
    if (event.key === 'Enter') submit(event)
    else prompt.recallOnArrow(event)
  }
  const cancelEditOnEscape = (event: KeyboardEvent) => {
    if (event.key !== 'Escape' || !prompt.isEditing) return
    // Otherwise, the key would also close the dialog around the box.
    event.preventDefault()
    prompt.cancelEdit()
  }
  return (
    <form className="command-box stack tight" onSubmit={submit} onKeyDown={cancelEditOnEscape}>
      <div className="command-fields">
        <TargetPicker value={form.target} onChange={(target) => edit({ target })} />
        <textarea
          className="input mono"
          aria-label="Command or query"
          placeholder={targetExample ?? kind?.exampleCommand ?? 'Command'}
          rows={Math.min(8, form.command.split('\n').length)}
          autoCapitalize="off"
          spellCheck={false}
          value={form.command}
          onChange={(event) => edit({ command: event.target.value })}
          onKeyDown={handleKey}
        />
        <button type="submit" className="button primary" disabled={!isReady}>{joinsQueue ? queueLabel : runLabel(outlook)}</button>
      </div>
      <div className="row wrap small" role="status">
        {prompt.isSending && <span className="muted">Sending…</span>}
        {hasCommand && <Verdict state={state} hasTarget={form.target.trim() !== ''} />}
        {prompt.isEditing && <button type="button" className="button small" onClick={prompt.cancelEdit}>Cancel edit</button>}
        {isReady && !joinsQueue && <button type="button" className="button small" onClick={prompt.enqueue}>Add to queue</button>}
      </div>
      {(hasCommand || hasQueue) && <Options form={form} state={state} isStandalone={investigation === undefined} hasQueue={hasQueue} onChange={edit} />}
      {investigation !== undefined && plan && isCurrent && isUnlisted(plan) && (
        <ProposeEntry id={investigation} body={request} profile={plan.environment_profile} />
      )}
      {hasQueue && <CommandQueue prompt={prompt} investigation={investigation} />}
      {results.map((result) => <CommandResult key={result.id} result={result} showsRun={investigation === undefined} />)}
    </form>
  )
}

function CommandResult({ result, showsRun }: { result: Result; showsRun: boolean }) {
  if ('run' in result) return showsRun && <BlockOutput id={result.run} canCancel showsCommand />
  return (
    <div className="row wrap small">
      <Command command={result.command} inline />
      <Wrong>{result.error}</Wrong>
    </div>
  )
}

function Verdict({ state: { plan, isCurrent, problem }, hasTarget }: { state: CommandState; hasTarget: boolean }) {
  if (isCurrent && problem) return <span className="tone-bad">{problem.words}</span>
  if (!isCurrent || !plan) return <span className="muted">Checking…</span>
  const outlook = outlookOf(plan)
  // Any earlier step is the command's preview.
  const step = plan.steps.at(-1)
  const hosts = step?.hosts ?? []
  const runsInSandbox = !hasTarget && !(step && findTarget(step))
  return (
    <>
      <Environment name={plan.environment} />
      <span className={`tone-${outlook.tone}`}>{outlook.words}</span>
      {step && outlook.startable && !outlook.looks && <Mark look={reversibilityLooks[getReversibility(step)]} />}
      {hosts.length > 1 && <span className="muted">Runs on {hosts.length} hosts.</span>}
      {runsInSandbox && <span className="muted">Runs in a worker’s sandbox.</span>}
      {plan.warnings?.map((warning) => <span key={warning} className="tone-wait">{warning}</span>)}
    </>
  )
}

interface OptionsProps {
  form: Form
  state: CommandState
  isStandalone: boolean
  hasQueue: boolean
  onChange: (fields: Partial<Form>) => void
}

/** The fields that a read does not need. Once shown, they stay until the command is cleared. */
function Options({ form, state: { plan, problem, isCurrent }, isStandalone, hasQueue, onChange }: OptionsProps) {
  const [wasFocused, setFocused] = useState(false)
  const outlook = plan && outlookOf(plan)
  const hasValues = Object.entries(form).some(([name, text]) => name !== 'command' && name !== 'target' && text !== '')
  const isNeeded = outlook ? !outlook.looks || outlook.tone !== 'calm' : isCurrent && !!problem
  if (!isNeeded && !hasQueue && !hasValues && !wasFocused) return null
  const hasHosts = namesHosts(form.target)
  const bind = (name: keyof Form) => ({ value: form[name], onChange: (value: string) => onChange({ [name]: value }) })
  return (
    <div className="command-options" onFocus={() => setFocused(true)}>
      <Field label="Reason" {...bind('reason')} />
      {isStandalone && <Field label="Ticket" {...bind('ticket_id')} />}
      {isStandalone && <Field label="Environment" choices={environmentChoices} {...bind('environment')} />}
      {((form.command && hasHosts) || form.become) && <Field label="Run as, such as root" mono {...bind('become')} />}
      {form.command && (!outlook?.looks || form.rollback) && <Field label="Rollback command, or auto" mono {...bind('rollback')} />}
      {(outlook?.lacksRollback || form.no_rollback) && <Field label="Or why there is no rollback" {...bind('no_rollback')} />}
    </div>
  )
}
