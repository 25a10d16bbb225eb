import { Link, useNavigate } from '@tanstack/react-router'
import type { Pages } from '../api/pages'
import { useMe } from '../api/session'
import { Visible } from '../design/Command'
import { Environment } from '../design/Mark'
import { type Column, Table } from '../design/Table'
import { Add, ListPage } from '../shell/ListPage'
import { formatLabels } from './fields'
import type { Target, TargetKind } from './kind'
import { TargetForm } from './TargetForm'
import './targets.css'

interface TargetListProps<T extends Target> {
  kind: TargetKind<T>
  list: Pages<T>
  /** The kind's own columns, which come between the environment and the labels. */
  columns: (targets: T[]) => Column<T>[]
  /** Shown beside each name. */
  marks?: (target: T) => React.ReactNode
  /** Buttons for admins that come before Add. */
  adminTools?: React.ReactNode
  filters?: React.ReactNode
  empty: React.ReactNode
  children?: React.ReactNode
}

/** Lists the targets of one kind, and lets admins add one. */
export function TargetList<T extends Target>({ kind, list, columns, marks, adminTools, filters, empty, children }: TargetListProps<T>) {
  const navigate = useNavigate()
  const isAdmin = useMe().can('admin')
  const open = (target: T) => void navigate({ to: kind.itemPath, params: { name: target.name } })
  const listColumns = (targets: T[]): Column<T>[] => [
    {
      name: 'Name',
      cell: (target) => (
        <>
          <Link to={kind.itemPath} params={{ name: target.name }} data-row className="row-link">
            {target.name}
          </Link>
          {marks?.(target)}
        </>
      ),
    },
    { name: 'Environment', cell: (target) => <Environment name={target.environment} /> },
    ...columns(targets),
    { name: 'Labels', className: 'wide', look: 'mono', cell: (target) => <Visible>{formatLabels(target)}</Visible> },
  ]
  return (
    <ListPage
      title={kind.title}
      list={list}
      tools={
        isAdmin && (
          <>
            {adminTools}
            <Add text={`Add ${kind.noun}`} form={(close) => <TargetForm kind={kind} onClose={close} onDone={open} />} />
          </>
        )
      }
      above={filters}
      table={(items) => <Table kind={kind.noun} id={(target) => target.name} rows={items} columns={listColumns(items)} className="rows targets-table" />}
      empty={empty}
    >
      {children}
    </ListPage>
  )
}
