import { useQuery } from '@tanstack/react-query'
import { byExample, post, Problem } from '../api/request'
import { useMe } from '../api/session'
import { Icon } from '../design/Icon'
import { Chip, Note } from '../design/Mark'
import { plain, sentence } from '../design/states'

const checks = ['billing_monitoring', 'license_telemetry_sync', 'support_followup', 'customer_success_review', 'dashboard_refresh', 'escalation_drill', 'closeout_retry']
const path = '/saas/operating-automation/worker-handoff'

interface HandoffAnswer {
  request: { payload: { worker_targets: string[]; handoff_boundary: string; [f: string]: unknown }; [f: string]: unknown }
  response: { status: string; message: string; payload: { summary: Record<string, unknown> & { worker_targets: string[]; boundary: string }; [f: string]: unknown }; [f: string]: unknown }
}

/** The public-safe shape of a handoff to private workers. It describes; nothing is run or registered by looking at it. */
export function Handoff() {
  const me = useMe()
  const answer = useQuery({
    queryKey: ['handoff', me.tenant],
    queryFn: async () => {
      try {
        return { live: true, ...(await byExample<HandoffAnswer>(post(path, { body: { tenant_id: me.tenant, requested_by: 'console' } }))) }
      } catch (e) {
        // An installation without this part, or one that is away: the form can still be shown.
        if (e instanceof Problem && (e.code === 'unreachable' || e.status === 404 || e.status >= 500)) return { live: false, ...synthetic() }
        throw e
      }
    },
    staleTime: 60_000,
  })
  if (answer.error) return <Note tone="bad" icon="failed">{answer.error.message}</Note>
  if (!answer.data) return <p className="muted">Loading…</p>
  const { live, request: asked, response } = answer.data
  const summary = response.payload.summary
  return (
    <div className="stack handoff">
      {!live && (
        <Note tone="wait" icon="info">
          <strong>Synthetic preview.</strong> The endpoint {path} is unavailable, so this page shows sample data instead of your tenant’s data.
        </Note>
      )}
      <div className="cards">
        <Card name="Source" value={live ? 'CAVRA API' : 'Synthetic preview'} />
        <Card name="Handoff status" value={sentence(String(summary['handoff_status']))} />
        <Card name="Worker mode" value={sentence(String(summary['worker_mode']))} />
        <Card name="Owner" value={String(summary['worker_owner'])} />
      </div>
      <section className="stack tight">
        <h2>Worker targets</h2>
        <div className="row wrap">
          {summary.worker_targets.map((t) => (
            <Chip key={t} icon="workers">
              {plain(t)}
            </Chip>
          ))}
        </div>
      </section>
      <Note icon="info">
        <strong>This preview runs nothing.</strong>
        <p>The response describes a handoff to a separate hosted service, which no Cavra feature needs: “{response.message}” Its boundary: {summary.boundary}.</p>
        <p className="muted">To run checks on your own workers instead, send the request to <code>POST /api/v1/handoffs</code>.</p>
      </Note>
      <div className="two">
        <Json title="Request" value={asked} />
        <Json title="Response" value={response} />
      </div>
    </div>
  )
}

function Card({ name, value }: { name: string; value: string }) {
  return (
    <div className="summary-card">
      <span className="small muted">{name}</span>
      <strong>{value}</strong>
    </div>
  )
}

function Json({ title, value }: { title: string; value: unknown }) {
  return (
    <section className="stack tight">
      <h2 className="row">
        <Icon name="runbooks" size={14} /> {title}
      </h2>
      <pre className="command json" tabIndex={0} aria-label={`${title} JSON`}>
        {JSON.stringify(value, null, 2)}
      </pre>
    </section>
  )
}

function synthetic(): HandoffAnswer {
  const boundary = 'public request shape only; SaaS automation worker execution is private'
  const common = { operation: 'saas_operating_automation_worker_handoff', correlation_id: 'saas-000000000000', private_implementation_required: true }
  const payload = { deployment_environment: 'production', worker_mode: 'dry_run', required_checks: checks, worker_targets: checks }
  return {
    request: { schema_version: 'cavra.saas_control_plane.request.v1', ...common, tenant_id: 'tenant-demo', requested_by: 'console', payload: { ...payload, handoff_boundary: boundary } },
    response: {
      schema_version: 'cavra.saas_control_plane.response.v1',
      ...common,
      status: 'requires_private_service',
      message: 'These workers run in a separate hosted (SaaS) service.',
      payload: { summary: { tenant_id: 'tenant-demo', handoff_status: 'requires_private_service', worker_owner: 'operations-owner', ...payload, private_validation_required: true, boundary } },
    },
  }
}
