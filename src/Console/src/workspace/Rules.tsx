import type { ReactNode } from 'react'
import type { Rule } from '../api/request'
import { ConfidenceHint } from '../approvals/ConfidenceHint'
import { UserText } from './UserText'

const nameEnvironments = (reason: string) => reason.replace(/\b(dev|staging|prod)-(?:flex|standard)\b/g, '$1')

/** The reasons for a policy decision. */
export function Rules({ rules, showsIds = false }: { rules: readonly Rule[]; showsIds?: boolean }): ReactNode {
  const distinct = new Map(rules.map((rule) => [rule.id + rule.reason, rule]))
  return (
    <>
      {[...distinct].map(([key, { id, reason }]) => (
        <div key={key} title={id}>
          <UserText>{showsIds ? reason : nameEnvironments(reason)}</UserText> {showsIds && <code className="faint">{id}</code>}
        </div>
      ))}
      {showsIds && <ConfidenceHint rules={rules} />}
    </>
  )
}
