import { useQuery } from '@tanstack/react-query'
import { suggestionsQuery } from '../targets/suggestions'
import { databaseKind } from './databaseKind'

/** The databases of an environment to offer in a picker. */
export function useDatabaseNames(environment: string | undefined, enabled: boolean): string[] {
  const databases = useQuery(suggestionsQuery(databaseKind, enabled)).data ?? []
  return databases.filter((database) => database.environment === environment).map(({ name }) => name)
}
