import { useMemo, useState } from 'react'
import type { Session } from '../api/shapes'
import { failedStep, hasError } from './failure'
import type { FilteredLog } from './filter'
import { FoldedLog, SectionIndex, type Section } from './folding'

/** A log of this length fits on the screen, so folding it would only add clicks. */
const maxUnfoldedLines = 30

/** Folds the output by step. What failed is open, or else the latest step, unless an approval shows it as a diff. A search opens everything. */
export function useFolding(run: Session, lines: FilteredLog, isSearching: boolean): [FoldedLog, (section: Section) => void] {
  const index = useMemo(() => new SectionIndex(lines), [lines])
  const [toggled, setToggled] = useState<Record<string, boolean>>({})
  const sections = index.update()
  const failed = failedStep(run)
  const failedRollback = run.steps.find((step) => step.rollback?.state === 'failed')
  // Selecting a step shows its output, even if it was folded among the others.
  const getKey = (section: Section) => `${lines.filter.step}/${section.key}`
  const isOpenByDefault = (section: Section) => {
    if (lines.filter.step !== undefined) return true
    if (failedRollback || hasError(failed)) return section.step === (section.isRollback ? failedRollback : failed)?.step_number
    if (run.approvals.length > 0 && run.steps.some((step) => step.serves_step && step.step_number === section.step)) return false
    return lines.length <= maxUnfoldedLines || section === sections.at(-1)
  }
  const isOpen = (section: Section) => isSearching || (toggled[getKey(section)] ?? isOpenByDefault(section))
  return [new FoldedLog(sections, isOpen), (section) => setToggled({ ...toggled, [getKey(section)]: !isOpen(section) })]
}
