import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Problem, put } from '../api/request'
import type { Host } from '../api/shapes'
import { CredentialPicker } from '../credentials/CredentialPicker'
import { Field, FormDialog, FormSection } from '../design/Form'
import { bodyOf, environments, fieldsOf, type HostFields, problemsOf } from './fields'

const advanced = ['jump_host', 'become_credential', 'key_exchange', 'host_keys'] as const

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
  const bind = (name: keyof HostFields) => ({ value: fields[name], problem: wrong.at[name], onChange: (value: string) => setFields((f) => ({ ...f, [name]: value })) })
  return (
    <FormDialog
      wide
      title={host ? `Edit ${host.name}` : 'Add host'}
      verb={host ? 'Save' : 'Add'}
      isReady={fields.name.trim() !== ''}
      problem={wrong.other}
      save={save}
      onRefused={setRefused}
      onClose={onClose}
    >
      <FormSection title="Host">
        {!host && <Field label="Name" mono first {...bind('name')} />}
        <Field label="Environment" hint="Only runs in this environment can use the host" choices={environments.map((e) => [e, e])} {...bind('environment')} />
        <Field label="Address (optional)" mono hint="Hostname or IP address (default: the host’s name)" {...bind('address')} />
        <Field label="Port" mono {...bind('port')} />
        <Field label="Labels (optional)" lines hint="One per line, e.g. role=web. Runbooks select hosts by label." {...bind('labels')} />
      </FormSection>
      <FormSection title="Login">
        <Field label="User" mono hint="SSH login user" {...bind('user')} />
        <Field label="Authentication" hint={fields.certificate === 'yes' ? 'The host must trust Cavra’s SSH certificate authority. For setup instructions, run “cavra host ca”.' : undefined} choices={[['no', 'Saved SSH key'], ['yes', 'Short-lived SSH certificate']]} {...bind('certificate')} />
        {(fields.certificate === 'no' || fields.key_credential !== '') && <CredentialPicker label="SSH key" environment={fields.environment} hint="The credential that holds the private key" {...bind('key_credential')} />}
        {(fields.certificate === 'yes' || fields.login_from !== '') && <Field label="Allowed source addresses (optional)" mono hint="Addresses from which the host accepts certificates, e.g. 192.0.2.7,198.51.100.0/24" {...bind('login_from')} />}
        <Field label="Login profile" hint="If loaded, SSH steps get the variables that /etc/profile and the user’s profile export, such as PATH" choices={[['no', 'Not loaded'], ['yes', 'Loaded']]} {...bind('login_profile')} />
      </FormSection>
      <FormSection title="Advanced" collapsed={fields.become_method === 'sudo' && advanced.every((name) => fields[name] === '' && !wrong.at[name])}>
        <Field label="Privilege escalation" hint="Used in steps that set “become”" choices={['sudo', 'doas'].map((m) => [m, m])} {...bind('become_method')} />
        <CredentialPicker label="Sudo password (optional)" environment={fields.environment} hint="The credential that holds the password, if sudo requires one" {...bind('become_credential')} />
        <Field label="Jump host (optional)" mono hint="Another host in the inventory to connect through" {...bind('jump_host')} />
        <Field label="Key exchange (optional)" mono hint="Comma-separated SSH algorithms (default: OpenSSH’s list). curve25519-sha256 is faster, but not quantum-resistant." {...bind('key_exchange')} />
        <Field label="Host keys" lines hint="One per line, in known_hosts format. You can also fetch the keys after you add the host." {...bind('host_keys')} />
      </FormSection>
    </FormDialog>
  )
}
