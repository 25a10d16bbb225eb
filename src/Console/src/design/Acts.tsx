import type { CommandText } from '../api/shapes'
import { Command, Visible } from './Command'
import { Icon } from './Icon'
import { Markdown } from './Markdown'
import { type Place, Where } from './Where'

interface Props {
  command: CommandText
  place: Place
  when: string | null | undefined
  /** What a person is asked in place of a command. */
  ask?: string | null | undefined
}

/** What a planned step runs or asks, where, and under which condition. */
export const Acts = ({ command, place, when, ask }: Props) => (
  <>
    {ask ? <Markdown text={ask} /> : <Command command={command} />}
    {!ask && (
      <div className="small row acts-on">
        <Icon name="hosts" size={14} />
        <div className="grow">
          <Where place={place} />
        </div>
      </div>
    )}
    {when && (
      <p className="small muted">
        Runs only if{' '}
        <span className="mono">
          <Visible>{when}</Visible>
        </span>
      </p>
    )}
  </>
)
