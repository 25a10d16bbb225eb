import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import type { TargetReference } from './kind'
import { findKind } from './kinds'

/** A target's name, which links to its page if its kind has one. */
export function TargetLink({ kind, name }: TargetReference): ReactNode {
  const path = findKind(kind)?.itemPath
  if (!path) return name
  return <Link to={path} params={{ name }}>{name}</Link>
}
