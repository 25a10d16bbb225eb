import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Problem, put } from '../api/request'
import type { Host } from '../api/shapes'
import { Field, FormDialog } from '../design/Form'
import { bodyOf, environments, fieldsOf, type HostFields, problemsOf } from './fields'

interface Entry {
  name: keyof HostFields
  label: string
  hint?: string
  lines?: boolean
  choices?: readonly (readonly [string, string])[]
}

const entries: readonly Entry[] = [
  { name: 'environment', label: 'Environment', hint: 'Only runs in this environment can use the host', choices: environments.map((e) => [e, e]) },
  { name: 'address', label: 'Address (optional)', hint: 'Hostname or IP address (default: the host’s name)' },
  { name: 'user', label: 'User', hint: 'SSH login user' },
  { name: 'port', label: 'Port' },
  { name: 'key_credential', label: 'SSH key', hint: 'ID of the credential that holds the private key. Steps need a key or a certificate to log in.' },
  { name: 'certificate', label: 'Log in with a certificate', hint: 'Uses a short-lived SSH certificate instead of a saved key. The certificate expires after a few minutes and is valid only for the approved script. See “cavra host ca”.', choices: ['no', 'yes'].map((c) => [c, c]) },
  { name: 'login_from', label: 'Allowed source addresses (optional)', hint: 'Addresses from which the host accepts certificates, e.g. 192.0.2.7,198.51.100.0/24' },
  { name: 'jump_host', label: 'Jump host (optional)', hint: 'Another host in the inventory to connect through' },
  { name: 'become_method', label: 'Privilege escalation', hint: 'Method used to switch to root or another user in steps that set “become”', choices: ['sudo', 'doas'].map((m) => [m, m]) },
  { name: 'become_credential', label: 'Sudo password (optional)', hint: 'ID of the credential that holds the password, if sudo requires one' },
  { name: 'labels', label: 'Labels (optional)', hint: 'One per line, e.g. role=web. Runbooks select hosts by label.', lines: true },
  { name: 'host_keys', label: 'Host keys', hint: 'One per line, in known_hosts format. Steps cannot connect without a host key. Run “cavra host scan” to fetch the keys.', lines: true },
]

/** Adds a host, or changes the one that is given. What the API refuses is said at its field. */
export function HostForm({ host, onClose, onDone }: { host?: Host; onClose: () => void; onDone: (host: Host) => void }) {
  const queries = useQueryClient()
  const [fields, setFields] = useState(() => fieldsOf(host))
  const [refused, setRefused] = useState<Problem>()
  const wrong = problemsOf(refused, fields)
  const save = async () => {
    const saved = await put('/api/v1/hosts/{id}', { params: { path: { id: fields.name.trim() } }, body: bodyOf(fields, host?.version ?? 0) })
    void queries.invalidateQueries({ queryKey: ['hosts'] })
    queries.setQueryData(['host', saved.name], saved)
    onDone(saved)
  }
  const field = ({ name, ...entry }: Entry) => (
    <Field key={name} {...entry} mono first={name === 'name'} value={fields[name]} problem={wrong.at[name]} onChange={(value) => setFields((f) => ({ ...f, [name]: value }))} />
  )
  return (
    <FormDialog
      title={host ? `Edit ${host.name}` : 'Add host'}
      verb={host ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== ''}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      {!host && field({ name: 'name', label: 'Name' })}
      {entries.map(field)}
    </FormDialog>
  )
}
