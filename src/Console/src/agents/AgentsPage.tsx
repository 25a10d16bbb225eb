import { useMe } from '../api/session'
import { AgentStop, StoppedAgents } from '../accounts/AgentStop'
import { Proposals } from './Proposals'
import { Requests } from './Requests'
import './agents.css'

/** What AI agents and programs ask for, what they are refused, and the switch that stops all agents. */
export function AgentsPage() {
  const me = useMe()
  return (
    <div className="page">
      <div className="page-title">
        <h1 className="grow">AI agents</h1>
        <AgentStop />
      </div>
      <p className="muted">
        AI agents and scripts either use a service account with its own limits or act on behalf of a signed-in user. They follow the
        same policy as users and cannot approve steps.
      </p>
      <StoppedAgents />
      <Proposals />
      {['operator', 'admin', 'auditor'].some((role) => me.can(role)) && <Requests />}
    </div>
  )
}
