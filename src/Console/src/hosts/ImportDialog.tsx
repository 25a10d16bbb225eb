import { useQueryClient } from '@tanstack/react-query'
import { useId, useState } from 'react'
import { asItIs, post, type Problem } from '../api/request'
import type { HostImportAnswer } from '../api/wire'
import { CredentialPicker } from '../credentials/CredentialPicker'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog, FormSection } from '../design/Form'
import { Note } from '../design/Mark'
import { problemsOf } from '../design/problems'
import { count } from '../design/text'
import { toast } from '../shell/toasts'
import { UserText } from '../workspace/UserText'
import { environments } from '../targets/fields'

const maxNames = 50

const listNames = (names: readonly string[]) => names.slice(0, maxNames).join(', ') + (names.length > maxNames ? ` and ${names.length - maxNames} more` : '')
const summarize = ({ added, changed, missing, unchanged }: HostImportAnswer) => `${added.length} added, ${changed.length} changed, ${missing.length} missing, ${unchanged} unchanged`

function Changes({ plan }: { plan: HostImportAnswer }) {
  const groups = { Add: plan.added, Change: plan.changed.map(({ name, fields }) => `${name} (${fields.join(', ')})`), 'Mark as missing': plan.missing }
  return (
    <div className="stack tight" role="status">
      <strong>Preview. Nothing is saved until you select Import.</strong>
      <dl className="facts">
        {Object.entries(groups).flatMap(([action, names]) => (names.length === 0 ? [] : [<dt key={action}>{action}</dt>, <dd key={`${action} names`}>{listNames(names)}</dd>]))}
        <dt>Unchanged</dt>
        <dd>{count(plan.unchanged, 'host')}</dd>
      </dl>
      {plan.warnings.slice(0, 20).map((warning, n) => (
        <Note key={n} tone="wait">
          <UserText>{warning}</UserText>
        </Note>
      ))}
    </div>
  )
}

/** Imports an inventory file in two steps: a dry run that shows the changes, then the import itself. */
export function ImportDialog({ onClose }: { onClose: () => void }) {
  const id = useId()
  const queries = useQueryClient()
  const [file, setFile] = useState<File>()
  const draft = useDraft('host-import')
  const [fields, setFields] = useDraftState(draft, 'fields', { source: '', environment: 'dev', user: '', key_credential: '', key_exchange: '', environment_map: '', adopt: '', allow_missing: '' })
  const [plan, setPlan] = useState<HostImportAnswer>()
  const [refused, setRefused] = useState<Problem>()
  const wrong = problemsOf(refused, fields)
  const change = (changed: Partial<typeof fields>) => {
    setFields((current) => ({ ...current, ...changed }))
    setPlan(undefined)
  }
  const bind = (name: keyof typeof fields) => ({ value: fields[name], problem: wrong.at[name], onChange: (value: string) => change({ [name]: value }) })
  const send = async () => {
    if (!file) return
    setRefused(undefined)
    // Content detection can mistake a CSV file for an Ansible inventory.
    const format = /\.[ct]sv$/i.test(file.name) ? 'csv' : undefined
    const query = { ...fields, key_exchange: fields.key_exchange.trim() || undefined, format, adopt: !!fields.adopt, allow_missing: !!fields.allow_missing, dry_run: !plan }
    const result = await post('/api/v1/hosts/import', { params: { query }, ...asItIs(file, 'application/octet-stream') })
    if (result.dry_run) return setPlan(result)
    await queries.invalidateQueries({ queryKey: ['hosts'] })
    toast('ok', 'completed', `Hosts imported: ${summarize(result)}.`)
    onClose()
  }
  return (
    <FormDialog draft={draft} wide title="Import hosts" verb={plan ? 'Import' : 'Preview'} isReady={!!file} problem={wrong.other} save={send} onRefused={setRefused} onClose={onClose}>
      {plan && <Changes plan={plan} />}
      <FormSection title="File">
        <div className="field">
          <label htmlFor={id}>Inventory file</label>
          <input
            id={id}
            type="file"
            className="input"
            data-first
            onChange={(e) => {
              setFile(e.target.files?.[0])
              change({ source: e.target.files?.[0]?.name ?? '' })
            }}
          />
          <span className="hint">Ansible inventory, SSH config, CSV or JSON. If the inventory has host_vars or group_vars, use cavra host import, which reads them.</span>
        </div>
        <Field label="Source name" mono hint="If you reuse a source name, hosts from the earlier import that are not in this file are marked as missing" {...bind('source')} />
      </FormSection>
      <FormSection title="Defaults for values that the file does not set">
        <Field label="Environment" choices={environments.map((e) => [e, e])} {...bind('environment')} />
        <Field label="User" mono {...bind('user')} />
        <CredentialPicker label="SSH key" environment={fields.environment} {...bind('key_credential')} />
      </FormSection>
      <FormSection title="Advanced" collapsed={!refused}>
        <Field label="If hosts already exist in another source" choices={[['', 'Reject the import'], ['yes', 'Move them to this source']]} {...bind('adopt')} />
        <Field label="If more than half of this source’s hosts are missing from the file" choices={[['', 'Reject the import'], ['yes', 'Import anyway']]} {...bind('allow_missing')} />
        <Field label="Environment names (optional)" mono hint="Maps environment names in the file to Cavra environments, e.g. test=staging, qa=staging" {...bind('environment_map')} />
        <Field label="Key exchange (optional)" mono hint="SSH algorithms for hosts that have none in the file, e.g. curve25519-sha256 (faster, but not quantum-resistant)" {...bind('key_exchange')} />
      </FormSection>
    </FormDialog>
  )
}
