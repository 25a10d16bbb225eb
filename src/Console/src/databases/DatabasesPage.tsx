import type { ReactNode } from 'react'
import { usePages } from '../api/pages'
import { get } from '../api/request'
import type { InventoryDatabase } from '../api/wire'
import { Empty } from '../design/Mark'
import type { Column } from '../design/Table'
import { TargetList } from '../targets/TargetList'
import { databaseKind } from './databaseKind'

const columns: Column<InventoryDatabase>[] = [
  { name: 'URL', className: 'desk', look: 'mono', cell: (database) => database.url.split('?')[0] },
  { name: 'Access', className: 'wide', cell: (database) => (database.write_credential ? 'Read and write' : 'Read-only') },
]

export function DatabasesPage(): ReactNode {
  const list = usePages([databaseKind.listKey], (cursor, signal) => get('/api/v1/databases', { params: { query: { limit: 100, cursor } }, signal }))
  const empty = (
    <Empty icon="databases" title="No databases yet">
      <p>Add a PostgreSQL, MySQL or MariaDB database to run queries and approved changes.</p>
    </Empty>
  )
  return <TargetList kind={databaseKind} list={list} columns={() => columns} empty={empty} />
}
