import { type BodyOf, get, put, remove } from '../api/request'
import type { Host } from '../api/shapes'
import definitions from '../targets/definitions.json'
import type { TargetKind } from '../targets/kind'

const path = '/api/v1/hosts/{id}'
const certificateHint = 'The host must trust Cavra’s SSH certificate authority. For setup instructions, run “cavra host ca”.'

const getHostName = (host: string | { host: string }): string => (typeof host === 'string' ? host : host.host)

const splitHosts = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean)

export const hostKind: TargetKind<Host> = {
  noun: 'host',
  title: 'Hosts',
  listPath: '/hosts',
  itemPath: '/hosts/$name',
  listKey: 'hosts',
  itemKey: 'host',
  exampleCommand: 'Command or query, such as uptime',
  invalidTargetCode: 'hosts_invalid',
  readName: (step) => step.hosts?.map(getHostName).join(' '),
  toCommandFields: (names) => ({ hosts: splitHosts(names) }),
  fields: definitions.host,
  sections: [
    {
      title: 'Host',
      inputs: {
        environment: { hint: 'Only runs in this environment can use the host' },
        address: {
          label: 'Address (optional)',
          hint: 'Hostname or IP address (default: the host’s name)',
          getDefault: (values) => values['name']?.trim(),
        },
        port: { hint: undefined },
        labels: { hint: 'One per line, e.g. role=web. Runbooks select hosts by label.' },
      },
    },
    {
      title: 'Login',
      inputs: {
        user: { hint: 'SSH login user' },
        certificate: {
          label: 'Authentication',
          hint: (values) => (values['certificate'] === 'true' ? certificateHint : undefined),
          flagTexts: ['Saved SSH key', 'Short-lived SSH certificate'],
        },
        key_credential: {
          label: 'SSH key',
          hint: 'The credential that holds the private key',
          isVisible: (values) => values['certificate'] !== 'true' || values['key_credential'] !== '',
        },
        login_from: {
          label: 'Allowed source addresses (optional)',
          hint: 'Addresses from which the host accepts certificates, e.g. 192.0.2.7,198.51.100.0/24',
          isVisible: (values) => values['certificate'] === 'true' || values['login_from'] !== '',
        },
        login_profile: {
          hint: 'If loaded, SSH steps get the variables that /etc/profile and the user’s profile export, such as PATH',
          flagTexts: ['Not loaded', 'Loaded'],
        },
      },
    },
    {
      title: 'Advanced',
      isCollapsible: true,
      inputs: {
        become_method: { label: 'Privilege escalation', hint: 'Used in steps that set “become”' },
        become_credential: { label: 'Sudo password (optional)', hint: 'The credential that holds the password, if sudo requires one' },
        jump_host: { hint: 'Another host in the inventory to connect through' },
        key_exchange: { hint: 'Comma-separated SSH algorithms (default: OpenSSH’s list). curve25519-sha256 is faster, but not quantum-resistant.' },
        host_keys: { label: 'Host keys', hint: 'One per line, in known_hosts format. You can also fetch the keys after you add the host.' },
      },
    },
  ],
  fieldByErrorCode: { jump_host_invalid: 'jump_host', unknown_credential: 'key_credential', credential_scope: 'key_credential' },
  collection: 'hosts',
  describeRemoval: () => 'New runs can no longer select this host. Nothing changes on the machine itself.',
  list: async (limit, signal) => (await get('/api/v1/hosts', { params: { query: { limit } }, signal })).items,
  load: (id, signal) => get(path, { params: { path: { id } }, signal }),
  save: (id, body) => put(path, { params: { path: { id } }, body: body as BodyOf<'put', typeof path> }),
  remove: (id) => remove(path, { params: { path: { id } } }),
}
