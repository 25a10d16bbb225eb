import { useState } from 'react'
import type { Notebook as NotebookData } from '../api/wire'
import { Command } from '../design/Command'
import { Field } from '../design/Form'
import { Note, Wrong } from '../design/Mark'
import { Markdown } from '../design/Markdown'
import { UserText } from '../workspace/UserText'
import { Block } from './Block'
import { splitHosts, useNotebook, useNotebookChange } from './useNotebook'

interface Props {
  id: number
  name: string
  /** Whether the investigation is open and the user is an operator. */
  canRun: boolean
}

/** The investigation's document with a Run button on each command block. Nothing runs until a person clicks one. */
export function Notebook({ id, name, canRun }: Props) {
  const { data: notebook, error } = useNotebook(id)
  const [focused, setFocused] = useState<string>()
  const [usesSandbox, setUsesSandbox] = useState(false)
  const blocks = notebook?.cells.flatMap((cell) => (cell.block ? [cell.block] : [])) ?? []
  const open = blocks.filter((block) => block.state !== 'succeeded' && block.state !== 'skipped')
  const active = focused ?? open[0]?.id
  return (
    <section className="panel notebook" aria-label="Notebook">
      <header>
        <h2 className="grow">
          <UserText>{name}</UserText>
        </h2>
        {notebook && <span className="muted small">{blocks.length === 0 ? 'No commands found' : `${blocks.length - open.length} of ${blocks.length} blocks done`}</span>}
      </header>
      <div className="inside stack">
        <Wrong>{error?.message}</Wrong>
        {notebook?.problem && <Note tone="wait">{notebook.problem}</Note>}
        {notebook && canRun && blocks.length > 0 && <Target key={notebook.hosts.join(' ')} id={id} notebook={notebook} />}
        {notebook && notebook.shell_state.length > 0 && <ShellState id={id} lines={notebook.shell_state} canReset={canRun} />}
        {notebook?.cells.map(({ block, line, text }) =>
          block ? (
            <Block
              key={block.id}
              id={id}
              block={block}
              source={text}
              notebook={notebook}
              canRun={canRun}
              isActive={block.id === active}
              onFocus={() => setFocused(block.id)}
              onChooseSandbox={usesSandbox ? undefined : () => setUsesSandbox(true)}
            />
          ) : (
            <Markdown key={line} text={text} />
          ),
        )}
      </div>
    </section>
  )
}

function Target({ id, notebook }: { id: number; notebook: NotebookData }) {
  const saved = notebook.hosts.join(' ')
  const [hosts, setHosts] = useState(saved)
  const change = useNotebookChange(id)
  return (
    <form
      className="notebook-form"
      aria-label="Target"
      onSubmit={(e) => {
        e.preventDefault()
        change.mutate({ hosts: splitHosts(hosts) })
      }}
    >
      <Field label="Target hosts" mono value={hosts} onChange={setHosts} hint={`Names or selectors, such as role=web. ${notebook.cluster ? `Leave empty to use the cluster ${notebook.cluster}.` : ''}`.trim()} problem={change.error?.message} />
      <button type="submit" className="button" disabled={hosts.trim() === saved || change.isPending}>
        Set target
      </button>
    </form>
  )
}

function ShellState({ id, lines, canReset }: { id: number; lines: readonly string[]; canReset: boolean }) {
  const change = useNotebookChange(id)
  return (
    <details>
      <summary>Variables and working directory from earlier blocks</summary>
      <div className="stack tight">
        <Command command={lines.join('\n')} />
        {canReset && (
          <div>
            <button type="button" className="button small" disabled={change.isPending} onClick={() => change.mutate({ reset_shell: true })}>
              Reset shell state
            </button>
          </div>
        )}
        <Wrong>{change.error?.message}</Wrong>
      </div>
    </details>
  )
}
