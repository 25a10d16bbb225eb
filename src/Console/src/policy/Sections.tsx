import { selectFrom } from '../design/NumberedText'
import { sectionsOf } from './sections'

/** What an organisation mostly wants to say, as a first one to change. */
const requirement = `
requirements:
  - id: payments
    when: environment == "prod" && hosts.exists(h, h.team == "payments")
    approval: 2 of approver
    reason: Changes to payment hosts require two approvers
`

interface Props {
  area: React.RefObject<HTMLTextAreaElement | null>
  text: string
  onChange: (text: string) => void
}

/** The way to the parts of a long text. */
export function Sections({ area, text, onChange }: Props) {
  const sections = sectionsOf(text)
  const go = (line: number) => {
    selectFrom(area.current, line, 1)
    const lineHeight = 20
    area.current?.closest('.editor')?.scrollIntoView()
    document.querySelector('main')?.scrollBy({ top: (line - 4) * lineHeight })
  }
  const add = () => {
    const before = text.trimEnd() + '\n'
    onChange(before + requirement)
    // Once the text is on the page.
    requestAnimationFrame(() => go(before.split('\n').length + 1))
  }
  return (
    <nav className="row wrap small" aria-label="Policy sections">
      {sections.map(({ name, line }) => (
        <button key={line} type="button" className="link mono" onClick={() => go(line)}>
          {name}
        </button>
      ))}
      {!sections.some((s) => s.name === 'requirements') && (
        <button type="button" className="button small" onClick={add}>
          Add approval rule or change freeze
        </button>
      )}
    </nav>
  )
}
