using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Restricts a step that policy classified as read-only, in case the classification missed a write.</summary>
public static class ReadOnlyStepEnforcer
{
    /// <summary>Returns the command to execute, restricted to reading if the step requires it.</summary>
    public static StepCommand RestrictCommand(PlannedStep step, StepCommand command) =>
        step.EnforceReadOnly ? StepConnectorRegistry.GetForStep(step).RestrictToReadOnly(command) : command;

    /// <summary>
    /// Returns the <c>writable</c> paths to mount read-only. Excludes paths that may contain a database that the step opens with
    /// <c>sqlite3</c>, because SQLite must create the <c>-wal</c> and <c>-shm</c> files of a WAL database even to read it.
    /// </summary>
    public static ImmutableArray<string> FindReadOnlyPaths(PlannedStep step)
    {
        if (!step.EnforceReadOnly || step.Writable.IsDefaultOrEmpty) return [];
        var databases = ListCommands(step).SelectMany(ReadOnlySqlClientRewriter.FindSqliteFiles).ToList();
        return [.. step.Writable.Where(path => !databases.Exists(database => MayContainDatabase(path, database)))];
    }

    /// <summary>Returns whether read-only enforcement would restrict anything in this step.</summary>
    internal static bool HasAnythingToRestrict(PlannedStep step) => !step.Services.IsDefaultOrEmpty || !step.Writable.IsDefaultOrEmpty
        || KubeStepRules.CanEnforceReads(step)
        || ListCommands(step).Select(StepConnectorRegistry.GetForStep(step).ToPolicyCommand).Any(ReadOnlySqlClientRewriter.ContainsSqlClientCall);

    /// <summary>
    /// Returns whether the path may contain the database file. A relative file name could be anywhere, because a script can change its
    /// working directory.
    /// </summary>
    private static bool MayContainDatabase(string path, string database) =>
        !database.StartsWith('/') || (Path.GetFullPath(database) + "/").StartsWith(path.TrimEnd('/') + "/", StringComparison.Ordinal);

    private static IEnumerable<StepCommand> ListCommands(PlannedStep step) => new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>();
}
