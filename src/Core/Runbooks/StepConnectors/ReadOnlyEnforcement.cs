using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Restricts a step that policy classified as read-only, in case it reaches something that writes.</summary>
public static class ReadOnlyEnforcement
{
    /// <summary>Returns the command to execute. The SSH connector restricts its commands itself.</summary>
    public static StepCommand Apply(PlannedStep step, StepCommand command) =>
        !step.EnforceReadOnly ? command
        : StepConnectorTable.Of(step) switch
        {
            SqlConnector => command with { Argv = [SqlCall.ReadOnlyMarker, .. command.Argv] },
            ClientConnector or SshConnector => command,
            _ => ReadOnlyClientCalls.Restrict(command),
        };

    /// <summary>
    /// Returns the <c>writable</c> paths to mount read-only. A path that may hold a database which the step opens with sqlite3 is not among them:
    /// SQLite must create the -wal and -shm files of a WAL database even to read it.
    /// </summary>
    public static ImmutableArray<string> FindReadOnlyPaths(PlannedStep step)
    {
        if (!step.EnforceReadOnly || step.Writable.IsDefaultOrEmpty) return [];
        var databases = ListCommands(step).SelectMany(ReadOnlyClientCalls.FindSqliteFiles).ToList();
        return [.. step.Writable.Where(path => !databases.Exists(database => MayContain(path, database)))];
    }

    /// <summary>Whether a read-only step has anything to restrict.</summary>
    internal static bool HasEffect(PlannedStep step) => !step.Services.IsDefaultOrEmpty || !step.Writable.IsDefaultOrEmpty
        || ListCommands(step).Select(StepConnectorTable.Of(step).Judged).Any(ReadOnlyClientCalls.AreIn);

    /// <summary>A relative name can be anywhere, because a script may change its directory.</summary>
    private static bool MayContain(string path, string database) =>
        !database.StartsWith('/') || (Path.GetFullPath(database) + "/").StartsWith(path.TrimEnd('/') + "/", StringComparison.Ordinal);

    private static IEnumerable<StepCommand> ListCommands(PlannedStep step) => new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>();
}
