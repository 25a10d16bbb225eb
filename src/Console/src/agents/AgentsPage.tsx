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
        AI agents and automation act through service accounts with their own limits, or on behalf of the user who signed them in. They follow the
        same policy as users and cannot approve.
      </p>
      <StoppedAgents />
      <Proposals />
      {['operator', 'admin', 'auditor'].some((role) => me.can(role)) && <Requests />}
    </div>
  )
}
