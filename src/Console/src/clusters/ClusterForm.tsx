import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Problem, put } from '../api/request'
import type { KubernetesCluster } from '../api/shapes'
import { CredentialPicker } from '../credentials/CredentialPicker'
import { Field, FormDialog, FormSection } from '../design/Form'
import { problemsOf } from '../design/problems'
import { environments } from '../hosts/fields'
import { type ClusterFields, toFields, toRequestBody } from './clusterFields'

const yesOrNo = [
  ['false', 'No'],
  ['true', 'Yes'],
] as const

const logins = [
  ['false', 'A saved credential'],
  ['true', 'The service account of a worker in the cluster'],
] as const

interface ClusterFormProps {
  /** The cluster to edit. Omit it to add one. */
  cluster?: KubernetesCluster
  onClose: () => void
  onDone: (cluster: KubernetesCluster) => void
}

export function ClusterForm({ cluster, onClose, onDone }: ClusterFormProps) {
  const queries = useQueryClient()
  const [fields, setFields] = useState(() => toFields(cluster))
  // Keep the version that the form was opened with, so that saving detects another admin's change.
  const [version] = useState(cluster?.version ?? 0)
  const [refusal, setRefusal] = useState<Problem>()
  const errors = problemsOf(refusal, fields, { ofCode: { unknown_credential: 'credential', credential_scope: 'credential' } })
  const bind = (name: keyof ClusterFields) => ({
    value: fields[name],
    problem: errors.at[name],
    onChange: (value: string) => {
      setFields((current) => ({ ...current, [name]: value }))
    },
  })
  const save = async () => {
    const saved = await put('/api/v1/kube-clusters/{id}', { params: { path: { id: fields.name.trim() } }, body: toRequestBody(fields, version) })
    void queries.invalidateQueries({ queryKey: ['kube-clusters'] })
    queries.setQueryData(['kube-cluster', saved.name], saved)
    onDone(saved)
  }
  const workerHint = `Start that worker with --capabilities kube-account-${fields.name.trim() === '' ? 'NAME' : fields.name.trim()}`
  return (
    <FormDialog wide title={cluster ? `Edit ${cluster.name}` : 'Add cluster'} verb={cluster ? 'Save' : 'Add'} isReady={fields.name.trim() !== ''} problem={errors.other} save={save} onRefused={setRefusal} onClose={onClose}>
      <FormSection title="Cluster">
        {!cluster && <Field label="Name" hint="The name that runbooks use, such as prod-eu" mono first {...bind('name')} />}
        <Field label="Environment" hint="Only runs in this environment can use the cluster" choices={environments.map((name) => [name, name])} {...bind('environment')} />
        <Field label="Labels (optional)" hint="One per line, such as tier=payments. Policy requirements can match these labels." lines {...bind('labels')} />
      </FormSection>
      <FormSection title="Connection">
        <Field label="Log in with" hint={fields.worker_account === 'true' ? workerHint : undefined} choices={logins} {...bind('worker_account')} />
        {fields.worker_account !== 'true' && (
          <>
            <CredentialPicker label="Credential" hint="A token, or a PEM client certificate and its key. The credential is never exposed to runbook steps." environment={fields.environment} {...bind('credential')} />
            <Field label="API server" hint="For example, https://k8s.example.com:6443" mono {...bind('server')} />
            <Field label="TLS server name (optional)" hint="The name in the server’s certificate, if it differs from the host name in the URL" mono {...bind('tls_server_name')} />
            <Field label="CA certificate (optional)" hint="In PEM format. Default: the worker’s trusted CAs." lines={3} {...bind('certificate_authority')} />
          </>
        )}
      </FormSection>
      <FormSection title="Access">
        <Field label="Allowed namespaces (optional)" hint="Separated by commas. Default: all namespaces." mono {...bind('namespaces')} />
        <Field label="Default namespace (optional)" hint="For commands that do not specify a namespace" mono {...bind('default_namespace')} />
        <Field label="Impersonate the requester" hint="Records the user, run and ticket in the cluster’s audit log" choices={yesOrNo} {...bind('impersonate')} />
        <Field label="Allow read-only steps to access Helm Secrets" hint="Required for helm list. The Secrets contain the values of each release." choices={yesOrNo} {...bind('allow_helm_secrets')} />
      </FormSection>
    </FormDialog>
  )
}
