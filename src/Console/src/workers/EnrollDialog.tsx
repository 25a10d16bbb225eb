import { useState } from 'react'
import { post, Problem } from '../api/request'
import type { WorkerEnrollment } from '../api/wire'
import { Command } from '../design/Command'
import { Copy } from '../design/Copy'
import { Dialog } from '../design/Dialog'
import { useDraft, useDraftState } from '../design/drafts'
import { Field, FormDialog } from '../design/Form'
import { Icon } from '../design/Icon'
import { Note } from '../design/Mark'
import { problemsOf } from '../design/problems'
import { save } from '../shell/save'

type Enrolled = WorkerEnrollment & { privateKey: string }

const toPem = (label: string, der: ArrayBuffer) => `-----BEGIN ${label}-----\n${btoa(String.fromCharCode(...new Uint8Array(der))).replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`

/** Generates the key in the browser, so that the private key never reaches the server. */
async function enroll(workerId: string): Promise<Enrolled> {
  if (!isSecureContext) throw new Problem(0, { detail: 'Your browser can generate a key only on a secure page. Open the console over HTTPS.' })
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign', 'verify'])
  const enrollment = await post('/api/v1/worker-enrollments', { body: { worker_id: workerId, public_key: toPem('PUBLIC KEY', await crypto.subtle.exportKey('spki', pair.publicKey)) } })
  return { ...enrollment, privateKey: toPem('PRIVATE KEY', await crypto.subtle.exportKey('pkcs8', pair.privateKey)) }
}

/** Issues a certificate for a new worker and shows how to start it. `registered` has the IDs that are already in use. */
export function EnrollDialog({ registered, onClose }: { registered: readonly string[]; onClose: () => void }) {
  const draft = useDraft('worker')
  const [workerId, setWorkerId] = useDraftState(draft, 'name', '')
  const [environments, setEnvironments] = useDraftState(draft, 'environments', 'dev')
  const [refused, setRefused] = useState<Problem>()
  const [enrolled, setEnrolled] = useState<Enrolled>()
  if (enrolled) return <Instructions enrolled={enrolled} environments={environments} onClose={onClose} />
  const wrong = problemsOf(refused, { worker_id: workerId })
  const name = workerId.trim()
  const taken = registered.includes(name) ? 'A worker with this name is already registered. Choose another name, or unregister that worker first.' : undefined
  return (
    <FormDialog draft={draft} title="Enroll a worker" verb="Create certificate" isReady={name !== '' && !taken} problem={wrong.other} save={async () => setEnrolled(await enroll(name))} onRefused={setRefused} onClose={onClose}>
      <p className="muted">A worker runs steps on a machine in your network. It connects to Cavra with a client certificate and needs no inbound ports.</p>
      <Field label="Name" mono first hint="Letters, digits, dots, dashes and underscores, such as db-east-1" value={workerId} onChange={setWorkerId} problem={taken ?? wrong.at.worker_id} />
      <Field label="Environments" hint="This choice only affects the worker’s start command. The worker’s certificate is valid for all environments." choices={['dev', 'staging', 'prod', 'dev,staging'].map((e) => [e, e.replace(',', ' and ')])} value={environments} onChange={setEnvironments} />
    </FormDialog>
  )
}

function Instructions({ enrolled, environments, onClose }: { enrolled: Enrolled; environments: string; onClose: () => void }) {
  const files = { 'worker.key': enrolled.privateKey, 'worker.crt': enrolled.certificate, 'ca.crt': enrolled.ca_certificates }
  const command = `chmod 600 worker.key
/usr/lib/cavra/Cavra.Actors.WorkerAgent --name ${enrolled.worker_id} --api ${enrolled.worker_url} \\
  --cert worker.crt --key worker.key --ca ca.crt --data /var/lib/cavra-worker --environments ${environments}`
  return (
    <Dialog wide title={`Set up ${enrolled.worker_id}`} onClose={onClose} footer={<button type="button" className="button primary" onClick={onClose}>Done</button>}>
      <p>1. Download these files and copy them to the worker’s machine. You cannot download the private key again later, because it is never sent to the server.</p>
      <div className="row wrap">
        {Object.entries(files).map(([name, content]) => (
          <button key={name} type="button" className="button" onClick={() => save(name, 'application/octet-stream', content)}>
            <Icon name="download" size={14} /> {name}
          </button>
        ))}
      </div>
      <p className="row">
        <span className="grow">2. Install Cavra on that machine and start the worker. It appears on this page when it connects.</span>
        <Copy text={command} label="Copy command" />
      </p>
      <Command command={command} />
      {!enrolled.accepts_remote_workers && (
        <Note tone="wait" icon="waiting">
          This server accepts only workers that run on the same machine. To accept remote workers, set <code>CAVRA_AGENT_ADDRESS=0.0.0.0</code> and <code>CAVRA_AGENT_TLS__NAMES</code> on the server.
        </Note>
      )}
    </Dialog>
  )
}
