import { Fragment, type ReactNode } from 'react'
import type { Session } from '../api/shapes'
import { defaultKind } from './kinds'
import { TargetLink } from './TargetLink'

/** The first names of a run's targets, by kind. */
export function RunTargets({ run, isLinked = false }: { run: Pick<Session, 'targets'>; isLinked?: boolean }): ReactNode {
  return run.targets?.map(({ kind, names, count }, position) => (
    <Fragment key={kind}>
      {position > 0 && '; '}
      {kind !== defaultKind.noun && `${kind} `}
      {names.map((name, index) => (
        <Fragment key={name}>
          {index > 0 && ', '}
          {isLinked ? <TargetLink kind={kind} name={name} /> : name}
        </Fragment>
      ))}
      {count > names.length && ` and ${(count - names.length).toLocaleString('en')} more`}
    </Fragment>
  ))
}
