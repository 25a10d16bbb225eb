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
  onGo: (line: number) => void
  text: string
  onChange: (text: string) => void
}

/** The way to the parts of a long text. */
export function Sections({ onGo, text, onChange }: Props) {
  const sections = sectionsOf(text)
  const add = () => {
    const before = text.trimEnd() + '\n'
    onChange(before + requirement)
    onGo(before.split('\n').length + 1)
  }
  return (
    <nav className="row wrap small" aria-label="Policy sections">
      {sections.map(({ name, line }) => (
        <button key={line} type="button" className="link mono" onClick={() => onGo(line)}>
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
