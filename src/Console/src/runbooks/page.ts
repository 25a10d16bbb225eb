/** Front matter of a page of Markdown: what stands between the first two lines of three dashes. */
const front = /^---\r?\n[\s\S]*?\n---\r?\n/

/** Whether a runbook is a page: it goes on behind its front matter. A file of YAML ends there. */
export const isPage = (text: string): boolean => {
  const found = front.exec(text)
  return found !== null && text.slice(found[0].length).trim() !== ''
}

export const typeOf = (text: string): 'text/markdown' | 'application/yaml' => (isPage(text) ? 'text/markdown' : 'application/yaml')

/** What people read of a page, and how many lines stand before it. */
export function bodyOf(text: string): { body: string; before: number } {
  const found = front.exec(text)?.[0] ?? ''
  return { body: text.slice(found.length), before: found.split('\n').length - 1 }
}

const blockId = /^["']?runbook_id["']?\s*:\s*["']?([\w.-]+)/m
const flowId = /[{,]\s*["']?runbook_id["']?\s*:\s*["']?([\w.-]+)/

/** Returns the ID as the server stores it. Authors can omit the prefix. */
export const withPrefix = (id: string): string => (id.startsWith('rb-') ? id : `rb-${id}`)

/** The id that a runbook's text gives itself, in either form. */
export function idIn(text: string): string | undefined {
  const id = findDeclaredId(text)
  return id && withPrefix(id)
}

function findDeclaredId(text: string): string | undefined {
  if (!isPage(text)) return (/^\s*\{/.test(text) ? flowId : blockId).exec(text)?.[1]
  const own = /^runbook:(.*(?:\n[ \t].*)*)/m.exec(front.exec(text)![0])?.[1] ?? ''
  return /(?:^|[{,\s])id:\s*["']?([\w.-]+)/.exec(own)?.[1]
}

/** Numbers of the steps that were written within some lines. */
export const stepsAt = (lines: readonly number[], from: number, to: number): number[] =>
  lines.flatMap((line, n) => (line >= from && line <= to ? [n + 1] : []))

/** The step that the caret stands in: the last one that begins at its line or before. */
export const stepOf = (lines: readonly number[], line: number): number | undefined => {
  const begun = lines.filter((l) => l <= line)
  return begun.length === 0 ? undefined : lines.lastIndexOf(Math.max(...begun)) + 1
}
