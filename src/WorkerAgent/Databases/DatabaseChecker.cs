using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Logs in as each of a database's users, and reports privileges that they should not have. It reads only the catalog.</summary>
internal static class DatabaseChecker
{
    internal static async Task<StepExecutionResult> CheckAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        var database = context.Database;
        var (version, tables, writes, readWarnings) = await InspectAsync(context, context.Connections, cancellationToken);
        var user = context.Connections.User;
        await context.Invocation.WriteOutputAsync($"Server: {version} at {database.FormatEndpoint()}\nRead user: {user} can read {tables} tables\n");
        List<string> lines = [];
        if (database.Writer is { } writer)
        {
            await using var connections = context.CreateConnections(writer);
            var (_, _, granted, writeWarnings) = await InspectAsync(context, connections, cancellationToken);
            lines.Add(granted.Length > 0 ? $"Write user: {connections.User} can write ({granted})" : $"Warning: {connections.User} cannot write.");
            lines.AddRange(writeWarnings);
        }
        else
            lines.Add("Write user: none, so steps can only read");
        lines.AddRange(readWarnings);
        if (writes.Length > 0)
            lines.Add($"Warning: the read user {user} can write ({writes}). For a safer user, see: cavra db grants {database.Name}");
        if (!context.Connections.VerifiesServer)
            lines.Add("Warning: the server's identity is not verified. Set --ca-file, or add sslmode=verify-full to the URL.");
        return await context.CompleteAsync(string.Join('\n', lines) + "\n");
    }

    private static async Task<DatabaseUserFacts> InspectAsync(
        DatabaseStepContext context, DatabaseConnectionFactory connections, CancellationToken cancellationToken)
    {
        await using var session = await connections.OpenSessionAsync(_ => { }, cancellationToken);
        return await context.Driver.InspectUserAsync(session, connections.User, cancellationToken);
    }
}
