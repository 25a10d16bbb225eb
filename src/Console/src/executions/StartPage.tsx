import { getRouteApi, useNavigate } from '@tanstack/react-router'
import { useEffect, useRef, useState } from 'react'
import { useQueryClient } from '@tanstack/react-query'
import { at } from '../api/base'
import { previewOf, useRunbook } from '../api/queries'
import { type BodyOf, newKey, post, type Problem } from '../api/request'
import { useMe } from '../api/session'
import type { Preview, RunbookInput, Session } from '../api/shapes'
import { discardDraft, type Draft, useDraft, useDraftState, useDraftTexts } from '../design/drafts'
import { Icon } from '../design/Icon'
import { Empty, Note } from '../design/Mark'
import { sentence } from '../design/states'
import { EmergencyField } from '../oncall/EmergencyField'
import { fileOf, inputsOf } from '../workspace/GivenInputs'
import { Again, useFormer } from './Again'
import { Inputs } from './Inputs'
import { isGeneratedTicket, listChoices, modeToRepeat, toChoice, toRequestFields } from './profiles'
import { RunbookChoice } from './RunbookChoice'
import { Sheet } from './Sheet'
import { StartWindow, toWindowRequest, type WindowFields } from './StartWindow'
import { isMisplaced, useInferredEnvironment } from './useInferredEnvironment'
import { givenOf, listPublicNames, valuesOf, withHosts } from './values'
import './sessions.css'

const route = getRouteApi('/executions/new')
const modes = ['once', 'per_step', 'per_phase', 'critical_only', 'final_only']

export function StartPage() {
  const { again } = route.useSearch()
  const me = useMe()
  const former = useFormer(again)
  if (!me.can('operator'))
    return (
      <Empty icon="sessions" title="You need the operator role to start runs">
        <p>You can still view runs that other users started.</p>
      </Empty>
    )
  // The form is filled in once, so it waits for what it is filled in with.
  if (again !== undefined && former.isPending) return <p className="page muted">Loading run {again}…</p>
  return <StartForm key={again} former={former.data} problem={former.error?.message} />
}

/** Choose, fill in, read the plan, start. The plan follows the form: what is on the right is what would run. */
function StartForm({ former, problem: unread }: { former: Session | undefined; problem: string | undefined }) {
  const search = route.useSearch()
  const routeNavigate = route.useNavigate()
  const draft = useDraft(`start/${JSON.stringify([search.runbook, search.ticket, search.profile, search.hosts, search.again])}`)
  const [ticket, setTicket] = useDraftState(draft, 'ticket', search.ticket ?? (former && !isGeneratedTicket(former.ticket_id) ? former.ticket_id : ''))
  const [asked, setProfile] = useDraftState(draft, 'profile', search.profile ?? former?.environment_profile)
  const [mode, setMode] = useDraftState(draft, 'mode', modeToRepeat(former))
  const [purpose, setPurpose] = useDraftState<Purpose>(draft, 'purpose', { reason: former?.origin?.reason ?? '' })
  const [emergency, setEmergency] = useState<string>()
  const [later, setLater] = useDraftState<WindowFields | undefined>(draft, 'window', undefined)
  const timing = toWindowRequest(later)
  const verb = later ? 'Schedule' : 'Start'
  const before = former ? inputsOf(former) : {}
  const [taken] = useState(() => givenOf(before))
  const chosen = search.runbook
  const choose = (id: string | undefined) => void routeNavigate({ search: (s) => ({ ...s, runbook: id }), replace: true })
  // Only at the start: afterwards another one may be chosen.
  useEffect(() => {
    if (former && !chosen) choose(former.runbook_id)
  }, [])
  const runbook = useRunbook(chosen).data
  const profiles = listChoices(runbook?.runbook.environments)
  const inputs = runbook?.runbook.inputs ?? []
  const [typed, setGiven] = useDraftTexts(draft, 'inputs', taken, listPublicNames(inputs))
  const given = withHosts(inputs, typed, search.hosts, taken)
  // The runbook whose targets turned out not to be in its first environment.
  const [misplaced, setMisplaced] = useState<string>()
  const inferred = useInferredEnvironment(asked === undefined && misplaced === chosen ? chosen : undefined, valuesOf(inputs, given))
  // A ticket alone finds its runbook, which says where it runs.
  const selected = asked ?? (chosen ? (profiles.find((name) => name === inferred.environment) ?? profiles[0]!) : '')
  const profile = toChoice(selected, runbook?.runbook.environments)
  const files = Object.fromEntries(Object.entries(before).map(([name, value]) => [name, fileOf(value)?.name]))
  const changeProfile = (name: string) => {
    setProfile(name)
    // What was right for the former profile may be refused by, or too little for, another.
    if (mode === modeToRepeat(former)) setMode('')
  }
  const said = (name: string) => purpose[name]?.trim() || undefined
  const body = {
    ticket_id: ticket.trim() || undefined,
    runbook_id: chosen,
    ...toRequestFields(selected),
    validation_mode: mode === 'once' ? undefined : mode || undefined,
    approve_once: mode === 'once' || undefined,
    inputs: valuesOf(inputs, given),
    reason: said('reason'),
    emergency: emergency?.trim() || undefined,
    expected_outcome: said('expected_outcome'),
    security_effect: said('security_effect'),
    ...timing,
  }
  const { preview, problem, checking } = usePreview(body, !!timing && !inferred.isLoading && ready(chosen, ticket, inputs, given) && emergency?.trim() !== '')
  if (preview && isMisplaced(preview) && misplaced !== preview.runbook_id) setMisplaced(preview.runbook_id)
  const start = useStart(body, preview, draft)
  return (
    <div className="page">
      <div className="page-title">
        <h1>Start a run</h1>
      </div>
      <div className="start">
        <form
          className="panel"
          onSubmit={(e) => {
            e.preventDefault()
            void start.run()
          }}
        >
          <div className="inside stack">
            {former && <Again former={former} runbook={runbook} />}
            {unread && (
              <Note tone="bad" icon="failed">
                Could not prefill the form from run {search.again}: {unread}
              </Note>
            )}
            <RunbookChoice chosen={chosen} onChoose={choose} />
            <div className="field">
              <label htmlFor="ticket">Ticket</label>
              <input id="ticket" className="input" maxLength={200} placeholder="INC-1042 (optional for reads)" value={ticket} onChange={(e) => setTicket(e.target.value)} autoComplete="off" />
            </div>
            <div className="row">
              <div className="field grow">
                <label htmlFor="profile">Environment</label>
                <select id="profile" className="input" value={profile} onChange={(e) => changeProfile(e.target.value)}>
                  {(!chosen || profile === '') && <option value="">Runbook default</option>}
                  {profile !== '' && !profiles.includes(profile) && <option value={profile}>{profile} (not allowed)</option>}
                  {profiles.map((p) => (
                    <option key={p}>{p}</option>
                  ))}
                </select>
              </div>
              <div className="field grow">
                <label htmlFor="mode">Approval mode</label>
                <select id="mode" className="input" value={mode} onChange={(e) => setMode(e.target.value)}>
                  <option value="">Policy default</option>
                  {modes.map((m) => (
                    <option key={m} value={m}>
                      {sentence(m)}
                    </option>
                  ))}
                </select>
              </div>
            </div>
            <Inputs inputs={inputs} given={given} onChange={setGiven} files={files} />
            <Words name="reason" label="Reason" given={purpose} onChange={setPurpose} />
            {emergency === undefined && <StartWindow fields={later} onChange={setLater} />}
            <details>
              <summary>Expected outcome and security impact</summary>
              <Words name="expected_outcome" label="Expected outcome" given={purpose} onChange={setPurpose} />
              <Words name="security_effect" label="Security impact" given={purpose} onChange={setPurpose} />
            </details>
            {!later && <EmergencyField reason={emergency} onChange={setEmergency} />}
            {start.problem && <Refusal problem={start.problem} />}
            <button type="submit" className={`button ${emergency === undefined ? 'primary' : 'danger'}`} disabled={!preview?.startable || start.busy || checking}>
              <Icon name="right" /> {start.busy ? 'Starting…' : emergency === undefined ? verb : 'Start without approval'}
            </button>
          </div>
        </form>
        <section aria-label="Plan" aria-busy={checking} className="stack">
          {problem && !isOpen(problem) && <Refusal problem={problem} />}
          {preview && !problem ? <Sheet preview={preview} summarized /> : (!problem || isOpen(problem)) && <Before runbook={chosen} checking={checking || inferred.isLoading} says={problem?.message} />}
        </section>
      </div>
    </div>
  )
}

type Purpose = Record<string, string>

/** What the requester says of the run. */
function Words({ name, label, given, onChange }: { name: string; label: string; given: Purpose; onChange: (given: Purpose) => void }) {
  return (
    <div className="field">
      <label htmlFor={name}>{label} (optional)</label>
      <input
        id={name}
        className="input"
        maxLength={1000}
        aria-describedby={`${name}-hint`}
        autoComplete="off"
        value={given[name] ?? ''}
        onChange={(e) => onChange({ ...given, [name]: e.target.value })}
      />
      <span id={`${name}-hint`} className="hint">
        Shown to approvers.
      </span>
    </div>
  )
}

/** Nothing is wrong yet: no runbook is chosen, and none is known for what stands in the field of the ticket. */
const isOpen = (problem: Problem) => problem.code === 'runbook_not_derivable'

function Before({ runbook, checking, says }: { runbook: string | undefined; checking: boolean; says: string | undefined }) {
  return (
    <div className="panel">
      <Empty icon="runbooks" title={checking ? 'Preparing the plan…' : runbook ? 'Fill in the form to see the plan' : 'Select a runbook, or enter a ticket ID to find a matching one'}>
        {says && <p>{says}</p>}
        <p>The plan shows the commands, policy rules, required approvals and rollbacks. Nothing runs until you select Start.</p>
      </Empty>
    </div>
  )
}

function Refusal({ problem }: { problem: Problem }) {
  const session = problem.code === 'ticket_busy' ? problem.body['session_id'] : undefined
  return (
    <div role="alert">
      <Note tone="bad" icon="failed">
        {problem.message} {session !== undefined && <a href={at(`/executions/${String(session)}`)}>Open run {String(session)}</a>}
        {Object.entries(problem.errors).length > 1 && (
          <ul>
            {Object.entries(problem.errors).map(([field, messages]) => (
              <li key={field}>
                {field}: {messages.join(', ')}
              </li>
            ))}
          </ul>
        )}
      </Note>
    </div>
  )
}

const ready = (runbook: string | undefined, ticket: string, inputs: RunbookInput[], given: Record<string, string>) =>
  runbook ? inputs.every((i) => !i.required || i.default !== undefined || (given[i.name] ?? '') !== '') : ticket.trim() !== ''

/** Asks for the plan after each change of the form, once the typing pauses. */
function usePreview(body: BodyOf<'post', '/api/v1/executions/preview'>, wanted: boolean) {
  const [state, setState] = useState<{ preview?: Preview; problem?: Problem; checking: boolean }>({ checking: false })
  const text = JSON.stringify(body)
  useEffect(() => {
    if (!wanted) {
      setState({ checking: false })
      return
    }
    const over = new AbortController()
    setState((s) => ({ ...s, checking: true }))
    const timer = setTimeout(() => {
      previewOf(JSON.parse(text) as typeof body, over.signal).then(
        (preview) => setState({ preview, checking: false }),
        (e: unknown) => over.signal.aborted || setState({ problem: e as Problem, checking: false }),
      )
    }, 250)
    return () => {
      clearTimeout(timer)
      over.abort()
    }
  }, [text, wanted])
  return state
}

function useStart(body: BodyOf<'post', '/api/v1/executions'>, preview: Preview | undefined, draft: Draft) {
  const navigate = useNavigate()
  const queries = useQueryClient()
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<Problem>()
  // The same form is the same wish: pressing twice, or again after a lost answer, starts one session.
  const key = useRef({ text: '', value: '' })
  const run = async () => {
    if (!preview?.startable || busy) return
    const text = JSON.stringify(body)
    if (key.current.text !== text) key.current = { text, value: newKey() }
    setBusy(true)
    setProblem(undefined)
    try {
      const session = await post('/api/v1/executions', { params: { query: { view: 'brief' }, header: { 'Idempotency-Key': key.current.value } }, body })
      discardDraft(draft)
      void queries.invalidateQueries({ queryKey: ['sessions'] })
      await navigate({ to: '/executions/$id', params: { id: String(session.session_id) } })
    } catch (e) {
      // A refused wish may be granted later; it must not be answered from memory.
      key.current = { text: '', value: '' }
      setProblem(e as Problem)
      setBusy(false)
    }
  }
  return { busy, problem, run }
}
