using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Runs a step's reads in one read-only session. Closing the session rolls them back.</summary>
internal static class SqlQueryRunner
{
    internal static async Task<StepExecutionResult> RunAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var statements = context.Statements;
        var output = new StringBuilder();
        await using (var session = await context.OpenSessionAsync(cancellationToken))
        {
            var runner = new SqlStatementRunner(context, session);
            try
            {
                await runner.BeginAsync(cancellationToken);
                if (runner.Adapter.FindReadNote() is { } note)
                    context.Results.AddMessage(note);
                foreach (var statement in statements)
                {
                    await runner.Adapter.StartReadAsync(cancellationToken);
                    output.Append(await runner.RunAsync(statement, cancellationToken)).Append('\n');
                    context.Results.EndStatement(runner.RowCount);
                    if (runner.IsAbandoned && session.IsOpen)
                        await runner.Adapter.RecoverReadAsync(runner.Current, cancellationToken);
                }

                if (session.IsOpen)
                    await context.WarnAsync(await runner.Adapter.FindHiddenRowsWarningAsync(cancellationToken));
            }
            // A driver's other exceptions can quote a value too, so none may reach the worker's log.
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                return runner.ReportError(error);
            }
        }

        return await context.CompleteAsync(output.ToString());
    }
}
