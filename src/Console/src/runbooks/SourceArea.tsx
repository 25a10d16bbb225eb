import { useFoundRunbooks } from '../api/queries'
import { CodeEditor, type CodeEditorProps } from '../editor/CodeEditor'
import { completeYaml } from './complete'
import { suggestNames, templateAt, usedIn } from './names'
import { isPage } from './page'
import { useSchema } from './schema'
import { useUsed } from './useUsed'

/** The runbook's text with its line numbers. It offers the fields and values that fit where one types. */
export function SourceArea(props: Omit<CodeEditorProps, 'label' | 'language' | 'complete'>) {
  const schema = useSchema()
  const others = useFoundRunbooks('', 100).data?.items
  const used = useUsed(props.text, others)
  const complete: CodeEditorProps['complete'] = (text, caret, isExplicit) => {
    const template = templateAt(text, caret)
    if (template === null) return isPage(text) ? null : completeYaml(schema, text, caret, isExplicit, others, used.get(usedIn(text.slice(0, caret)).at(-1) ?? '')?.inputs)
    const outputs = new Map([...used].map(([id, runbook]) => [id, Object.keys(runbook.outputs ?? {})]))
    return { from: caret - template.length, suggestions: suggestNames(text, caret, outputs) }
  }
  return <CodeEditor {...props} label="Runbook source" language={isPage(props.text) ? 'markdown' : 'yaml'} complete={complete} />
}
