using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>The part of running a script that differs between a database step and <c>connector: sql</c>.</summary>
internal interface ISqlCaller
{
    /// <summary>Whether only one statement does any work, so that its failure discards nothing else.</summary>
    bool HasOneAction { get; }

    Task PrepareAsync(SqlStatement statement, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Sends a statement, and shows its result.</summary>
    Task RunAsync(int index, CancellationToken cancellationToken);

    /// <summary>Reports work that the server has skipped, after which the script continues.</summary>
    Task WarnAsync(string skipped);
}
