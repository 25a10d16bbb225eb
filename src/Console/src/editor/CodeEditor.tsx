import { lazy, Suspense } from 'react'
import { patiently } from '../api/connection'
import type { Suggestion } from '../runbooks/complete'
import './editor.css'

/** A position in the text. Lines and columns start at 1. */
export interface Position {
  line: number
  column: number
}

export interface EditorProblem extends Position {
  message: string
}

/** The suggestions for the text from the offset `from` to the cursor. */
export interface Completions {
  from: number
  suggestions: readonly Suggestion[]
}

export interface CodeEditorProps {
  label: string
  language: 'yaml' | 'markdown' | 'json'
  text: string
  onChange: (text: string) => void
  errors?: readonly EditorProblem[] | undefined
  warnings?: readonly EditorProblem[] | undefined
  /** `isExplicit` is true if the user pressed Ctrl+Space. */
  complete?: ((text: string, offset: number, isExplicit: boolean) => Completions | null) | undefined
  /** Each new object moves the cursor there and selects the rest of the line. */
  goTo?: Position | undefined
  onCursorLine?: ((line: number) => void) | undefined
}

// CodeMirror is larger than the rest of the console, so it is downloaded only when an editor opens.
const CodeMirrorView = lazy(() => patiently(() => import('./CodeMirrorView')))

/** A text editor with syntax highlighting, completion and inline errors. */
export const CodeEditor = (props: CodeEditorProps) => (
  <Suspense fallback={<div className="code-editor empty" aria-busy="true">Loading the editor…</div>}>
    <CodeMirrorView {...props} />
  </Suspense>
)
