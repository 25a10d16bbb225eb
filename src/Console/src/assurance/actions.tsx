import { useQuery, useQueryClient } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { api, post } from '../api/request'
import { useMe } from '../api/session'
import type { Confirmation } from '../design/Dialog'
import type { IconName } from '../design/Icon'
import type { Tone } from '../design/states'
import { count } from '../design/text'
import { save } from '../shell/save'
import { toast } from '../shell/toasts'
import { countWaitingRetries, latestRetries, openRoutes, retryChoices, runResult, withoutRetry, type Route, type RunAnswer } from './routes'
import { audit, base, evidence, type Health } from './shapes'

const route = getRouteApi('/assurance')

export type ActionName =
  | 'Acknowledge all'
  | 'Escalate'
  | 'Download audit package'
  | 'Send audit package'
  | 'Plan Audit Retry'
  | 'Run Audit Worker'
  | 'Send Worker Alert'
  | 'Ack Retry'
  | 'Send accepted retries'

export interface Action {
  name: ActionName
  /** Why it cannot be done now. */
  missing?: string | false
  /** It sends and changes nothing, so it is done at once. */
  isHarmless?: boolean
  /** What makes it possible. */
  first?: ActionName | undefined
  ask: Omit<Confirmation, 'title'>
}

type Answer = Record<string, unknown>

const maxRetriesAllowedByApi = 25

const icons: Partial<Record<Tone, IconName>> = { ok: 'completed', wait: 'waiting', bad: 'failed' }

const useEvidence = (kind: string, limit: number) =>
  useQuery({
    queryKey: ['drills', kind],
    queryFn: () => evidence({ metadata_kind: `go-backend-rollback-drill-${kind}`, limit }),
  }).data?.items ?? []

/** What an operator does about the evidence. Each says its effect first; the API notes who did it from the token, whatever the body says. */
export function useActions(health: Health | undefined): Action[] {
  const me = useMe()
  const search = route.useSearch()
  const queries = useQueryClient()
  const plans = useEvidence('notification-plan', 50)
  const acks = useEvidence('notification-ack', 50)
  const retryPlans = useEvidence('acknowledgement-audit-delivery-retry-plan', 1)

  const say = (tone: Tone, text: string) => {
    toast(tone, icons[tone] ?? 'info', text)
    return queries.invalidateQueries({ queryKey: ['drills'] })
  }
  // A connector that could not be reached is an answer, not an error: it is recorded, and retried later.
  const sayDelivered = (answer: Answer, done: string) =>
    answer['success'] === false ? say('wait', `${done}, but some deliveries failed. A failed audit package is sent again only after you accept a retry plan.`) : say('ok', `${done}.`)

  const by = { generated_by: me.subject }
  const filters = { schedule_id: search.schedule, provider: search.provider }
  const routes = openRoutes(plans, acks)
  const [plan, retries] = latestRetries(retryPlans)
  const waiting = health?.connector_delivery_failure_count ? countWaitingRetries(retryPlans) : 0
  const planWithoutDelay = async () => {
    await post(`${audit}/retry-plan`, { body: { ...by, retry_policy: { retry_delay_minutes: 0 } } })
    return latestRetries((await evidence({ metadata_kind: 'go-backend-rollback-drill-acknowledgement-audit-delivery-retry-plan', limit: 1 })).items)
  }
  const undecided = withoutRetry(retryPlans, health?.connector_delivery_failure_count ?? 0, Date.now())
  const none = routes.length === 0 && 'All notifications are already acknowledged'
  const runWorker = async (isDryRun: boolean) => {
    const { data, response } = await api.POST(`${audit}/worker-run`, { body: { ...by, dry_run: isDryRun, max_retry_deliveries: maxRetriesAllowedByApi } })
    const result = runResult(data as unknown as RunAnswer, response.headers.get('Idempotent-Replayed') === 'true')
    await say(result.tone, result.text)
  }
  const acknowledge = (state: string, done: string) => async (notes: string) => {
    const body = { routes: routes.slice(0, 100).map((r) => ({ ...r, notes })), acknowledged_by: me.subject, acknowledgement_state: state }
    await post(`${base}/acknowledgements/bulk`, { body })
    await say('ok', `${done}.`)
  }

  return [
    {
      name: 'Acknowledge all',
      missing: none,
      ask: {
        verb: 'Acknowledge',
        effect: <Routes routes={routes} says="will be acknowledged under your name" />,
        run: acknowledge('acknowledged', 'Acknowledged'),
      },
    },
    {
      name: 'Escalate',
      missing: none,
      ask: { verb: 'Escalate', effect: <Routes routes={routes} says="will be marked as escalated" />, run: acknowledge('escalated', 'Escalated') },
    },
    {
      name: 'Download audit package',
      isHarmless: true,
      ask: {
        verb: 'Export',
        needsReason: false,
        effect: 'Creates and downloads an audit package containing the acknowledgements that match the filters.',
        run: async () => {
          const answer = await post(`${base}/acknowledgements/audit-package`, { body: { ...by, ...filters } })
          save('ack-audit.json', 'application/json', JSON.stringify(answer['audit_package'], null, 2))
          await say('ok', 'Audit package recorded and downloaded.')
        },
      },
    },
    {
      name: 'Send audit package',
      ask: {
        verb: 'Send',
        needsReason: false,
        effect: 'Creates an audit package and sends it to the configured connectors.',
        run: async () => sayDelivered(await post(audit, { body: { ...by, ...filters } }), 'Audit package sent'),
      },
    },
    {
      name: 'Plan Audit Retry',
      isHarmless: true,
      ask: {
        verb: 'Plan',
        needsReason: false,
        effect: 'Determines which failed deliveries to retry, and when. Nothing is sent.',
        run: async () => {
          const { plan: made } = (await post(`${audit}/retry-plan`, { body: by })) as { plan: { retryable_count: number; waiting_count: number } }
          await say('ok', `Plan recorded: ${count(made.retryable_count, 'retry', 'retries')} to review, ${made.waiting_count} due later.`)
        },
      },
    },
    {
      name: 'Run Audit Worker',
      isHarmless: true,
      ask: {
        verb: 'Start dry run',
        needsReason: false,
        effect: 'Runs the retry worker once and records what it would send. Nothing is sent.',
        run: () => runWorker(true),
      },
    },
    {
      name: 'Send Worker Alert',
      missing: health?.alert_level === 'healthy' && 'The retry worker is healthy, so there is no alert to send',
      ask: {
        verb: 'Send',
        needsReason: false,
        effect: 'Sends the health status of the retry worker to the configured connectors. Nothing is sent if they received the same status within the last hour.',
        run: async () => {
          const answer = await post(`${audit}/worker-health-alerts/deliver`, { body: by })
          const told = (answer['plan'] as { selected_providers?: string[] } | undefined)?.selected_providers
          if (told?.length === 0) await say('calm', 'No alert was sent. The connectors received the same status within the last hour.')
          else await sayDelivered(answer, 'Alert sent')
        },
      },
    },
    {
      name: 'Send accepted retries',
      ask: {
        verb: 'Send',
        needsReason: false,
        effect: 'Runs the retry worker once in live mode, which sends the retries that were accepted or resolved.',
        run: () => runWorker(false),
      },
    },
    {
      name: 'Ack Retry',
      missing: retries.length + waiting === 0 && undecided.reason,
      first: undecided.plan ? 'Plan Audit Retry' : undefined,
      ask: {
        verb: 'Accept',
        effect: `The latest plan has ${count(retries.length + waiting, 'retry', 'retries')} to review${waiting ? `, with ${waiting} planned for later. Deciding now plans again without the delay` : ''}. Your decision is recorded, but nothing is sent yet.`,
        choices: retryChoices,
        run: async (notes, state) => {
          const [decidedPlan, decided] = waiting ? await planWithoutDelay() : ([plan, retries] as const)
          for (const r of decided) {
            const about = { provider: r.provider, delivery_id: r.delivery_id, audit_id: r.audit_id }
            const said = { acknowledgement_state: state, acknowledged_by: me.subject, notes }
            await post(`${audit}/retry-plans/{id}/acknowledgements`, { params: { path: { id: decidedPlan } }, body: { ...about, ...said } })
          }
          await say('ok', `${count(decided.length, 'retry', 'retries')} ${state}.`)
        },
      },
    },
  ]
}

function Routes({ routes, says }: { routes: Route[]; says: string }) {
  return (
    <>
      {count(routes.length, 'route')} {says}: {routes.slice(0, 6).map((r) => `${r.schedule_id} to ${r.provider}`).join(', ')}
      {routes.length > 6 && ' and others'}.
    </>
  )
}
