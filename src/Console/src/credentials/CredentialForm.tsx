import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { asItIs, Problem, put } from '../api/request'
import type { Credential } from '../api/wire'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'
import { problemsOf } from '../design/problems'
import { environments, normalizeValue, sourceNames } from './credentials'
import { SecretField } from './SecretField'

interface Props {
  /** The value to replace. Without it, the form adds a value and never overwrites one. */
  replaces?: Credential | undefined
  /** The credential that gets a value for another environment. */
  id?: string
  environment?: string | undefined
  onClose: () => void
  onDone: (saved: Credential) => void
}

/** Adds a credential or replaces its value for one environment. */
export function CredentialForm({ replaces: current, id = current?.credential_id, environment, onClose, onDone }: Props) {
  const queries = useQueryClient()
  const draft = useDraft(`credential/${id ?? ''}/${current?.scope ?? environment ?? ''}/${!!current}`, current)
  const replaces = draft.opened
  const [fields, setFields] = useDraftState(draft, 'fields', {
    id: id ?? '',
    scope: replaces?.scope ?? environment ?? 'dev',
    source: (replaces?.source ?? 'local') as string,
    vault_mount: replaces?.vault_mount ?? '',
    vault_path: replaces?.vault_path ?? '',
    vault_field: replaces?.vault_field ?? '',
    capability: replaces?.capability ?? '',
  })
  const [value, setValue] = useState<string | File>('')
  const [refused, setRefused] = useState<Problem>()
  const wrong = problemsOf(refused, { ...fields, value })
  const [name, isLocal] = [fields.id.trim(), fields.source === 'local']

  const save = async () => {
    const { scope, source, vault_mount, vault_path, vault_field, capability } = fields
    const vault = isLocal ? {} : { vault_mount: vault_mount.trim(), vault_path: vault_path.trim(), vault_field: source === 'vault_kv' ? vault_field.trim() : '' }
    const body = !isLocal ? '' : typeof value === 'string' ? normalizeValue(value) : value
    const saved = await put('/api/v1/credentials/{id}', {
      params: { path: { id: name }, query: { scope, source, capability: capability.trim(), ...vault } },
      ...asItIs(body, 'application/octet-stream', { 'If-Match': `"${replaces?.version ?? 0}"` }),
    }).catch((e: unknown) => {
      if (replaces || !(e instanceof Problem) || e.code !== 'version_conflict') throw e
      throw new Problem(e.status, { detail: `${name} already has a value for ${scope}. To change it, open the credential and select Replace.` })
    })
    await queries.invalidateQueries({ queryKey: ['credentials'] })
    onDone(saved)
  }
  const bind = (field: keyof typeof fields) => ({
    value: fields[field],
    problem: wrong.at[field],
    onChange: (text: string) => setFields((earlier) => ({ ...earlier, [field]: text })),
  })

  return (
    <FormDialog
      draft={draft}
      title={replaces ? `Replace ${id} in ${replaces.scope}` : id ? `Add a value to ${id}` : 'Add credential'}
      verb={replaces ? 'Replace' : 'Add'}
      isReady={name !== '' && (!isLocal || value !== '')}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      {!id && <Field label="ID" mono first hint="The name that runbooks and hosts use to refer to this credential, such as deploy-key" {...bind('id')} />}
      {!replaces && <Field label="Environment" hint="Only runs in this environment can use the value" choices={environments.map((e) => [e, e])} {...bind('scope')} />}
      <Field label="Stored in" choices={Object.entries(sourceNames)} {...bind('source')} />
      {isLocal ? (
        <SecretField value={value} onChange={setValue} problem={wrong.at.value} first={!!id} />
      ) : (
        <>
          <Field label="Vault mount" mono hint="Mount path of the secrets engine, such as secret or database" {...bind('vault_mount')} />
          <Field label={fields.source === 'vault_kv' ? 'Secret path' : 'Database role'} mono {...bind('vault_path')} />
          {fields.source === 'vault_kv' && <Field label="Field" mono hint="The key to read from the secret, such as password" {...bind('vault_field')} />}
        </>
      )}
      <Field label="Required worker capability (optional)" mono hint="Only workers that have this capability can use the value" {...bind('capability')} />
    </FormDialog>
  )
}
