import { Icon } from '../design/Icon'
import { toast } from '../shell/toasts'
import { useDownload } from './download'

/** Takes the signed evidence of a run that has ended away; what it holds is told under Evidence. */
export function SaveEvidence({ session }: { session: number }) {
  const { isAllowed, saving } = useDownload(session)
  if (!isAllowed) return null
  const save = () => saving.mutate(undefined, { onError: (e) => toast('bad', 'failed', `Could not download the evidence. ${e.message}`) })
  return (
    <button type="button" className="button quiet small" disabled={saving.isPending} onClick={save}>
      <Icon name="download" size={15} /> Download evidence
    </button>
  )
}
