import { commandLine, visible } from './text'

export function Visible({ children }: { children: string }) {
  return (
    <>
      {visible(children).map((part, n) =>
        part.odd ? (
          <span key={n} className="odd-character" title="Invisible character">
            {part.text}
          </span>
        ) : (
          part.text
        ),
      )}
    </>
  )
}

/** A command exactly as it runs. */
export function Command({ command, inline }: { command: string | readonly string[]; inline?: boolean }) {
  return (
    <code className={inline ? 'command inline' : 'command'}>
      <Visible>{commandLine(command)}</Visible>
    </code>
  )
}
