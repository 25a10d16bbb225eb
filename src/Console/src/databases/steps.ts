import { countsRows } from '../api/phraseFallback'
import type { ApprovalItem } from '../api/shapes'
import type { StepFinding } from '../api/wire'

export const isDatabaseStep = (step: { connector?: string | null | undefined }): boolean => step.connector === 'database'

/** The output of a database's preview has only counts. Its rows are stored separately. */
export const hasRows = (item: ApprovalItem, preview: StepFinding): boolean => item.steps.some(isDatabaseStep) && countsRows(preview.output)
