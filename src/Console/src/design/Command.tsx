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

/** Removes the lines that the server puts before a typed command or an edit. */
export const removeHeader = (text: string): string =>
  text
    .replace(/^#!\/usr\/bin\/env bash\nset -eu # ad hoc command\n(?:((?:.*\n)*?)set \+eu? # typed at a prompt\n)?/, '$1')
    .replace(/^#!cavra (.+\n)# version: \w+\n/, '$1')

/** A typed script on a cluster also starts with a line that nobody typed. In a runbook, that line is the author's. */
export const formatAsTyped = (runbookId: string, command: string | readonly string[]): string =>
  removeHeader(runbookId === 'command' ? commandLine(command).replace(/^set -eu\n/, '') : commandLine(command))

/** A command exactly as it runs. */
export function Command({ command, inline }: { command: string | readonly string[]; inline?: boolean }) {
  return (
    <code className={inline ? 'command inline' : 'command'}>
      <Visible>{removeHeader(commandLine(command))}</Visible>
    </code>
  )
}
