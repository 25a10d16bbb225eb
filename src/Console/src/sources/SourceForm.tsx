import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Problem, put } from '../api/request'
import type { Source } from '../api/shapes'
import { Field, FormDialog } from '../design/Form'
import { problemsOf as atFields } from '../design/problems'

const entries = [
  { name: 'url', label: 'Repository URL', hint: 'https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH' },
  { name: 'ref', label: 'Branch or tag' },
  { name: 'path', label: 'Directory (optional)', hint: 'Default: the whole repository' },
  { name: 'credential', label: 'Credential (optional)', hint: 'ID of a credential with read access: a token, user:token or an SSH key' },
  { name: 'host_keys', label: 'Host keys (SSH only)', hint: 'One per line, in known_hosts format without the hostname', lines: true },
  { name: 'signers', label: 'Allowed signers (optional)', hint: 'Sync only commits signed by these keys. Use the OpenSSH allowed signers format or PGP public keys.', lines: true },
  { name: 'inventory', label: 'Inventory (optional)', hint: 'Path to an inventory file in the repository' },
  { name: 'environment', label: 'Default environment for hosts', hint: 'Used when the inventory does not set one: dev, staging or prod' },
  { name: 'user', label: 'Default user for hosts', hint: 'Used when the inventory does not set one' },
  { name: 'key_credential', label: 'Default SSH key for hosts', hint: 'ID of the credential to use for hosts that have no key yet' },
  { name: 'policy', label: 'Policy (optional)', hint: 'Path to a policy file in the repository. An admin must accept each change.' },
] as const

type Name = 'name' | (typeof entries)[number]['name']

const textOf = (source: Source | undefined): Record<Name, string> => ({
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
  policy: source?.policy ?? '',
})

/** Adds a source, or changes the one that is given. */
export function SourceForm({ source, onClose, onDone }: { source?: Source; onClose: () => void; onDone: (source: Source) => void }) {
  const queries = useQueryClient()
  const [fields, setFields] = useState(() => textOf(source))
  const [refused, setRefused] = useState<Problem>()
  const wrong = atFields(refused, fields, { ofCode: { unknown_credential: 'credential' } })
  const save = async () => {
    const { name, host_keys, ...texts } = fields
    const given = Object.fromEntries(Object.entries(texts).filter(([, value]) => value.trim() !== ''))
    const body = { ...given, url: texts.url.trim(), host_keys: host_keys.split('\n').filter((key) => key.trim() !== ''), every_seconds: source?.every_seconds ?? 60, version: source?.version ?? 0 }
    const saved = await put('/api/v1/sources/{id}', { params: { path: { id: name.trim() } }, body })
    void queries.invalidateQueries({ queryKey: ['sources'] })
    void queries.invalidateQueries({ queryKey: ['source', saved.name] })
    onDone(saved)
  }
  const field = (name: Name, rest: { label: string; hint?: string; lines?: boolean }) => (
    <Field key={name} {...rest} mono first={name === 'name'} value={fields[name]} problem={wrong.at[name]} onChange={(value) => setFields((f) => ({ ...f, [name]: value }))} />
  )
  return (
    <FormDialog
      title={source ? `Edit ${source.name}` : 'Add repository'}
      verb={source ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== '' && fields.url.trim() !== ''}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      {!source && field('name', { label: 'Name' })}
      {entries.map(({ name, ...rest }) => field(name, rest))}
    </FormDialog>
  )
}
