import { acceptCompletion, autocompletion, type CompletionContext, type CompletionResult } from '@codemirror/autocomplete'
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { json, jsonParseLinter } from '@codemirror/lang-json'
import { markdownLanguage } from '@codemirror/lang-markdown'
import { yaml, yamlFrontmatter } from '@codemirror/lang-yaml'
import { bracketMatching } from '@codemirror/language'
import { type Diagnostic, setDiagnostics } from '@codemirror/lint'
import { Annotation, Compartment, type Text } from '@codemirror/state'
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view'
import { useEffect, useLayoutEffect, useRef } from 'react'
import type { CodeEditorProps, EditorProblem, Position } from './CodeEditor'
import { theme } from './theme'

const languages = { yaml, json, markdown: () => yamlFrontmatter({ content: markdownLanguage }) }
const settings = new Compartment()
const fromProps = Annotation.define<boolean>()

/** The range from a position to the end of its line. The position may be from an older text, so it is clamped. */
function restOfLine(doc: Text, { line, column }: Position) {
  const { from, to, text } = doc.line(Math.min(Math.max(1, line), doc.lines))
  const start = Math.max(column - 1, text.length - text.trimStart().length)
  return { from: start < text.length ? from + start : from, to }
}

// Bypass Chrome's own editing in two cases. Typing over a selection creates an inline style, which violates the Content Security Policy.
// Inserting several lines at once, as dictation does, can join two unrelated lines of a long document.
const replaceSelectionOnInput = EditorView.domEventHandlers({
  beforeinput(event, view) {
    if (event.inputType !== 'insertText' || event.data === null) return false
    if (view.state.selection.main.empty && !event.data.includes('\n')) return false
    view.dispatch(view.state.replaceSelection(event.data), { userEvent: 'input.type', scrollIntoView: true })
    return true
  },
})

function createView(root: ShadowRoot, props: React.RefObject<CodeEditorProps>): EditorView {
  const complete = ({ state, pos, explicit }: CompletionContext): CompletionResult | null => {
    const found = props.current.complete?.(state.doc.toString(), pos, explicit)
    if (!found?.suggestions.length) return null
    const options = found.suggestions.map(({ label, text, about }) => ({ label, apply: text, detail: about }))
    // Without `update`, the list stays visible after each key but briefly ignores Enter.
    return { from: found.from, filter: false, options, update: (_current, _from, _to, context) => complete(context) }
  }
  return new EditorView({
    root,
    parent: root,
    doc: props.current.text,
    extensions: [
      theme,
      replaceSelectionOnInput,
      lineNumbers(),
      history(),
      bracketMatching(),
      highlightSpecialChars(),
      EditorView.lineWrapping,
      autocompletion({ override: [complete], icons: false, interactionDelay: 0 }),
      // Tab accepts a suggestion and otherwise moves the focus, so the editor is no keyboard trap.
      keymap.of([{ key: 'Tab', run: acceptCompletion }, ...defaultKeymap, ...historyKeymap]),
      settings.of([]),
      EditorView.updateListener.of(({ state, docChanged, selectionSet, transactions }) => {
        if (docChanged && !transactions.some((transaction) => transaction.annotation(fromProps))) props.current.onChange(state.doc.toString())
        if (selectionSet) props.current.onCursorLine?.(state.doc.lineAt(state.selection.main.head).number)
      }),
    ],
  })
}

export default function CodeMirrorView(props: CodeEditorProps) {
  const { label, language, text, errors, warnings, goTo } = props
  const host = useRef<HTMLDivElement>(null)
  const view = useRef<EditorView>(null)
  const latest = useRef(props)
  useLayoutEffect(() => {
    latest.current = props
  })

  useLayoutEffect(() => {
    // In a shadow root, CodeMirror uses constructed style sheets. Elsewhere it adds a <style> element, which the Content Security Policy blocks.
    const created = createView(host.current!.shadowRoot ?? host.current!.attachShadow({ mode: 'open' }), latest)
    view.current = created
    return () => created.destroy()
  }, [])

  useLayoutEffect(() => {
    view.current!.dispatch({ effects: settings.reconfigure([languages[language](), EditorView.contentAttributes.of({ 'aria-label': label, ...(language === 'markdown' && { 'data-prose': '' }) })]) })
  }, [language, label])

  useLayoutEffect(() => {
    const { doc } = view.current!.state
    if (text !== doc.toString()) view.current!.dispatch({ changes: { from: 0, to: doc.length, insert: text }, annotations: fromProps.of(true) })
  }, [text])

  // Existing marks move with the text, so they are replaced only when the problems change. JSON syntax is checked here on every change.
  const problemsKey = JSON.stringify([errors, warnings, language === 'json' && text])
  useEffect(() => {
    const editor = view.current!
    const toDiagnostics = (problems: readonly EditorProblem[] = [], severity: Diagnostic['severity']) =>
      problems.map((problem): Diagnostic => ({ ...restOfLine(editor.state.doc, problem), severity, message: problem.message }))
    const syntaxErrors = latest.current.language === 'json' ? jsonParseLinter()(editor).map((error) => ({ ...error, to: editor.state.doc.lineAt(error.from).to })) : []
    editor.dispatch(setDiagnostics(editor.state, [...syntaxErrors, ...toDiagnostics(latest.current.errors, 'error'), ...toDiagnostics(latest.current.warnings, 'warning')]))
  }, [problemsKey])

  useEffect(() => {
    if (!goTo) return
    const editor = view.current!
    const { from, to } = restOfLine(editor.state.doc, goTo)
    editor.focus()
    editor.dispatch({ selection: { anchor: from, head: to }, effects: EditorView.scrollIntoView(from, { y: 'center' }) })
  }, [goTo])

  return <div ref={host} className="code-editor" />
}
