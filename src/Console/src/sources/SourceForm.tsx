import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Problem, put } from '../api/request'
import type { Source } from '../api/shapes'
import { CredentialPicker } from '../credentials/CredentialPicker'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog, FormSection } from '../design/Form'
import { problemsOf as atFields } from '../design/problems'

const textOf = (source: Source | undefined) => ({
  name: source?.name ?? '',
  url: source?.url ?? '',
  ref: source?.ref ?? 'main',
  path: source?.path ?? '',
  credential: source?.credential ?? '',
  host_keys: source?.host_keys.join('\n') ?? '',
  signers: source?.signers ?? '',
  inventory: source?.inventory ?? '',
  environment: source?.environment ?? '',
  user: source?.user ?? '',
  key_credential: source?.key_credential ?? '',
  adopt: source?.adopt ? 'yes' : '',
  policy: source?.policy ?? '',
})

/** Adds a source, or changes the one that is given. */
export function SourceForm({ source: current, onClose, onDone }: { source?: Source; onClose: () => void; onDone: (source: Source) => void }) {
  const queries = useQueryClient()
  const draft = useDraft(`source/${current?.name ?? ''}`, current)
  const source = draft.opened
  const [fields, setFields] = useDraftState(draft, 'fields', () => textOf(source))
  const [refused, setRefused] = useState<Problem>()
  const wrong = atFields(refused, fields, { ofCode: { unknown_credential: 'credential' } })
  const save = async () => {
    const { name, host_keys, adopt, ...texts } = fields
    const given = Object.fromEntries(Object.entries(texts).filter(([, value]) => value.trim() !== ''))
    const body = { ...given, url: texts.url.trim(), adopt: !!adopt, host_keys: host_keys.split('\n').filter((key) => key.trim() !== ''), every_seconds: source?.every_seconds ?? 60, version: source?.version ?? 0 }
    const saved = await put('/api/v1/sources/{id}', { params: { path: { id: name.trim() } }, body })
    void queries.invalidateQueries({ queryKey: ['sources'] })
    void queries.invalidateQueries({ queryKey: ['source', saved.name] })
    onDone(saved)
  }
  const bind = (name: keyof typeof fields) => ({ value: fields[name], problem: wrong.at[name], onChange: (value: string) => setFields((f) => ({ ...f, [name]: value })) })
  const areUnused = (...names: (keyof typeof fields)[]) => names.every((name) => fields[name] === '' && !wrong.at[name])
  return (
    <FormDialog
      draft={draft}
      wide
      title={source ? `Edit ${source.name}` : 'Add repository'}
      verb={source ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== '' && fields.url.trim() !== ''}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      <FormSection title="Repository">
        {!source && <Field label="Name" mono first {...bind('name')} />}
        <Field label="Repository URL" mono hint="https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH. A Git server on a private network must be listed in CAVRA_CONNECTORS__ALLOW_PRIVATE on the Cavra server." {...bind('url')} />
        <Field label="Branch or tag" mono {...bind('ref')} />
        <Field label="Directory (optional)" mono hint="Default: the whole repository" {...bind('path')} />
        <CredentialPicker label="Credential (optional)" hint="A credential with read access: a token, user:token or an SSH key" {...bind('credential')} />
        {(/^ssh:|^[^/]+@[^/]+:/.test(fields.url.trim()) || !areUnused('host_keys')) && <Field label="Host keys (SSH only)" lines hint="One per line, as ssh-keyscan prints them" {...bind('host_keys')} />}
      </FormSection>
      <FormSection title="Sync hosts from an inventory" collapsed={areUnused('inventory', 'environment', 'user', 'key_credential', 'adopt')}>
        <Field label="Inventory (optional)" mono hint="Path to an inventory file in the repository" {...bind('inventory')} />
        <Field label="Default environment for hosts" hint="Used when the inventory does not set one" choices={['', 'dev', 'staging', 'prod'].map((e) => [e, e || 'None'])} {...bind('environment')} />
        <Field label="Default user for hosts" mono hint="Used when the inventory does not set one" {...bind('user')} />
        <CredentialPicker label="Default SSH key for hosts" environment={fields.environment} hint="Used for hosts that have no key yet" {...bind('key_credential')} />
        <Field label="If hosts already exist" choices={[['', 'Reject the commit'], ['yes', 'Take them over']]} {...bind('adopt')} />
      </FormSection>
      <FormSection title="Policy and signed commits" collapsed={areUnused('policy', 'signers')}>
        <Field label="Policy (optional)" mono hint="Path to a policy file in the repository. An admin must accept each change." {...bind('policy')} />
        <Field label="Allowed signers (optional)" lines hint="Sync only commits signed by these keys. Use the OpenSSH allowed signers format or PGP public keys." {...bind('signers')} />
      </FormSection>
    </FormDialog>
  )
}
