using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Submits an ad hoc change without a rollback as irreversible, under <c>changes_without_rollback: one_approval</c>. It then needs the same
/// approvals as if its author had declined the rollback.
/// </summary>
internal static class IrreversibleCommandRule
{
    private static readonly FrozenSet<string> SqlVerbs = WordSet.FromText("""
        ALTER ANALYSE ANALYZE BEGIN CALL CHECK CHECKPOINT CLUSTER COMMENT COPY CREATE DELETE DO DROP EXPLAIN FLUSH GRANT INSERT KILL LOCK MERGE NOTIFY
        OPTIMIZE PURGE REASSIGN REFRESH REINDEX RENAME REPAIR REPLACE RESET REVOKE SELECT SET START STOP TRUNCATE UPDATE VACUUM WITH
        CHANGE CHECKSUM PREPARE SAVEPOINT SHOW USE
        """);

    /// <summary>Returns the runbook with those steps marked, or null if there are none.</summary>
    public static Runbook? MarkSteps(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps, ProfileRules profile)
    {
        var runbook = request.Runbook;
        if (runbook.RunbookId != AdHocCommand.RunbookId || !request.Policy.GetApprovalSettings(request.Profile).CanApproveIrreversibleAlone)
            return null;
        var numbers = PlanValidator.FindMissingRollbacks(request, steps, profile)
            .Where(step => !IsMistypedSql(step) && !HostChangePlanner.CanInferRollback(step, request))
            .Select(step => step.Number).ToHashSet();
        if (numbers.Count == 0)
            return null;
        return runbook with { Steps = [.. steps.Select(s => numbers.Contains(s.Planned.Number) ? s.Step with { Irreversible = true } : s.Step)] };
    }

    /// <summary>Nobody should be asked to approve <c>SELEC 1</c>.</summary>
    public static bool IsMistypedSql(PlannedStep step)
    {
        if (step.Database is null)
            return false;
        var sql = step.Command.Argv[0].TrimStart();
        if (sql is ['-' or '/' or '#' or '(', ..])
            return false;
        return !SqlVerbs.Contains(string.Concat(sql.TakeWhile(char.IsLetter)).ToUpperInvariant());
    }
}
