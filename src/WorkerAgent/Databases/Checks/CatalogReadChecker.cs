using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;

namespace Cavra.Actors.WorkerAgent.Databases.Checks;

/// <summary>
/// Refuses a wrapped script that would get an incomplete list of databases or tables. It was written for another login, and would skip
/// what Cavra's login cannot see.
/// </summary>
internal static class CatalogReadChecker
{
    /// <exception cref="StepStartException">The result of the step, or of one that it checks, could be incomplete.</exception>
    internal static async Task CheckAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var current = context.Invocation.Step;
        if (current.IsRollback || context.Driver.CatalogRules is not { } rules)
            return;

        IEnumerable<PlannedStep> steps = SqlScript.IsPrecheck(current.Command) ? current.LaterSteps : [current.Planned!];
        foreach (var step in steps)
        {
            if (step.Database is not { IsWrapped: true, IsDump: false } database || database.Name != context.Database.Name)
                continue;
            var reads = ListReads(context, step.Command.Argv[0]).Where(rules.IsFiltered).ToList();
            if (reads.Count == 0)
                continue;

            await using var connections = context.CreateConnections(SqlExplainScript.SelectLogin(step.Command, database));
            await using var session = await connections.OpenSessionAsync(_ => { }, cancellationToken);
            foreach (var read in reads)
            {
                if (await rules.FindOmissionAsync(read, session, database, cancellationToken) is { } omission)
                    throw new StepStartException(StepReason.ExpectationFailed, $"the result could be incomplete, because {connections.User} {omission}");
            }
        }
    }

    private static IEnumerable<CatalogRead> ListReads(DatabaseStepContext context, string sql)
    {
        var isCatalogSelected = false;
        foreach (var statement in SqlScript.SplitText(sql, context.Engine))
        {
            var read = new CatalogRead(statement, context.Engine, isCatalogSelected);
            if (read.Words is ["use", ..])
                isCatalogSelected = read.SelectsCatalog;
            yield return read;
        }
    }
}
