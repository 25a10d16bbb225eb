import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { Fragment, useState } from 'react'
import { useMe } from '../api/session'
import { Visible } from '../design/Command'
import { Environment } from '../design/Mark'
import { Ago } from '../design/Time'
import { PersonName } from '../people/names'
import { confirm } from '../shell/confirm'
import { ThingPage } from '../shell/ThingPage'
import { Dependents } from './Dependents'
import { formatLabels, listDetails } from './fields'
import type { Target, TargetKind } from './kind'
import { TargetForm } from './TargetForm'

interface TargetPageProps<T extends Target> {
  kind: TargetKind<T>
  name: string
  /** Shown beside the environment. */
  marks?: (target: T) => React.ReactNode
  /** Buttons that come before those for admins. */
  actions?: (target: T) => React.ReactNode
  /** Buttons that come before Edit and Remove. */
  adminActions?: (target: T) => React.ReactNode
  children: (target: T) => React.ReactNode
}

/** Shows one target, and lets admins edit or remove it. */
export function TargetPage<T extends Target>({ kind, name, marks, actions, adminActions, children }: TargetPageProps<T>) {
  const found = useQuery<T>({ queryKey: [kind.itemKey, name], queryFn: ({ signal }) => kind.load(name, signal) })
  const isAdmin = useMe().can('admin')
  const queries = useQueryClient()
  const navigate = useNavigate()
  const [isEditing, setEditing] = useState(false)
  const closeForm = () => setEditing(false)
  const remove = async () => {
    await kind.remove(name)
    void queries.invalidateQueries({ queryKey: [kind.listKey] })
    await navigate({ to: kind.listPath })
    queries.removeQueries({ queryKey: [kind.itemKey, name] })
  }
  const confirmRemoval = (target: T) => {
    const effect = <Dependents collection={kind.collection} id={name}>{kind.describeRemoval(target)}</Dependents>
    confirm({ title: `Remove ${name}?`, effect, verb: 'Remove', danger: true, needsReason: false, run: remove })
  }
  return (
    <ThingPage
      name={name}
      found={found}
      up={<Link to={kind.listPath}>{kind.title}</Link>}
      marks={(target) => (
        <>
          <Environment name={target.environment} />
          {marks?.(target)}
        </>
      )}
      actions={(target) => (
        <>
          {actions?.(target)}
          {isAdmin && (
            <div className="row">
              {adminActions?.(target)}
              <button type="button" className="button" onClick={() => setEditing(true)}>
                Edit
              </button>
              <button type="button" className="button danger" onClick={() => confirmRemoval(target)}>
                Remove
              </button>
            </div>
          )}
        </>
      )}
    >
      {(target) => (
        <>
          {children(target)}
          {isEditing && <TargetForm kind={kind} target={target} onClose={closeForm} onDone={closeForm} />}
        </>
      )}
    </ThingPage>
  )
}

/** The details of a target: the kind's own summary as `children`, then its other fields, its labels and its last update. */
export function TargetDetails<T extends Target>({ kind, target, children }: { kind: TargetKind<T>; target: T; children: React.ReactNode }) {
  const labels = formatLabels(target)
  return (
    <section className="panel" aria-label="Details">
      <div className="inside">
        <dl className="facts">
          {children}
          {listDetails(kind, target).map(([label, text]) => (
            <Fragment key={label}>
              <dt>{label}</dt>
              <dd className="mono">
                <Visible>{text}</Visible>
              </dd>
            </Fragment>
          ))}
          <dt>Labels</dt>
          <dd className={labels ? 'mono' : 'muted'}>{labels ? <Visible>{labels}</Visible> : 'none'}</dd>
          <dt>Updated</dt>
          <dd>
            <Ago at={target.updated_at} /> by <PersonName subject={target.updated_by} />
          </dd>
        </dl>
      </div>
    </section>
  )
}
