import type { Rule } from './request'
import type { InputFile, Rollout, RunbookOrigin, RunbookSummary, StepEffect } from './wire'

// The console's words for the types of the API's document.
export type {
  ApprovalItem,
  ApprovalView as Approval,
  AuditEntry,
  BreakGlassItem as BreakGlass,
  Grant,
  DirectiveView as Directive,
  FeatureFlagView as Flag,
  Hook,
  HookDelivery,
  HookRule,
  RunbookOrigin,
  RunbookSource as Source,
  /** One host of a step, and what has become of the step there. */
  HostProgress as StepHost,
  InputFile,
  InventoryHost as Host,
  KubernetesCluster,
  Rollout,
  RunbookSummary as Runbook,
  SessionView as Session,
  StepView as Step,
  WhyView as Why,
  WorkerView as Worker,
} from './wire'

// What the document gives as an example only.

/** An event as it comes over the socket. */
export interface SessionEvent {
  event: string
  event_id: number
  session_id: number
  step_number: number | null
  timestamp: string
  payload: Record<string, unknown>
  meta: { worker_id?: string | null; actor?: string | null; [name: string]: unknown }
}

export type CommandText = string | string[]

export interface PreviewStep {
  step_number: number
  name: string
  phase: string
  command: CommandText
  verdict: 'allow' | 'require_approval' | 'deny'
  rules: Rule[]
  reason: string
  gate: { quorum: string; automatic: boolean; eligible: string[]; rules: Rule[] } | null
  blast_radius: string
  sandbox_profile: string
  controls: string[]
  credentials: string[]
  writable: string[]
  network: string[]
  targets: string[]
  connector?: string | null
  hosts?: string[] | null
  rollout?: Rollout | null
  files?: InputFile[] | null
  fields?: { name: string; value: string }[] | null
  when?: string | null
  rollback: { command: CommandText; conditions: string[]; automatic?: boolean } | null
  effect?: StepEffect | null
  is_preview?: boolean
  label?: string | null
  serves_step?: number | null
  irreversible: boolean
  digest: string
}

/** The sheet before a start. */
export interface Preview {
  runbook_id: string
  runbook_version: number
  runbook_digest: string
  title: string
  environment_profile: string
  environment: string
  validation_mode: string
  startable: boolean
  awaits_worker?: boolean
  warnings?: string[]
  break_glass?: string
  problems: { code: string; detail: string; rules: Rule[] }[]
  rollback_plan: { step_number: number; command: CommandText }[]
  point_of_no_return: number | null
  steps: PreviewStep[]
}

export interface RunbookInput {
  name: string
  type?: string
  title?: string
  description?: string
  required?: boolean
  secret?: boolean
  pattern?: string
  default?: unknown
  enum?: unknown[]
}

/** A runbook whose steps another one holds, as they were when that one was stored. */
export interface RunbookUse {
  runbook_id: string
  version: number
  /** Null when it was removed. */
  newest_version: number | null
  /** When another used runbook uses it: those between, the outermost first. */
  through: string[]
}

export interface RunbookText {
  runbook_id: string
  version: number
  digest: string
  content_type: string
  source: string
  created_at: string
  created_by: string
  /** Who retired it; no version of it starts then. */
  retired?: RunbookSummary['retired']
  /** The repository that brought it. */
  origin?: RunbookOrigin
  /** Whether that is still followed: only a commit changes the runbook then. */
  follows_source?: boolean
  /** The runbooks whose steps it holds. */
  uses?: RunbookUse[]
  runbook: { title: string; inputs?: RunbookInput[]; environments?: string[]; [name: string]: unknown }
}

export interface RunbookProblem {
  line: number
  column: number
  path: string
  message: string
}
