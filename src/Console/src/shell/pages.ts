import type { PageIconName } from './PageIcon'

type Address =
  | '/'
  | '/executions'
  | '/investigations'
  | '/approvals'
  | '/workers'
  | '/hosts'
  | '/clusters'
  | '/credentials'
  | '/notifications'
  | '/on-call'
  | '/retention'
  | '/operations'
  | '/schedules'
  | '/hooks'
  | '/sources'
  | '/accounts'
  | '/agents'
  | '/people'
  | '/runbooks'
  | '/break-glass'
  | '/settings'
  | '/policy'
  | '/audit'
  | '/assurance'

export interface Page {
  to: Address
  name: string
  icon: PageIconName
  /** The key after `g`. */
  key: string
  /** On a phone: in the bar at the bottom. */
  first?: boolean
  /** The menu shows the page only to users who have one of these roles. */
  roles?: readonly string[]
}

/** The menu. */
export const menu: readonly Page[] = [
  { to: '/', name: 'Home', icon: 'home', key: 'g', first: true },
  { to: '/executions', name: 'Runs', icon: 'sessions', key: 's', first: true },
  { to: '/investigations', name: 'Investigations', icon: 'search', key: 'v' },
  { to: '/approvals', name: 'Approvals', icon: 'approvals', key: 'a', first: true },
  { to: '/runbooks', name: 'Runbooks', icon: 'runbooks', key: 'r', first: true },
  { to: '/hosts', name: 'Hosts', icon: 'hosts', key: 'h' },
  { to: '/clusters', name: 'Kubernetes', icon: 'clusters', key: 'n' },
  { to: '/credentials', name: 'Credentials', icon: 'accounts', key: 'd', roles: ['operator', 'admin', 'auditor'] },
  { to: '/schedules', name: 'Schedules', icon: 'schedules', key: 'c' },
  { to: '/workers', name: 'Workers', icon: 'workers', key: 'w' },
  { to: '/policy', name: 'Policy', icon: 'approvals', key: 'y', roles: ['admin', 'auditor'] },
  { to: '/audit', name: 'Audit', icon: 'audit', key: 'l', roles: ['auditor'] },
  { to: '/settings', name: 'Settings', icon: 'operations', key: 'o' },
]

/** What stands together under Settings: its own page first. */
export const settings: readonly Page[] = [
  { to: '/settings', name: 'General', icon: 'operations', key: 'o' },
  { to: '/notifications', name: 'Notifications', icon: 'bell', key: 'f' },
  { to: '/on-call', name: 'On call', icon: 'clock', key: 'q' },
  { to: '/hooks', name: 'Webhooks', icon: 'hooks', key: 'k' },
  { to: '/sources', name: 'Repositories', icon: 'runbooks', key: 'm' },
  { to: '/people', name: 'People', icon: 'person', key: 'p' },
  { to: '/agents', name: 'AI agents', icon: 'sessions', key: 'i' },
  { to: '/accounts', name: 'Service accounts', icon: 'accounts', key: 'u' },
  { to: '/break-glass', name: 'Break-glass', icon: 'glass', key: 'b' },
  { to: '/retention', name: 'Retention', icon: 'audit', key: 't', roles: ['admin', 'auditor'] },
  { to: '/operations', name: 'Advanced', icon: 'operations', key: 'z' },
]

/** Every page that has a name of its own: for keys and the palette. */
export const pages: readonly Page[] = [...menu, ...settings.slice(1), { to: '/assurance', name: 'Assurance', icon: 'assurance', key: 'e' }]
