import type { ApprovalItem, Session } from '../api/shapes'
import { formatRunName, formatRunTitle, isGeneratedTicket } from '../executions/profiles'

/** What is worth an interruption. */
export interface News {
  tag: string
  run: number
  title: string
  body: string
}

const words: Record<string, string> = {
  waiting_for_approval: 'is waiting for approval',
  paused: 'is paused and needs attention',
  failed: 'failed',
  completed: 'completed',
  cancelled: 'was cancelled',
}

type Run = Pick<Session, 'session_id' | 'ticket_id' | 'title' | 'runbook_id' | 'state' | 'parent_id'>

/** Names a run in a notice. One command ending does not end its ticket's investigation, so a command is not named after the ticket alone. */
export const nameOf = (run: Pick<Run, 'session_id' | 'ticket_id' | 'parent_id'>): string =>
  run.parent_id && !isGeneratedTicket(run.ticket_id) ? `A command for ${run.ticket_id}` : formatRunName(run)

/** The run's news since it was last looked at; undefined when nothing happened that anybody waits for. A run seen for the first time is no news. */
export function newsOf(run: Run, before: string | undefined): News | undefined {
  const said = words[run.state]
  if (!said || before === undefined || before === run.state) return undefined
  return { tag: `run-${run.session_id}-${run.state}`, run: run.session_id, title: `${nameOf(run)} ${said}`, body: formatRunTitle(run) }
}

export const approvalNews = (item: ApprovalItem): News => ({
  tag: `approval-${item.approval_id}`,
  run: item.session_id,
  title: `${formatRunName(item)} is waiting for your approval`,
  body: item.title,
})
