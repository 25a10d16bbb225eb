import { useQuery } from '@tanstack/react-query'
import { get } from '../api/request'
import type { RetentionPlanView, RetentionRuleView, RetentionSweep } from '../api/wire'
import { Environment, Wrong, WrongNote } from '../design/Mark'
import { Panel } from '../design/Panel'
import { sentence } from '../design/states'
import { type Column, Table } from '../design/Table'
import { count } from '../design/text'
import { Ago } from '../design/Time'
import { RequireRole } from '../shell/RequireRole'
import { LegalHolds } from './LegalHolds'

export const RetentionPage = () => (
  <RequireRole title="Retention" roles={['admin', 'auditor']}>
    <div className="page narrow-page">
      <h1>Retention</h1>
      <Periods />
      <LegalHolds />
    </div>
  </RequireRole>
)

const describePeriod = (days: number | null) => (days === null ? 'Forever' : count(days, 'day'))

function describePlan(plan: RetentionPlanView | undefined): string {
  if (!plan) return 'Nothing'
  const parts = [
    plan.archive > 0 && `archive ${count(plan.archive, 'run')}`,
    plan.remove_output > 0 && `remove the logs of ${count(plan.remove_output, 'run')}`,
    plan.remove_events > 0 && `remove the events of ${count(plan.remove_events, 'run')}`,
  ]
  return sentence(parts.filter(Boolean).join(', ') || 'nothing')
}

function Periods() {
  const { data: status, error } = useQuery({ queryKey: ['retention', 'status'], queryFn: ({ signal }) => get('/api/v1/retention', { signal }) })
  const plans = useQuery({ queryKey: ['retention', 'plan'], queryFn: ({ signal }) => get('/api/v1/retention/plan', { signal }), enabled: !!status?.enabled })
  const columns: Column<RetentionRuleView>[] = [
    { name: 'Environment', cell: (rule) => <Environment name={rule.environment} /> },
    { name: 'Logs', cell: (rule) => describePeriod(rule.output_days) },
    { name: 'Events', cell: (rule) => describePeriod(rule.events_days) },
    { name: 'Next cleanup', cell: (rule) => plans.data && describePlan(plans.data.items.find((plan) => plan.environment === rule.environment)) },
  ]
  return (
    <Panel title="Retention periods" tools={<span className="small muted">Defined in the server’s configuration</span>}>
      <Wrong className="inside">{(error ?? plans.error)?.message}</Wrong>
      {status?.enabled === false && (
        <p className="inside">
          Cavra keeps all runs forever. Only their SQL results and saved copies expire. To archive and remove old runs, set <code>CAVRA_RETENTION__OUTPUT</code>, <code>CAVRA_RETENTION__EVENTS</code> and <code>CAVRA_RETENTION__ARCHIVE</code> on the server.
        </p>
      )}
      {status?.enabled && <Table id={(rule) => rule.environment} rows={status.rules} columns={columns} label="Retention periods by environment" />}
      {status?.last_sweep && <LastCleanup sweep={status.last_sweep} />}
    </Panel>
  )
}

const LastCleanup = ({ sweep }: { sweep: RetentionSweep }) => (
  <div className="inside stack tight">
    <p className="muted">
      The last cleanup {sweep.ended_at ? 'finished' : 'started'} <Ago at={sweep.ended_at ?? sweep.began_at} />. It archived {count(sweep.archived, 'run')}. It removed the logs of {count(sweep.output_removed, 'run')} and the events of {count(sweep.events_removed, 'run')}.
    </p>
    <WrongNote>{sweep.problem}</WrongNote>
  </div>
)
