import type { Session } from '../api/shapes'
import { UserText } from './UserText'

/** What the asker expects of a run, and says that it means for security. */
export function Purpose({ origin }: { origin: Session['origin'] }) {
  const said = [
    ['Expected outcome', origin?.expected_outcome],
    ['Security impact', origin?.security_effect],
  ] as const
  return said.map(
    ([name, words]) =>
      words && (
        <p key={name} dir="auto">
          <span className="muted">{name}:</span> <UserText>{words}</UserText>
        </p>
      ),
  )
}
