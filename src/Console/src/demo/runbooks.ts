import type { Runbook, RunbookText } from '../api/shapes'
import type { RunbookParts, RunbookStep } from '../runbooks/steps'
import { ago, day, digestOf } from './seed'

const look = (name: string, ...command: string[]): RunbookStep => ({ name, command, blast_radius: 'low' })
const undo = (...command: string[]) => ({ command, conditions: ['failure'] })

interface DemoRunbook extends RunbookParts {
  runbook_id: string
  /** What each step prints. */
  output: string[]
  /** How likely a run fails, and at which step. */
  risk: number
  weakest: number
  versions: number
}

/** Runbooks of a made-up company, each with what its steps print. */
export const runbooks: readonly DemoRunbook[] = [
  {
    runbook_id: 'rb-disk-pressure',
    title: 'Free up disk space',
    description: 'Responds to the DiskFull alert. Deletes rotated logs and keeps the current ones.',
    owner: 'sre',
    environments: ['dev', 'staging', 'prod'],
    inputs: [{ name: 'path', type: 'string', default: '/var/log', description: 'Directory on the volume that is out of space.' }],
    prechecks: [look('Check disk usage', '/usr/bin/df', '-h', '/var/log')],
    steps: [
      { ...look('Compress old logs', '/usr/bin/gzip', '-r', '/var/log/archive'), rollback: undo('/usr/bin/gunzip', '-r', '/var/log/archive') },
      { ...look('Delete rotated logs', '/usr/bin/find', '/var/log/archive', '-mtime', '+14', '-delete'), blast_radius: 'medium', critical: true, irreversible: true },
    ],
    postchecks: [look('Verify disk usage', '/usr/bin/df', '-h', '/var/log')],
    output: ['/dev/sdb1  200G  186G   14G  93% /var/log', 'compressed 412 files', 'removed 38 files', '/dev/sdb1  200G   81G  119G  41% /var/log'],
    risk: 0.04,
    weakest: 1,
    versions: 4,
  },
  {
    runbook_id: 'rb-rolling-restart',
    title: 'Rolling restart of the web servers',
    description: 'Restarts one host at a time and waits for it to respond before moving on.',
    owner: 'web',
    environments: ['staging', 'prod'],
    prechecks: [look('Check the load balancer', '/usr/bin/curl', '-fsS', 'https://balancer.example/health')],
    steps: [
      {
        ...look('Restart the service', '/usr/bin/systemctl', 'restart', 'web.service'),
        blast_radius: 'medium',
        hosts: ['web-1', 'web-2', 'web-3'],
        connector: 'ssh',
        approval: { quorum: '1 of sre' },
        rollback: undo('/usr/bin/systemctl', 'start', 'web.service'),
      },
    ],
    postchecks: [look('Verify the health endpoint', '/usr/bin/curl', '-fsS', 'https://www.example/health')],
    output: ['3 of 3 hosts are healthy', 'web.service: active (running)', '{"status":"ok"}'],
    risk: 0.12,
    weakest: 1,
    versions: 7,
  },
  {
    runbook_id: 'rb-cert-renewal',
    title: 'Renew an expiring certificate',
    description: 'Triggered by the CertificateEndsSoon alert.',
    owner: 'security',
    environments: ['dev', 'staging', 'prod'],
    prechecks: [look('Check the expiration date', '/usr/bin/openssl', 'x509', '-in', 'service.crt', '-noout', '-enddate')],
    steps: [
      look('Issue a new certificate', '/usr/bin/openssl', 'req', '-new', '-key', 'service.key'),
      { ...look('Install the certificate', '/usr/bin/install', 'renewed.crt', 'service.crt'), blast_radius: 'medium', critical: true, rollback: undo('/usr/bin/install', 'service.crt.old', 'service.crt') },
    ],
    output: ['notAfter in 12 days', 'certificate issued for 90 days', 'installed service.crt'],
    risk: 0.02,
    weakest: 1,
    versions: 2,
  },
  {
    runbook_id: 'rb-database-failover',
    title: 'Fail over to the standby database',
    description: 'Writes are unavailable for a few seconds.',
    owner: 'dba',
    environments: ['staging', 'prod'],
    prechecks: [look('Check replication lag', '/usr/bin/psql', '-c', 'select lag from replication')],
    steps: [
      {
        ...look('Promote the standby', '/usr/bin/pg_ctl', 'promote'),
        blast_radius: 'high',
        critical: true,
        approval: { quorum: '1 of sre and 1 of dba' },
        irreversible: true,
      },
    ],
    postchecks: [look('Verify that the new primary accepts writes', '/usr/bin/psql', '-c', 'select not pg_is_in_recovery()')],
    output: ['lag: 0.2 s', 'server promoted', 't'],
    risk: 0.08,
    weakest: 0,
    versions: 3,
  },
  {
    runbook_id: 'rb-service-health',
    title: 'Check service health',
    owner: 'sre',
    environments: ['dev', 'staging', 'prod'],
    steps: [look('Query each service', '/usr/bin/curl', '-fsS', 'https://status.example/all'), look('Compare with yesterday’s results', '/usr/bin/diff', 'yesterday.json', 'today.json')],
    output: ['14 services, 14 healthy', 'no difference'],
    risk: 0.06,
    weakest: 0,
    versions: 1,
  },
  {
    runbook_id: 'rb-purge-cdn',
    title: 'Purge the CDN',
    owner: 'web',
    environments: ['staging', 'prod'],
    steps: [look('Purge the cache in every region', '/usr/bin/curl', '-fsS', '-X', 'PURGE', 'https://cdn.example/all'), look('Reload the page', '/usr/bin/curl', '-fsS', 'https://www.example/')],
    output: ['6 regions purged', '200 OK'],
    risk: 0.3,
    weakest: 0,
    versions: 5,
  },
  {
    runbook_id: 'rb-partner-keys',
    title: 'Rotate the signing keys for all payment gateways in every region and notify partners before the old keys expire',
    description: 'Partners need one day to switch to the new key.',
    owner: 'payments-platform-reliability',
    environments: ['staging', 'prod'],
    inputs: [
      { name: 'regions', type: 'string', default: 'eu-central,eu-west,us-east,us-west,ap-south' },
      { name: 'grace', type: 'string', default: '24h', description: 'How long the old keys remain valid.' },
      { name: 'notice', type: 'string', default: 'https://partners.example/keys/rotation-of-december' },
    ],
    prechecks: [look('Check that every partner has confirmed the last rotation', '/usr/bin/psql', '-c', 'select partner, confirmed_at from key_rotation order by 1')],
    steps: [
      look('Generate new keys', '/usr/bin/openssl', 'genpkey', '-algorithm', 'ed25519', '-out', 'gateway.key'),
      {
        ...look('Activate the new keys', '/usr/local/bin/gateway-keys', 'activate', '--region', 'eu-central,eu-west,us-east,us-west,ap-south', '--key', 'gateway.key', '--grace', '24h'),
        blast_radius: 'high',
        critical: true,
        approval: { quorum: '1 of sre' },
        rollback: undo('/usr/local/bin/gateway-keys', 'activate', '--previous'),
      },
    ],
    output: ['31 partners, 31 confirmed', 'generated gateway.key', 'new key active in 5 regions'],
    risk: 0.05,
    weakest: 1,
    versions: 9,
  },
  {
    runbook_id: 'rb-search-index',
    title: 'Rebuild the search index',
    owner: 'search',
    environments: ['dev', 'staging', 'prod'],
    steps: [
      look('Copy the documents', '/usr/local/bin/index', 'copy'),
      look('Build the new index', '/usr/local/bin/index', 'build'),
      look('Compare query results with the old index', '/usr/local/bin/index', 'compare'),
      { ...look('Switch to the new index', '/usr/local/bin/index', 'switch'), blast_radius: 'medium', rollback: undo('/usr/local/bin/index', 'switch', '--back') },
    ],
    output: ['1,204,511 documents', 'built 4 shards', '0 of 500 query results differ', 'the new index is serving queries'],
    risk: 0.05,
    weakest: 2,
    versions: 6,
  },
]

export const stepsOf = (runbook: RunbookParts): RunbookStep[] => [...(runbook.prechecks ?? []), ...(runbook.steps ?? []), ...(runbook.postchecks ?? [])]

/** The hosts on which a runbook acts. */
export const hostsOf = (id: string): string[] => runbooks.filter((r) => r.runbook_id === id).flatMap((r) => stepsOf(r).flatMap((s) => s.hosts ?? []))

export const documentOf = ({ output: _, risk: __, weakest: ___, versions: ____, ...document }: DemoRunbook) => document

/** A version's text. Each older one lacks a part, so that there is something to compare. */
function sourceOf(runbook: DemoRunbook, version: number): string {
  const document = documentOf(runbook)
  const missing = runbook.versions - version
  if (missing > 0) delete document.description
  if (missing > 1) delete document.postchecks
  return yamlOf(document)
}

const plainText = /^[A-Za-z/][\w ./-]*$/

function yamlOf(value: unknown, indent = ''): string {
  if (Array.isArray(value)) {
    if (value.every((v) => typeof v === 'string')) return ` [${value.map((v) => scalarOf(v)).join(', ')}]\n`
    return `\n${value.map((v) => `${indent}- ${yamlOf(v, `${indent}  `).trimStart()}`).join('')}`
  }
  if (value === null || typeof value !== 'object') return ` ${scalarOf(value)}\n`
  const lines = Object.entries(value).map(([name, v]) => `${indent}${name}:${yamlOf(v, typeof v === 'object' && !Array.isArray(v) ? `${indent}  ` : indent)}`)
  return indent === '' ? lines.join('') : `\n${lines.join('')}`
}

const scalarOf = (value: unknown): string => (typeof value === 'string' && plainText.test(value) ? value : JSON.stringify(value))

const changed = (runbook: DemoRunbook, version: number) => ago((runbook.versions - version + 1) * 19 * day)

export const summaries = (): Runbook[] =>
  runbooks.map((r) => ({
    runbook_id: r.runbook_id,
    title: r.title,
    owner: r.owner ?? null,
    version: r.versions,
    digest: digestOf(r.runbook_id + r.versions),
    environments: (r.environments ?? []) as ('dev' | 'staging' | 'prod')[],
    step_count: stepsOf(r).length,
    updated_at: changed(r, r.versions),
    updated_by: 'ada',
    retired: null,
    origin: null,
  }))

export function runbookText(id: string, asked: number | undefined): RunbookText | undefined {
  const runbook = runbooks.find((r) => r.runbook_id === id)
  const version = asked ?? runbook?.versions ?? 0
  if (!runbook || version > runbook.versions) return undefined
  return {
    runbook_id: id,
    version,
    digest: digestOf(id + version),
    content_type: 'application/yaml',
    source: sourceOf(runbook, version),
    created_at: changed(runbook, version),
    created_by: 'ada',
    runbook: documentOf(runbook) as unknown as RunbookText['runbook'],
  }
}
