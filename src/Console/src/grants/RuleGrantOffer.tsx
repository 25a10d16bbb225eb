import { skipToken, useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import type { HookRule } from '../api/shapes'
import type { GrantOffer } from '../api/wire'
import { Note } from '../design/Mark'
import { UserText } from '../workspace/UserText'
import { GrantRequestButton } from './GrantRequestButton'

/** Offers a standing approval for a webhook's rule. Only the response to saving the webhook shows whether its runs would wait. */
export function RuleGrantOffer({ hook, rule }: { hook: string; rule: HookRule }): ReactNode {
  const offers = useQuery<GrantOffer[]>({ queryKey: ['grant-offers', hook], queryFn: skipToken }).data
  const offer = offers?.find((other) => other.rule === rule.name)
  if (!offers) return <GrantRequestButton trigger={{ hook, rule }} />
  if (!offer || offer.grant_id) return null
  return (
    <div className="stack tight">
      <Note tone="wait" icon="waiting">
        Each run of this rule waits for approval. <UserText>{offer.problem ?? 'An operator can request a standing approval on this page.'}</UserText>
      </Note>
      {!offer.problem && <GrantRequestButton trigger={{ hook, rule }} isPrimary />}
    </div>
  )
}
