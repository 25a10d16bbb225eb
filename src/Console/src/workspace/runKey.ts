/** The start of the query keys for parts of a run. Queries about the present are refetched when the run changes. */
export const runKey = (id: number, at: number | undefined): readonly unknown[] => (at === undefined ? ['session', id] : ['session-at', id, at])
