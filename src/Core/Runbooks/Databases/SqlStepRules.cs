using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Rules for steps whose command is SQL. Each returns false for any other step.</summary>
internal static class SqlStepRules
{
    private static readonly FrozenSet<string> Verbs = WordSet.FromText("""
        ALTER ANALYSE ANALYZE BEGIN CALL CHECK CHECKPOINT CLUSTER COMMENT COPY CREATE DELETE DO DROP EXPLAIN FLUSH GRANT INSERT KILL LOCK MERGE NOTIFY
        OPTIMIZE PURGE REASSIGN REFRESH REINDEX RENAME REPAIR REPLACE RESET REVOKE SELECT SET START STOP TRUNCATE UPDATE VACUUM WITH
        CHANGE CHECKSUM DELIMITER PREPARE SAVEPOINT SHOW USE
        """);

    public static bool IsSql(PlannedStep step) => step.Connector == PlannedDatabase.ConnectorName || step.Database is not null;

    public static bool CanCommitBatches(PlannedStep step) => step.Database is { CanCommitBatches: true };

    /// <summary>Cavra saves only rows that a rollback restores, so a step that captures them fails as a whole.</summary>
    public static bool CanFailPartway(PlannedStep step) =>
        step is { Database: { CanWrite: true } database, CapturesRows: false, IsDryRun: false }
        && database.GetEngine().Statements.CanFailPartway && !SqlScript.IsCheck(step.Command);

    /// <summary>Returns whether an unchanged result means that the server rolled the command back, so that it counts as not run.</summary>
    public static bool IsTransactional(PlannedStep step) => IsSql(step);

    /// <summary>Returns whether the step may read settings that a step on hosts changes. The inventory does not say where they are.</summary>
    public static bool MayBeConfiguredBy(PlannedStep step, PlannedStep change) => IsSql(step) && change.HostNames.Any();

    /// <summary>Returns whether the SQL is evidently mistyped, so that nobody should be asked to approve it without a rollback.</summary>
    public static bool IsMistyped(PlannedStep step)
    {
        if (!IsSql(step))
            return false;
        var sql = step.Command.Argv[0].TrimStart();
        if (sql is ['-' or '/' or '#' or '(', ..])
            return false;
        return !Verbs.Contains(string.Concat(sql.TakeWhile(char.IsLetter)).ToUpperInvariant());
    }
}
