import { HighlightStyle, syntaxHighlighting } from '@codemirror/language'
import { EditorView } from '@codemirror/view'
import { tags } from '@lezer/highlight'

// CodeMirror draws its underlines with data: images, which the Content Security Policy blocks.
const underline = (color: string) => ({ backgroundImage: 'none', textDecoration: `underline wavy ${color}`, textUnderlineOffset: '3px', paddingBottom: '0' })

const layout = EditorView.theme({
  '&': { color: 'var(--log-text)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: '12.5px / 20px var(--mono)' },
  '.cm-content': { minHeight: '278px', padding: '10px 0', caretColor: 'var(--text)' },
  // Indent wrapped lines, so that they do not look like top-level keys.
  '.cm-content:not([data-prose]) .cm-line': { paddingLeft: 'calc(6px + 8ch)', textIndent: '-8ch' },
  '.cm-gutters': { border: '0', background: 'transparent', color: 'var(--text-3)' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: '38px' },
  '.cm-lintRange-error': underline('var(--bad)'),
  '.cm-lintRange-warning': underline('var(--wait)'),
  '.cm-specialChar': { color: 'var(--bad)' },
  '.cm-tooltip': { maxWidth: 'min(560px, 86vw)', border: '1px solid var(--line-strong)', borderRadius: '4px', background: 'var(--raised)', color: 'var(--text)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { maxWidth: '100%', maxHeight: '220px', fontFamily: 'var(--mono)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '4px 10px' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': { background: 'var(--selected)', color: 'var(--text)' },
  '.cm-completionDetail': { color: 'var(--text-2)', font: 'var(--small) var(--font)' },
})

const colors = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--run)' },
  { tag: [tags.string, tags.monospace], color: 'var(--ok)' },
  { tag: [tags.number, tags.bool, tags.null, tags.labelName, tags.typeName, tags.keyword], color: 'var(--hold)' },
  { tag: [tags.comment, tags.meta, tags.punctuation, tags.processingInstruction], color: 'var(--text-3)' },
  { tag: [tags.link, tags.url], color: 'var(--accent)' },
  { tag: [tags.heading, tags.strong], fontWeight: '700' },
  { tag: tags.emphasis, fontStyle: 'italic' },
])

/** Uses the console's color variables, so one theme serves light and dark mode. */
export const theme = [layout, syntaxHighlighting(colors)]
