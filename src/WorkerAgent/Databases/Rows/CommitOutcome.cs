namespace Cavra.Actors.WorkerAgent.Databases.Rows;

internal enum CommitOutcome
{
    Committed,
    NotCommitted,
    Unknown,
}
