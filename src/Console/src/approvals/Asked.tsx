import type { ApprovalItem } from '../api/shapes'
import { AskedCommands, AskedFacts } from './AskedSteps'
import { Differences } from './Findings'

/** What an approval covers: every command first, then the planned changes, the hosts and the details. */
export function Asked({ item }: { item: ApprovalItem }) {
  return (
    <>
      <AskedCommands item={item} />
      <AskedDetails item={item} />
    </>
  )
}

export function AskedDetails({ item }: { item: ApprovalItem }) {
  return (
    <>
      <Differences item={item} />
      <AskedFacts item={item} />
    </>
  )
}
