import { useState } from 'react'
import { Problem } from '../api/request'
import type { CommandBlock, Notebook } from '../api/wire'
import { Command, Visible } from '../design/Command'
import { Field } from '../design/Form'
import { Chip, Note, Wrong } from '../design/Mark'
import { UserText } from '../workspace/UserText'
import { type BlockForm, describeBlockTarget, readCloud, toBlockCommand } from './blockForm'
import { BlockOutput } from './BlockOutput'
import { BlockValues } from './BlockValues'
import { isUnlisted, outlookOf, runLabel } from './outlook'
import { ProposeEntry } from './ProposeEntry'
import { useActing, useInvestigation, useOutlook } from './useInvestigation'
import { useNotebookChange } from './useNotebook'
import { DatabaseChoice } from '../databases/DatabaseChoice'
import { useDatabaseNames } from '../databases/useDatabaseNames'

interface Props {
  id: number
  block: CommandBlock
  /** The block as the document shows it, including prompts and sample output. */
  source: string
  notebook: Notebook
  canRun: boolean
  /** Only the active block is checked against policy in advance, because a document can have hundreds of blocks. */
  isActive: boolean
  onFocus: () => void
  /** Undefined once the user has chosen the worker's sandbox for the blocks without a target. */
  onChooseSandbox: (() => void) | undefined
}

type Edits = Partial<BlockForm>

const describeError = (error: Error | null): string | undefined => (error instanceof Problem ? (Object.values(error.errors)[0]?.[0] ?? error.message) : error?.message)

/** One command block of a notebook, with its values, its buttons and the output of its latest run. */
export function Block({ id, block, source, notebook, canRun, isActive, onFocus, onChooseSandbox }: Props) {
  const [edits, setEdits] = useState<Edits>({})
  const [isEditing, setEditing] = useState(false)
  const [hasUnsavedValues, setUnsavedValues] = useState(false)
  const { run } = useActing(id)
  const skip = useNotebookChange(id)
  const isSql = block.shell === 'sql'
  const environment = useInvestigation(id).data?.environment_profile.split('-')[0]
  const databases = useDatabaseNames(environment, isSql && canRun)
  const hasOtherTarget = isSql || !!(edits.cloud ?? readCloud(block.target)).trim()
  const form: BlockForm = {
    command: block.command,
    database: isSql ? (block.database ?? (databases.length === 1 ? databases[0]! : '')) : '',
    hosts: hasOtherTarget ? '' : (block.hosts.length > 0 || block.cluster ? block.hosts : notebook.hosts).join(' '),
    cluster: hasOtherTarget ? '' : (block.cluster ?? ''),
    cloud: readCloud(block.target),
    namespace: block.namespace ?? '',
    become: block.become ?? '',
    timeout: block.timeout ?? '',
    rollback: block.rollback ?? '',
    no_rollback: '',
    ...edits,
  }
  const body = toBlockCommand(block.id, form)
  const needsDatabase = isSql && !form.database
  const needsTarget = !!onChooseSandbox && !hasOtherTarget && !form.hosts.trim() && !form.cluster.trim() && !notebook.cluster
  const isRunning = block.state === 'running'
  const needsValues = hasUnsavedValues || block.placeholders.some((p) => !p.is_answered && (edits.command === undefined || form.command.includes(p.text)))
  const isChecked = canRun && isActive && !needsValues && !needsDatabase && !isRunning
  const plan = useOutlook(id, isChecked ? body : {}, notebook.shell_state)
  const outlook = isChecked && plan.isOf && plan.data && !plan.error ? outlookOf(plan.data) : undefined
  const target = isSql ? `database ${form.database}` : describeBlockTarget(form, notebook.cluster)
  const problem = describeError(run.error) ?? describeError(skip.error) ?? (isChecked && plan.isOf ? describeError(plan.error) : undefined)
  const showsRollback = isEditing || !!outlook?.lacksRollback || edits.rollback !== undefined || edits.no_rollback !== undefined
  const field = (name: keyof Edits) => ({
    value: form[name],
    onChange: (value: string) => {
      setEdits({ ...edits, [name]: value })
      run.reset()
    },
  })
  return (
    <section className={`block ${block.state}`} aria-label={`Block ${block.number}`} onFocus={onFocus}>
      <div className="row wrap small muted">
        <span className="grow">
          Block {block.number} · {block.shell} · <UserText>{[target, form.become && `as ${form.become}`].filter(Boolean).join(' ')}</UserText>
        </span>
        {form.command !== block.command && <Chip tone="wait">edited</Chip>}
        {block.state === 'skipped' && <Chip>skipped</Chip>}
      </div>
      {isEditing ? <Field label="Command" lines={Math.min(16, form.command.split('\n').length + 1)} {...field('command')} /> : <Command command={form.command} />}
      {source.trim() !== block.template.trim() && (
        <details className="small">
          <summary>Show the block as written in the document</summary>
          <pre className="done-output">
            <Visible>{source}</Visible>
          </pre>
        </details>
      )}
      {block.notes.map((note) => (
        <Note key={note} tone="wait">
          {note}
        </Note>
      ))}
      {canRun && block.placeholders.length > 0 && <BlockValues id={id} placeholders={block.placeholders} onDirty={setUnsavedValues} />}
      {isSql && canRun && (isEditing || !block.database) && <DatabaseChoice names={databases} environment={environment} {...field('database')} />}
      {isEditing && !isSql && (
        <div className="notebook-form">
          <Field label="Hosts for this block" mono {...field('hosts')} />
          <Field label="Cluster for this block" mono {...field('cluster')} />
          <Field label="Cloud for this block" mono {...field('cloud')} />
          <Field label="Run as user" mono {...field('become')} />
          <Field label="Timeout" mono hint="The default is 5m, or 1h for a change." {...field('timeout')} />
        </div>
      )}
      {canRun && showsRollback ? (
        <div className="notebook-form">
          <Field label="Rollback command" lines={Math.min(8, form.rollback.split('\n').length)} {...field('rollback')} />
          <Field label="Reason (if there is no rollback)" {...field('no_rollback')} />
        </div>
      ) : (
        form.rollback && (
          <div className="stack tight">
            <span className="small muted">Rollback</span>
            <Command command={form.rollback} />
          </div>
        )
      )}
      {canRun && needsTarget && (
        <div className="row wrap small">
          <span className="muted">Set a target above. A sandbox sees no host’s files or services.</span>
          <button type="button" className="button small" onClick={onChooseSandbox}>
            Use the worker’s sandbox
          </button>
        </div>
      )}
      {canRun && (
        <div className="row wrap">
          <button
            type="button"
            className={`button small ${isActive ? 'primary' : ''}`}
            disabled={needsTarget || needsDatabase || needsValues || isRunning || run.isPending || !form.command.trim()}
            onClick={() => run.mutate(isSql ? { ...body, diff: true } : body, { onSuccess: () => setEditing(false) })}
          >
            {runLabel(outlook)}
          </button>
          <button type="button" className="button small" aria-expanded={isEditing} disabled={isRunning} onClick={() => setEditing(!isEditing)}>
            {isEditing ? 'Close editor' : 'Edit'}
          </button>
          {Object.keys(edits).length > 0 && (
            <button type="button" className="button small" onClick={() => setEdits({})}>
              Discard edits
            </button>
          )}
          {(block.state === 'pending' || block.state === 'failed') && (
            <button type="button" className="button small" disabled={skip.isPending} onClick={() => skip.mutate({ skip: block.id })}>
              Skip
            </button>
          )}
          <span className={`small ${outlook ? `tone-${outlook.tone}` : 'muted'}`} role="status">
            {needsValues ? 'Save the values to run this block.' : !problem && outlook?.words}
          </span>
        </div>
      )}
      <Wrong>{problem}</Wrong>
      {outlook && plan.data && isUnlisted(plan.data) && <ProposeEntry id={id} body={body} profile={plan.data.environment_profile} />}
      {typeof block.session_id === 'number' && <BlockOutput id={block.session_id} canCancel={canRun} />}
    </section>
  )
}
