import type { ReactNode } from 'react'
import { listReversibilities, reversibilityLooks } from '../approvals/reversibility'
import { Command } from '../design/Command'
import { Environment, Mark } from '../design/Mark'
import { count } from '../design/text'
import { outlookOf } from '../investigations/outlook'
import { UserText } from '../workspace/UserText'
import { shareHosts } from './stored'
import { useCommand } from './useCommand'
import type { Prompt } from './usePrompt'

/** The commands that have not run yet. They are submitted as one run, with one approval. */
export function CommandQueue({ prompt, investigation }: { prompt: Prompt; investigation: number | undefined }): ReactNode {
  const { queue, isSending } = prompt
  const { plan, isCurrent, problem } = useCommand(prompt.queueRequest, investigation)
  const outlook = plan && isCurrent ? outlookOf(plan) : undefined
  const verdict = outlook?.lacksRollback ? 'A change has no rollback. Edit it to add one.' : outlook?.words
  const canSubmit = outlook?.startable && !isSending && !prompt.isEditing
  const ownSteps = plan?.steps.filter((step) => !step.serves_step) ?? []
  return (
    <div className="command-queue stack tight" role="group" aria-label="Queue">
      <strong role="status">{count(queue.length, 'command')} queued, not run yet</strong>
      <ol>
        {queue.map((line, index) => (
          <li key={line.id}>
            <span className="mono small muted">
              {index + 1}. <UserText>{line.target.trim() || 'worker'}</UserText>
              {line.become && <> as <UserText>{line.become}</UserText></>}
            </span>
            <Command command={line.command} />
            <span className="row">
              <button type="button" className="button small" aria-label={`Edit command ${index + 1}`} disabled={isSending} onClick={() => prompt.editLine(line)}>
                Edit
              </button>
              <button type="button" className="button small" aria-label={`Remove command ${index + 1}`} disabled={isSending} onClick={() => prompt.dequeue([line])}>
                Remove
              </button>
            </span>
          </li>
        ))}
      </ol>
      {shareHosts(queue) && ownSteps.some((step) => (step.hosts?.length ?? 0) > 1) && (
        <label className="row small">
          <input
            type="checkbox"
            checked={prompt.form.order === 'by_host'}
            onChange={(event) => prompt.edit({ order: event.target.checked ? 'by_host' : 'by_line' })}
          />
          Finish on each host before starting on the next
        </label>
      )}
      <div className="row wrap small">
        <button type="button" className="button primary" disabled={!canSubmit} onClick={prompt.submitQueue}>Submit queue</button>
        {!isCurrent && <span className="muted">Checking…</span>}
        {isCurrent && problem && <span className="tone-bad">{problem.words}</span>}
        {plan && outlook && <><Environment name={plan.environment} /><span className={`tone-${outlook.tone}`}>{verdict}</span></>}
        {outlook?.startable && listReversibilities(ownSteps).map((kind) => <Mark key={kind} look={reversibilityLooks[kind]} />)}
      </div>
    </div>
  )
}
