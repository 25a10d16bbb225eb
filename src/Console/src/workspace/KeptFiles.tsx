import { useQuery } from '@tanstack/react-query'
import { get, getFile } from '../api/request'
import type { Step } from '../api/shapes'
import type { KeptFile } from '../api/wire'
import { Copy } from '../design/Copy'
import { Icon } from '../design/Icon'
import { bytes, short } from '../design/text'
import { useSaving } from '../shell/save'
import { UserText } from './UserText'

const mostShown = 20

/** The files of a step that are stored with the run, to save them. A browser never shows them: a step may have written anything. */
export function KeptFiles({ session, step, host }: { session: number; step: Step; host: string | undefined }) {
  // A step with many hosts lists only some of them.
  const isUnlisted = host !== undefined && !!step.host_counts && !step.hosts?.some((h) => h.host === host)
  const unlisted = useQuery({
    queryKey: ['session', session, 'step-host', step.step_number, host],
    queryFn: ({ signal }) => get('/api/v1/executions/{id}/steps/{step}/hosts', { params: { path: { id: session, step: step.step_number }, query: { host } }, signal }),
    enabled: isUnlisted,
  }).data?.items
  const hosts = (isUnlisted ? unlisted : step.hosts) ?? []
  const files: { host: string | undefined; file: KeptFile }[] = [
    ...(step.kept_files ?? []).map((file) => ({ host: undefined, file })),
    ...hosts.filter((h) => host === undefined || h.host === host).flatMap((h) => (h.kept_files ?? []).map((file) => ({ host: h.host, file }))),
  ]
  if (files.length === 0) return null
  return (
    <>
      <dt>Artifacts</dt>
      <dd className="stack tight">
        {files.slice(0, mostShown).map((f) => (
          <Saved key={`${f.host ?? ''}/${f.file.name}`} session={session} {...f} />
        ))}
        {step.host_counts && host === undefined && <span className="muted">Only some hosts are listed. To see the others’ artifacts, select a host or run `cavra run files {session}`.</span>}
        {files.length > mostShown && !step.host_counts && <span className="muted">{(files.length - mostShown).toLocaleString('en')} more not shown. To see them, select a host or run `cavra run files {session}`.</span>}
      </dd>
    </>
  )
}

function Saved({ session, host, file }: { session: number; host: string | undefined; file: KeptFile }) {
  const name = file.name.split('/').at(-1)!
  const params = { path: { id: session, sha256: file.sha256 }, query: { name: file.name, host } }
  const saving = useSaving(host ? `${host}-${name}` : name, () => getFile('/api/v1/executions/{id}/files/{sha256}', { params }))
  return (
    <div className="row wrap">
      <button type="button" className="button small" onClick={() => saving.mutate()} disabled={saving.isPending}>
        <Icon name="download" size={14} /> {saving.isPending ? 'Downloading…' : <UserText>{host ? `${host}: ${file.name}` : file.name}</UserText>}
      </button>
      <span className="faint small">
        {bytes(file.size)}, SHA-256 <span className="mono">{short(file.sha256)}</span> <Copy text={file.sha256} label="Copy full digest" />
      </span>
      {saving.error && <span className="tone-bad">{saving.error.message}</span>}
    </div>
  )
}
