import type { Rule } from '../api/request'
import { ConfidenceHint } from '../approvals/ConfidenceHint'
import { UserText } from './UserText'

/** The rules that decided, each with its reason and its id. */
export function Rules({ rules }: { rules: readonly Rule[] }) {
  return (
    <>
      {rules.map((r) => (
        <div key={r.id}>
          <UserText>{r.reason}</UserText> <span className="faint mono">{r.id}</span>
        </div>
      ))}
      <ConfidenceHint rules={rules} />
    </>
  )
}
