import { type ReactNode, useRef, useState } from 'react'
import { Wrong } from '../design/Mark'
import { bytes, count } from '../design/text'
import { useSaving } from '../shell/save'
import { type ArchiveProgress, readArchive } from './archiveStream'
import './archive.css'

interface Props {
  fileName: string
  request: (signal: AbortSignal) => Promise<Response>
  isDisabled?: boolean
  children: ReactNode
}

/** A button that exports an evidence archive. While the export runs, the button is replaced by its progress and a way to cancel it. */
export function ArchiveDownload({ fileName, request, isDisabled = false, children }: Props) {
  const [progress, setProgress] = useState<ArchiveProgress>()
  const [isCanceled, setCanceled] = useState(false)
  const abort = useRef<AbortController>(undefined)
  const saving = useSaving(fileName, async () => {
    abort.current = new AbortController()
    setProgress(undefined)
    setCanceled(false)
    return readArchive(await request(abort.current.signal), setProgress)
  })
  const cancel = () => {
    setCanceled(true)
    abort.current?.abort()
  }
  return (
    <span className="row wrap no-print">
      {saving.isPending && <ExportProgress progress={progress} />}
      {/* One button for both actions, so that it keeps the keyboard focus. The second click of a double click does not cancel. */}
      <button
        type="button"
        className="button"
        disabled={isDisabled && !saving.isPending}
        onClick={(e) => e.detail < 2 && (saving.isPending ? cancel() : saving.mutate())}
      >
        {saving.isPending ? 'Cancel export' : children}
      </button>
      {saving.data && <span className="muted">Downloaded ({saving.data})</span>}
      <Wrong>{isCanceled ? undefined : saving.error?.message}</Wrong>
    </span>
  )
}

function ExportProgress({ progress }: { progress: ArchiveProgress | undefined }) {
  return (
    <>
      <span className="muted export-count">{progress ? `${describeRuns(progress)}, ${bytes(progress.bytes)}` : 'Starting the export…'}</span>
      <progress className="export-bar" aria-label="Evidence export" max={progress?.total} value={progress?.total && progress.runs} />
    </>
  )
}

const describeRuns = ({ runs, total }: ArchiveProgress): string => (total ? `${runs.toLocaleString('en')} of ${count(total, 'run')}` : count(runs, 'run'))
