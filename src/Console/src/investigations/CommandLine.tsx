import { useState } from 'react'
import { Problem } from '../api/request'
import { Icon } from '../design/Icon'
import { Wrong } from '../design/Mark'
import { isUnlisted, outlookOf, runLabel } from './outlook'
import { ProposeEntry } from './ProposeEntry'
import { type HandCommand, useActing, useOutlook } from './useInvestigation'

interface Typed {
  command: string
  hosts: string
  rollback: string
}

const nothing: Typed = { command: '', hosts: '', rollback: '' }

/** Where a person gives a command. The line below says what would happen before anything does. */
export function CommandLine({ id }: { id: number }) {
  const [typed, onType] = useState(nothing)
  const { run, say } = useActing(id)
  const [words, setWords] = useState('')
  const body: HandCommand = {
    command: typed.command,
    hosts: typed.hosts.split(/[\s,]+/).filter(Boolean),
    ...(typed.rollback.trim() && { rollback: typed.rollback }),
  }
  const plan = useOutlook(id, body)
  const outlook = plan.data && !plan.error ? outlookOf(plan.data) : undefined
  const isEmpty = typed.command.trim() === ''
  const isReady = !isEmpty && plan.isOf && !!outlook?.startable && !run.isPending
  const problem = plan.error instanceof Problem ? (Object.values(plan.error.errors)[0]?.[0] ?? plan.error.message) : undefined
  const send = () => {
    if (isReady) run.mutate(body, { onSuccess: () => onType({ ...nothing, hosts: typed.hosts }) })
  }
  const field = (name: keyof Typed) => ({ value: typed[name], onChange: (e: { target: { value: string } }) => onType({ ...typed, [name]: e.target.value }) })
  const changes = !isEmpty && !!outlook && !outlook.looks
  return (
    <section className="panel command-line" aria-label="Command">
      <form
        className="inside stack tight"
        onSubmit={(e) => {
          e.preventDefault()
          send()
        }}
      >
        <div className="command-fields">
          <input className="input mono" aria-label="Hosts" placeholder="web-1 or role=web" autoComplete="off" spellCheck={false} {...field('hosts')} />
          <textarea
            className="input mono"
            aria-label="Command"
            placeholder="systemctl status shop"
            rows={Math.min(8, typed.command.split('\n').length)}
            spellCheck={false}
            {...field('command')}
            onKeyDown={(e) => {
              if (e.key !== 'Enter' || e.shiftKey) return
              e.preventDefault()
              send()
            }}
          />
          <button type="submit" className={`button ${changes ? 'danger' : 'primary'}`} disabled={!isReady}>
            {runLabel(isEmpty ? undefined : outlook)}
          </button>
        </div>
        {(changes || typed.rollback) && <input className="input mono" aria-label="Rollback command" placeholder="Rollback command" autoComplete="off" spellCheck={false} {...field('rollback')} />}
        <p className={`small ${isEmpty ? 'faint' : `tone-${problem ? 'bad' : (outlook?.tone ?? 'calm')}`}`} role="status">
          {isEmpty ? 'Each command runs independently. Press Enter to run it, or Shift+Enter for a new line.' : (problem ?? (outlook && plan.isOf ? outlook.words : 'Checking…'))}
        </p>
        <Wrong>{run.error?.message}</Wrong>
        {!isEmpty && plan.isOf && plan.data && isUnlisted(plan.data) && <ProposeEntry id={id} body={body} profile={plan.data.environment_profile} />}
      </form>
      <form
        className="inside row"
        onSubmit={(e) => {
          e.preventDefault()
          if (words.trim()) say.mutate(words.trim(), { onSuccess: () => setWords('') })
        }}
      >
        <Icon name="comment" />
        <input className="input grow" aria-label="Comment" placeholder="Describe what you found" maxLength={4000} value={words} onChange={(e) => setWords(e.target.value)} />
        <button type="submit" className="button" disabled={!words.trim() || say.isPending}>
          Add comment
        </button>
      </form>
    </section>
  )
}
