import { isExcerpt } from '../api/brief'
import { readNoRollbackReason } from '../api/phraseFallback'
import type { Session, Step } from '../api/shapes'
import type { CommandLine } from '../commands/stored'
import type { Form } from '../commands/usePrompt'
import { formatAsTyped } from '../design/Command'
import { commandLine } from '../design/text'
import { isGeneratedTicket } from '../executions/profiles'
import { findTarget, formatTarget } from '../targets/reference'

export interface EditableRequest {
  form: Partial<Form>
  queue?: CommandLine[]
}

const readField = (step: Step, name: string) => step.fields?.find((field) => field.name === name)?.value ?? ''

/** The form cannot express a shell's state, a copy or the requester's files. */
const fieldsOutsideForm = ['terminal', 'upload', 'download', 'folder', 'local files']

function fitsForm(step: Step): boolean {
  const isPatch = commandLine(step.command).startsWith('#!cavra ')
  const isLoginCheck = readField(step, 'login') === 'check'
  return !isPatch && !isLoginCheck && !fieldsOutsideForm.some((name) => readField(step, name))
}

function formatStepTarget(step: Step): string {
  const target = findTarget(step)
  return target ? formatTarget(target) : ''
}

const toLine = (step: Step) => ({
  command: formatAsTyped('command', step.command).trimEnd(),
  target: formatStepTarget(step),
  become: readField(step, 'become'),
  rollback: step.rollback ? formatAsTyped('command', step.rollback.command) : '',
  no_rollback: readNoRollbackReason(readField(step, 'description')),
})

/** A queue that runs host by host has one step for each line and host. */
function mergeHosts(steps: Step[]): Step[] {
  const lineOf = (step: Step) => step.line_step ?? step.step_number
  return steps
    .filter((step) => lineOf(step) === step.step_number)
    .map((line) => ({ ...line, hosts: steps.filter((step) => lineOf(step) === line.step_number).flatMap((step) => step.hosts ?? []) }))
}

/** Returns the contents of the command box that repeat a rejected command or queue. */
export function findEditableRequest(run: Session): EditableRequest | undefined {
  if (run.runbook_id !== 'command' || run.recap?.outcome !== 'rejected' || isExcerpt(run)) return undefined
  const steps = mergeHosts(run.steps.filter((step) => !step.serves_step))
  const [first] = steps
  if (!first || !steps.every(fitsForm)) return undefined
  const form = {
    target: formatStepTarget(first),
    reason: run.origin?.reason ?? '',
    ticket_id: isGeneratedTicket(run.ticket_id) ? '' : run.ticket_id,
    environment: run.environment,
  }
  if (steps.length === 1) return { form: { ...form, ...toLine(first) } }
  const isLineByLine = !first.line_step && (first.hosts?.length ?? 0) > 1
  return { form: isLineByLine ? { ...form, order: 'by_line' } : form, queue: steps.map((step) => ({ ...toLine(step), id: String(step.step_number) })) }
}
