import { keepPreviousData, useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { api } from '../api/request'
import type { Session, Step, StepHost } from '../api/shapes'
import { Command, Visible } from '../design/Command'
import { Mark, Wrong } from '../design/Mark'
import { lookOf, stepLooks } from '../design/states'
import { count, removeFileHeader } from '../design/text'
import { SandboxLabel } from '../workspace/SandboxLabel'
import { UserText } from '../workspace/UserText'
import './investigations.css'

/** Each host's output takes a request. */
const maxHosts = 20
const tailBytes = 8192

/** The end of each command's output, under the name of the host that printed it. */
export function RunOutput({ run }: { run: Session }): ReactNode {
  const isBatch = run.steps.filter((step) => !step.serves_step).length > 1
  const started = run.steps.filter((step) => step.started_at)
  const showsPreviews = started.at(-1)?.serves_step
  return started.filter((step) => showsPreviews || !step.serves_step).map((step) => (
    <div key={step.step_number} className="stack tight">
      {isBatch && (
        <div className="row wrap small">
          <Mark look={lookOf(stepLooks, step.state)} />
          <Command command={step.label ?? step.name} inline />
        </div>
      )}
      <SandboxLabel step={step} />
      <StepOutput run={run} step={step} />
    </div>
  ))
}

function StepOutput({ run, step }: { run: Session; step: Step }) {
  const hosts = (step.hosts ?? []).toSorted((a, b) => Number(b.state === 'failed') - Number(a.state === 'failed'))
  if (hosts.length > 1) {
    return (
      <>
        {hosts.slice(0, maxHosts).map((host) => <HostOutput key={host.host} run={run} step={step} host={host} />)}
        {hosts.length > maxHosts && <span className="small muted">Open the run to see {count(hosts.length - maxHosts, 'more host')}.</span>}
      </>
    )
  }
  const output = run.outputs[String(step.step_number)]
  const text = [output?.stdout_tail, output?.stderr_tail].map((tail) => tail?.trimEnd()).filter(Boolean).join('\n')
  const tail = <Tail text={text} bytes={output?.bytes ?? 0} />
  return hosts[0] ? <HostSection step={step} host={hosts[0]}>{tail}</HostSection> : tail
}

function HostOutput({ run, step, host }: { run: Session; step: Step; host: StepHost }) {
  const { data, error } = useQuery({
    queryKey: ['host-output', run.session_id, step.step_number, step.attempt, host.host, host.state, run.completed_at],
    queryFn: ({ signal }) => readTail({ id: run.session_id, step: step.step_number }, host.host, signal),
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    refetchInterval: host.outcome || step.completed_at || run.completed_at ? false : 2000,
  })
  return (
    <HostSection step={step} host={host}>
      {data && <Tail {...data} />}
      <Wrong>{error?.message}</Wrong>
    </HostSection>
  )
}

async function readTail(path: { id: number; step: number }, host: string, signal: AbortSignal) {
  const readFrom = (offset: number) =>
    api.GET('/api/v1/executions/{id}/steps/{step}/output', { params: { path, query: { host, offset, limit: tailBytes } }, parseAs: 'text', signal })
  const start = await readFrom(0)
  const bytes = Number(start.response.headers.get('X-Output-Total'))
  const { data } = bytes > tailBytes ? await readFrom(bytes - tailBytes) : start
  return { text: (data ?? '').trimEnd(), bytes }
}

function HostSection({ step, host, children }: { step: Step; host: StepHost; children: ReactNode }) {
  const state = host.state === 'pending' && step.completed_at ? 'skipped' : host.state
  const failure = host.exit_code ? `Exit code ${host.exit_code}` : host.detail
  return (
    <div className="host-output" role="group" aria-label={host.host}>
      <div className="row wrap small">
        <strong className="mono"><UserText>{host.host}</UserText></strong>
        {host.state !== 'succeeded' && <Mark look={lookOf(stepLooks, state)} />}
        {host.state === 'failed' && failure && <span className="muted"><UserText>{failure}</UserText></span>}
      </div>
      {children}
    </div>
  )
}

function Tail({ text, bytes }: { text: string; bytes: number }) {
  if (!text) return null
  return (
    <>
      <pre className="done-output small" tabIndex={0} aria-label="Output">
        <Visible>{removeFileHeader(text).replaceAll('\r\n', '\n')}</Visible>
      </pre>
      {bytes > tailBytes && <span className="small muted">Earlier output may be truncated. Open the run to see the full output.</span>}
    </>
  )
}
