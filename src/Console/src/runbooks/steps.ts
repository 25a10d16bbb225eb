import type { CommandText, Preview, PreviewStep, RunbookInput, RunbookText } from '../api/shapes'
import { quorumText } from '../approvals/quorum'

/** A step as the runbook's normal form has it: what is at its default is left out. */
export interface RunbookStep {
  name: string
  command: CommandText
  blast_radius: 'low' | 'medium' | 'high'
  critical?: boolean
  destructive?: boolean
  irreversible?: boolean
  approval?: { quorum: string }
  /** A step that asks has what a person does to undo it. */
  rollback?: 'auto' | { command?: CommandText; ask?: string; conditions?: string[] }
  connector?: string
  hosts?: string[]
  when?: string
  for_each?: string | string[]
  timeout?: string
  /** What a person does or decides in place of a command. */
  ask?: string
}

export interface RunbookParts {
  title: string
  description?: string
  owner?: string
  environments?: string[]
  inputs?: RunbookInput[]
  /** What used runbooks are given. */
  arguments?: unknown
  prechecks?: RunbookStep[]
  steps?: RunbookStep[]
  postchecks?: RunbookStep[]
  /** What a runbook that uses this one gets back: names, and the templates of the steps' outputs that they are. */
  outputs?: Record<string, string>
}

export const partsOf = (text: RunbookText): RunbookParts => text.runbook as unknown as RunbookParts

export interface NumberedStep extends RunbookStep {
  number: number
}

/** The steps by what they are for, numbered as they are written. */
export function phasesOf(runbook: RunbookParts): { title: string; steps: NumberedStep[] }[] {
  let number = 0
  const phase = (title: string, steps: RunbookStep[] = []) => ({ title, steps: steps.map((s) => ({ ...s, number: ++number })) })
  return [phase('Pre-checks', runbook.prechecks), phase('Steps', runbook.steps), phase('Post-checks', runbook.postchecks)].filter((p) => p.steps.length > 0)
}

/** Finds the plan of the step at a position in the runbook, from 1. The plan also numbers previews. */
export const findPlannedStep = (plan: Preview | undefined, position: number): PreviewStep | undefined =>
  plan?.steps.filter((step) => !step.serves_step)[position - 1]

/** What undoes a step, as plans show it: of what a person does, the question. */
export const undoOf = (rollback: NonNullable<RunbookStep['rollback']>): CommandText =>
  rollback === 'auto' ? ['auto'] : (rollback.command ?? ['ask', rollback.ask ?? ''])

/** Who has to agree to a step wherever it runs; null when that is left to the environment's policy. */
export function approvalOf(step: RunbookStep): string | null {
  if (step.approval) return quorumText(step.approval.quorum)
  if (step.destructive || step.blast_radius === 'high') return '2 approvers'
  return step.critical ? '1 approver' : null
}

/** The environments where it may run, the strictest one first. */
export function listEnvironments(runbook: RunbookParts): string[] {
  const allowed = runbook.environments?.length ? runbook.environments : ['dev', 'staging', 'prod']
  return ['prod', 'staging', 'dev'].filter((name) => allowed.includes(name))
}

/** Whether a plan can be made without asking anybody for values. */
export const needsValues = (runbook: RunbookParts): boolean => (runbook.inputs ?? []).some((i) => i.required && i.default === undefined)
