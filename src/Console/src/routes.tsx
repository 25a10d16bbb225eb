import { createHashHistory, createRootRoute, createRoute, createRouter, lazyRouteComponent } from '@tanstack/react-router'
import { base } from './api/base'
import { patiently } from './api/connection'
import { parseSearch, reading, stringifySearch, text, whole } from './api/search'
import { isDemo } from './demo/mode'
import { Empty } from './design/Mark'
import { Shell } from './shell/Shell'
import { PageProblem } from './shell/PageProblem'

// The first part of each path is also known to the server (ConsolePages/WebConsoleMiddleware.cs), which sends this script for it.

const root = createRootRoute({ component: Shell, errorComponent: PageProblem, notFoundComponent: () => <Empty icon="search" title="Page not found" /> })
const home = createRoute({ getParentRoute: () => root, path: '/', component: lazyRouteComponent(() => patiently(() => import('./home/HomePage')), 'HomePage') })

const sessions = createRoute({
  getParentRoute: () => root,
  path: '/executions',
  validateSearch: reading({
    text,
    state: text,
    environment: text,
    ticket: text,
    by: text,
    source: text,
    runbook: text,
    worker: text,
    host: text,
    show: text,
    when: text,
    from: text,
    to: text,
  }),
  component: lazyRouteComponent(() => patiently(() => import('./executions/SessionsPage')), 'SessionsPage'),
})

const start = createRoute({
  getParentRoute: () => root,
  path: '/executions/new',
  validateSearch: reading({ runbook: text, ticket: text, profile: text, hosts: text, again: whole }),
  component: lazyRouteComponent(() => patiently(() => import('./executions/StartPage')), 'StartPage'),
})

const compare = createRoute({
  getParentRoute: () => root,
  path: '/executions/compare',
  validateSearch: reading({ a: whole, b: whole }),
  component: lazyRouteComponent(() => patiently(() => import('./executions/compare/ComparePage')), 'ComparePage'),
})

const session = createRoute({
  getParentRoute: () => root,
  path: '/executions/$id',
  validateSearch: reading({ tab: text, step: whole, host: text, line: whole, event: whole, at: whole, question: whole }),
  component: lazyRouteComponent(() => patiently(() => import('./workspace/WorkspacePage')), 'WorkspacePage'),
})

const investigations = createRoute({
  getParentRoute: () => root,
  path: '/investigations',
  component: lazyRouteComponent(() => patiently(() => import('./investigations/InvestigationsPage')), 'InvestigationsPage'),
})
const investigation = createRoute({
  getParentRoute: () => root,
  path: '/investigations/$id',
  component: lazyRouteComponent(() => patiently(() => import('./investigations/InvestigationPage')), 'InvestigationPage'),
})

const ticket = createRoute({
  getParentRoute: () => root,
  path: '/tickets',
  validateSearch: reading({ id: text }),
  component: lazyRouteComponent(() => patiently(() => import('./investigations/TicketPage')), 'TicketPage'),
})

const approvals = createRoute({
  getParentRoute: () => root,
  path: '/approvals',
  validateSearch: reading({ show: text, request: text }),
  component: lazyRouteComponent(() => patiently(() => import('./approvals/ApprovalsPage')), 'ApprovalsPage'),
})
const workers = createRoute({ getParentRoute: () => root, path: '/workers', component: lazyRouteComponent(() => patiently(() => import('./workers/WorkersPage')), 'WorkersPage') })
const hosts = createRoute({
  getParentRoute: () => root,
  path: '/hosts',
  validateSearch: reading({ text, label: text, environment: text, missing: text }),
  component: lazyRouteComponent(() => patiently(() => import('./hosts/HostsPage')), 'HostsPage'),
})
const clusters = createRoute({ getParentRoute: () => root, path: '/clusters', component: lazyRouteComponent(() => patiently(() => import('./clusters/ClustersPage')), 'ClustersPage') })
const cluster = createRoute({ getParentRoute: () => root, path: '/clusters/$name', component: lazyRouteComponent(() => patiently(() => import('./clusters/ClusterPage')), 'ClusterPage') })
const databases = createRoute({
  getParentRoute: () => root,
  path: '/databases',
  component: lazyRouteComponent(() => patiently(() => import('./databases/DatabasesPage')), 'DatabasesPage'),
})
const database = createRoute({
  getParentRoute: () => root,
  path: '/databases/$name',
  component: lazyRouteComponent(() => patiently(() => import('./databases/DatabasePage')), 'DatabasePage'),
})
const clouds = createRoute({
  getParentRoute: () => root,
  path: '/clouds',
  component: lazyRouteComponent(() => patiently(() => import('./clouds/CloudsPage')), 'CloudsPage'),
})
const cloud = createRoute({
  getParentRoute: () => root,
  path: '/clouds/$name',
  component: lazyRouteComponent(() => patiently(() => import('./clouds/CloudPage')), 'CloudPage'),
})
const host = createRoute({ getParentRoute: () => root, path: '/hosts/$name', component: lazyRouteComponent(() => patiently(() => import('./hosts/HostPage')), 'HostPage') })
const credentials = createRoute({ getParentRoute: () => root, path: '/credentials', validateSearch: reading({ id: text }), component: lazyRouteComponent(() => patiently(() => import('./credentials/CredentialsPage')), 'CredentialsPage') })
const notifications = createRoute({ getParentRoute: () => root, path: '/notifications', component: lazyRouteComponent(() => patiently(() => import('./notifications/NotificationsPage')), 'NotificationsPage') })
const onCall = createRoute({ getParentRoute: () => root, path: '/on-call', component: lazyRouteComponent(() => patiently(() => import('./oncall/OnCallPage')), 'OnCallPage') })
const retention = createRoute({ getParentRoute: () => root, path: '/retention', component: lazyRouteComponent(() => patiently(() => import('./retention/RetentionPage')), 'RetentionPage') })
const schedules = createRoute({
  getParentRoute: () => root,
  path: '/schedules',
  validateSearch: reading({ name: text }),
  component: lazyRouteComponent(() => patiently(() => import('./schedules/SchedulesPage')), 'SchedulesPage'),
})
const hooks = createRoute({
  getParentRoute: () => root,
  path: '/hooks',
  validateSearch: reading({ name: text }),
  component: lazyRouteComponent(() => patiently(() => import('./hooks/HooksPage')), 'HooksPage'),
})
const sources = createRoute({
  getParentRoute: () => root,
  path: '/sources',
  validateSearch: reading({ name: text }),
  component: lazyRouteComponent(() => patiently(() => import('./sources/SourcesPage')), 'SourcesPage'),
})
const accounts = createRoute({
  getParentRoute: () => root,
  path: '/accounts',
  validateSearch: reading({ name: text }),
  component: lazyRouteComponent(() => patiently(() => import('./accounts/AccountsPage')), 'AccountsPage'),
})
const agents = createRoute({ getParentRoute: () => root, path: '/agents', component: lazyRouteComponent(() => patiently(() => import('./agents/AgentsPage')), 'AgentsPage') })
const people = createRoute({
  getParentRoute: () => root,
  path: '/people',
  validateSearch: reading({ text }),
  component: lazyRouteComponent(() => patiently(() => import('./people/PeoplePage')), 'PeoplePage'),
})
const runbooks = createRoute({ getParentRoute: () => root, path: '/runbooks', validateSearch: reading({ text, tag: text, owner: text, folder: text, archived: text }), component: lazyRouteComponent(() => patiently(() => import('./runbooks/RunbooksPage')), 'RunbooksPage') })
const runbook = createRoute({
  getParentRoute: () => root,
  path: '/runbooks/$id',
  validateSearch: reading({ tab: text, version: whole, against: whole, edit: text }),
  component: lazyRouteComponent(() => patiently(() => import('./runbooks/RunbookPage')), 'RunbookPage'),
})
const glass = createRoute({ getParentRoute: () => root, path: '/break-glass', component: lazyRouteComponent(() => patiently(() => import('./settings/BreakGlassPage')), 'BreakGlassPage') })
const settings = createRoute({ getParentRoute: () => root, path: '/settings', component: lazyRouteComponent(() => patiently(() => import('./settings/SettingsPage')), 'SettingsPage') })
const operations = createRoute({ getParentRoute: () => root, path: '/operations', component: lazyRouteComponent(() => patiently(() => import('./settings/SettingsPage')), 'AdvancedPage') })
const audit = createRoute({
  getParentRoute: () => root,
  path: '/audit',
  validateSearch: reading({
    tab: text,
    text,
    actor: text,
    action: text,
    object: text,
    outcome: text,
    environment: text,
    show: text,
    from: text,
    to: text,
  }),
  component: lazyRouteComponent(() => patiently(() => import('./audit/AuditPage')), 'AuditPage'),
})
const policy = createRoute({ getParentRoute: () => root, path: '/policy', validateSearch: reading({ tab: text, line: whole }), component: lazyRouteComponent(() => patiently(() => import('./policy/PolicyPage')), 'PolicyPage') })
const access = createRoute({ getParentRoute: () => root, path: '/access', component: lazyRouteComponent(() => patiently(() => import('./access/AccessPage')), 'AccessPage') })
const assurance = createRoute({
  getParentRoute: () => root,
  path: '/assurance',
  validateSearch: reading({ part: text, kind: text, provider: text, schedule: text, state: text, source: text, level: text, success: text }),
  component: lazyRouteComponent(() => patiently(() => import('./assurance/AssurancePage')), 'AssurancePage'),
})

export const router = createRouter({
  // Any web server shows the demo, also one that knows a single page.
  ...(isDemo ? { history: createHashHistory() } : {}),
  basepath: base,
  routeTree: root.addChildren([
    home, sessions, start, compare, session, investigations, investigation, ticket, approvals, workers,
    hosts, host, clusters, cluster, databases, database, clouds, cloud, credentials,
    notifications, onCall, retention, schedules, hooks, sources, accounts, agents, people,
    runbooks, runbook, glass, settings, operations, policy, access, audit, assurance,
  ]),
  parseSearch,
  stringifySearch,
  defaultPreload: 'intent',
  defaultErrorComponent: PageProblem,
})

declare module '@tanstack/react-router' {
  interface Register {
    router: typeof router
  }
}
