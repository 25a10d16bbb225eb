import type { PageFinding } from '../api/wire'
import { Command } from '../design/Command'
import { Markdown } from '../design/Markdown'
import { UserText } from '../workspace/UserText'
import { useFindings } from './useInvestigation'

const words: Record<string, string> = { reads: 'read-only', changes: 'may make changes', instruction: 'manual' }

interface Props {
  id: number
  name: string
  page: string
  /** Puts a command into the command line, where a person completes and starts it. */
  onTake: (finding: PageFinding) => void
}

/** The team's page beside the work. Nothing of it runs by itself. */
export function TeamPage({ id, name, page, onTake }: Props) {
  const found = useFindings(id, page).data ?? []
  const commands = found.filter((f) => f.kind === 'reads' || f.kind === 'changes' || f.kind === 'question')
  return (
    <section className="panel" aria-label="Markdown runbook">
      <header>
        <h2 className="grow">
          <UserText>{name}</UserText>
        </h2>
      </header>
      {commands.length > 0 && (
        <ul className="taken">
          {commands.map((f) => (
            <li key={f.line} className="row">
              <div className="grow">
                <Command command={f.text} />
                <span className="small muted">{[words[f.kind], f.why, f.needs.length > 0 && `requires ${f.needs.join(', ')}`].filter(Boolean).join('; ')}</span>
              </div>
              <button type="button" className="button small" onClick={() => onTake(f)} aria-label={`Use command: ${f.text}`}>
                Use command
              </button>
            </li>
          ))}
        </ul>
      )}
      <div className="inside">
        <Markdown text={page.replace(/^---\n[\s\S]*?\n---\n/, '')} />
      </div>
    </section>
  )
}
