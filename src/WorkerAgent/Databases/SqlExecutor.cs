using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Runs a script on a session, commits it, and finds out which changes remain after a failure.</summary>
internal sealed class SqlExecutor(SqlSession session, ImmutableArray<SqlStatement> statements)
{
    internal int CompletedStatements { get; private set; }

    internal bool HasSentStatement { get; private set; }

    internal bool IsCommitting { get; private set; }

    /// <summary>Returns why the script has done none of its work although no statement has failed, or null.</summary>
    internal async Task<string?> RunAsync(ISqlCaller caller, CancellationToken cancellationToken)
    {
        foreach (var (index, statement) in statements.Index())
        {
            cancellationToken.ThrowIfCancellationRequested();
            await caller.PrepareAsync(statement, cancellationToken);
            await session.StartStatementAsync(statement, cancellationToken);
            HasSentStatement = true;
            await caller.RunAsync(index, cancellationToken);
            CompletedStatements++;
            if (await session.CompleteStatementAsync(cancellationToken) is not { } skipped)
                continue;
            if (caller.HasOneAction || SqlStatementAnalyzer.AreMaintenance(statements.Select(each => each.Text), session.Engine))
                return skipped;
            // A failure would discard the changes of the other statements.
            await caller.WarnAsync(skipped);
        }

        return null;
    }

    internal Task CommitAsync(CancellationToken cancellationToken)
    {
        IsCommitting = true;
        return session.CommitAsync(cancellationToken);
    }

    /// <summary>Returns whether the server itself has reported the error, and is still connected.</summary>
    internal bool IsAnswered(Exception error) => session.IsOpen && session.FindServerError(error) is not null;

    internal bool MayHaveCommitted(Exception error) => IsCommitting && !(session.ReportsCommitReliably && IsAnswered(error));

    /// <summary>Gives up what is not committed, and returns what remains. Returns null if that is unknown.</summary>
    internal async Task<SqlRollbackResult?> RollBackAsync(Exception error) =>
        IsCommitting && !session.ReportsCommitReliably ? null : await session.RollBackAsync(session.FindServerError(error));
}
