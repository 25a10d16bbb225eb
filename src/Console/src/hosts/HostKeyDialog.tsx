import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { post } from '../api/request'
import type { Host } from '../api/shapes'
import { Command } from '../design/Command'
import { Dialog } from '../design/Dialog'
import { Note, WrongNote } from '../design/Mark'
import { toast } from '../shell/toasts'
import { toFormValues, toRequestBody } from '../targets/fields'
import { hostKind } from './hostKind'

/** Fetches a host's keys and saves them after the admin has compared the fingerprints. */
export function HostKeyDialog({ host: current, onClose }: { host: Host; onClose: () => void }) {
  const queries = useQueryClient()
  // Keep the version that was scanned, so that the keys are not saved if someone changes the address in the meantime.
  const [host] = useState(current)
  const params = { path: { id: host.name } }
  const scan = useQuery({ queryKey: ['host-scan', host.name], queryFn: () => post('/api/v1/hosts/{id}/scan', { params }), staleTime: 'static', gcTime: 0, retry: false, refetchOnWindowFocus: false })
  const keys = scan.data?.keys ?? []
  const stored = host.host_keys ?? []
  const isSaved = keys.length > 0 && keys.length === stored.length && keys.every(({ key }) => stored.includes(key))
  const isChanged = keys.length > 0 && stored.some((saved) => !keys.some(({ key }) => key === saved))
  const save = useMutation({
    mutationFn: () => hostKind.save(host.name, { ...toRequestBody(hostKind, toFormValues(hostKind, host), host.version), host_keys: keys.map(({ key }) => key) }),
    onSuccess: (saved) => {
      queries.setQueryData(['host', saved.name], saved)
      toast('ok', 'completed', `Saved the host keys of ${saved.name}.`)
      onClose()
    },
  })
  const footer = (
    <>
      <button type="button" className="button" onClick={onClose}>
        Cancel
      </button>
      <button type="button" className={`button ${isChanged ? 'danger' : 'primary'}`} disabled={keys.length === 0 || isSaved || save.isPending} onClick={() => save.mutate()}>
        {isChanged ? 'Replace saved keys' : 'Trust these keys'}
      </button>
    </>
  )
  return (
    <Dialog title={`Host keys of ${host.name}`} onClose={onClose} footer={footer} problem={(scan.error ?? save.error)?.message}>
      {scan.isPending && <p role="status">Connecting to {host.address} port {host.port}…</p>}
      {isSaved && <Note tone="ok" icon="completed">These keys are already saved.</Note>}
      {isChanged && <WrongNote>The host no longer presents the saved keys. This is expected if the host was reinstalled. Otherwise, another machine may be impersonating the host.</WrongNote>}
      {keys.length > 0 && (
        <>
          <dl className="facts mono" aria-label="Fingerprints">
            {keys.flatMap(({ key, fingerprint }) => [<dt key={key}>{key.split(' ')[0]}</dt>, <dd key={fingerprint}>{fingerprint}</dd>])}
          </dl>
          <p>To verify that the right machine responded, run this command on the host and compare the fingerprints:</p>
          <Command command="cat /etc/ssh/ssh_host_*_key.pub | ssh-keygen -lf -" />
        </>
      )}
    </Dialog>
  )
}
