import { Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { usePages } from '../api/pages'
import { get, post, type Problem } from '../api/request'
import { useMe } from '../api/session'
import type { Investigation } from '../api/wire'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'
import { Chip, Empty } from '../design/Mark'
import { type Column, Table } from '../design/Table'
import { Ago } from '../design/Time'
import { formatProfile, isGeneratedTicket } from '../executions/profiles'
import { Add, ListPage } from '../shell/ListPage'
import { useOnlyEnvironment } from '../targets/useOnlyEnvironment'
import { UserText } from '../workspace/UserText'
import './investigations.css'

const profiles = ['dev-flex', 'staging-standard', 'prod-standard', 'prod-critical'].map((p) => [p, formatProfile(p)] as const)

/** What people look into, or looked into, without a runbook. */
export function InvestigationsPage() {
  const me = useMe()
  const list = usePages(['investigations'], (cursor, signal) => get('/api/v1/investigations', { params: { query: { limit: 50, cursor, implicit: true } }, signal }))
  const columns: Column<Investigation>[] = [
    {
      name: 'Ticket',
      cell: (i) => (
        <Link to="/investigations/$id" params={{ id: String(i.investigation_id) }} data-row className="row-link">
          <UserText>{isGeneratedTicket(i.ticket_id) ? 'No ticket' : i.ticket_id}</UserText>
        </Link>
      ),
    },
    { name: 'Problem', className: 'free-text', cell: (i) => <UserText>{i.reason ?? ''}</UserText> },
    { name: 'Environment', className: 'desk', cell: (i) => formatProfile(i.environment_profile) },
    { name: 'Participants', className: 'desk', cell: (i) => <UserText>{i.people.join(', ')}</UserText> },
    { name: 'Opened', className: 'desk', cell: (i) => <Ago at={i.opened_at} /> },
    { name: 'State', cell: (i) => <Chip tone={i.closed_at ? 'calm' : 'run'}>{i.closed_at ? 'closed' : 'open'}</Chip> },
  ]
  return (
    <ListPage
      title="Investigations"
      list={list}
      tools={me.can('operator') && <Add text="New investigation" form={(close) => <Begin onClose={close} />} />}
      table={(items) => <Table kind="investigation" id={(i) => i.investigation_id} rows={items} columns={columns} className="rows" />}
      empty={
        <Empty icon="search" title="No investigations yet">
          <p>Open an investigation when no runbook covers a ticket. Your commands are checked against the same policy as runbooks and are recorded as evidence.</p>
        </Empty>
      }
    />
  )
}

function Begin({ onClose }: { onClose: () => void }) {
  const navigate = useNavigate()
  const draft = useDraft('investigation')
  const [typed, setTyped] = useDraftState(draft, 'fields', { ticket_id: '', environment_profile: '', reason: '', page: '' })
  const { environment, isLoading } = useOnlyEnvironment()
  const [inferred] = profiles.find(([, name]) => name === environment) ?? profiles[0]!
  const form = { ...typed, environment_profile: typed.environment_profile || inferred }
  const [problem, setProblem] = useState<Problem>()
  const field = (name: keyof typeof form) => ({ value: form[name], onChange: (value: string) => setTyped({ ...typed, [name]: value }), problem: problem?.errors[name]?.join(' ') })
  const save = async () => {
    const { page, ...rest } = form
    const opened = await post('/api/v1/investigations', { body: { ...rest, reason: rest.reason || undefined, ...(page.trim() && { page, page_name: 'Markdown document' }) } })
    await navigate({ to: '/investigations/$id', params: { id: String(opened.investigation_id) } })
  }
  return (
    <FormDialog
      draft={draft}
      title="New investigation"
      verb="Open investigation"
      isReady={form.ticket_id.trim() !== '' && !isLoading}
      problem={problem && Object.keys(problem.errors).length === 0 ? problem.message : null}
      save={save}
      onRefused={setProblem}
      onClose={onClose}
    >
      <Field label="Ticket" first hint="Anyone who enters the same ticket ID joins this investigation." {...field('ticket_id')} />
      <Field label="Environment" choices={profiles} {...field('environment_profile')} />
      <Field label="Problem" {...field('reason')} />
      <Field
        label="Markdown document (optional)"
        lines={6}
        hint="Paste a page from your wiki. Each command gets a Run button, and nothing runs automatically."
        {...field('page')}
      />
    </FormDialog>
  )
}
