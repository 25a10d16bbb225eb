export interface CommandTarget {
  hosts?: string[]
  cluster?: string
  database?: string
}

/** Reads `cluster:NAME`, `database:NAME`, or host names and selectors. An empty target is a worker's sandbox. */
export function parseTarget(text: string): CommandTarget {
  const [, kind, name] = /^(cluster|database):\s*(\S+)$/.exec(text.trim()) ?? []
  return kind ? { [kind]: name } : { hosts: text.split(/[\s,]+/).filter(Boolean) }
}
