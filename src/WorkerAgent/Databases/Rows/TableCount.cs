namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <param name="Counts">The deleted, updated and inserted rows.</param>
internal sealed record TableCount(string Name, long[] Counts);
