using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Policy.Rules;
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

    /// <param name="step">A step that lacks a mandatory rollback.</param>
    public static bool Applies(PlannedStep step, CompileRequest request)
    {
        if (!request.IsAdHoc || !request.Policy.GetApprovalSettings(request.Profile).CanApproveIrreversibleAlone)
            return false;
        if (ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, request.Profile, request.Policy) && !IsDestructiveByRule(step, request))
            return false;
        return !IsMistypedSql(step) && (request.IsReadOnly || !HostChangePlanner.CanInferRollback(step, request));
    }

    private static bool IsDestructiveByRule(PlannedStep step, CompileRequest request)
    {
        var question = PolicyQuestion.ForStep(step, request.Profile);
        var facts = question.AnalyzeCommand(request.Policy);
        return request.Policy.Rules.Any(rule => rule.Effect == RuleEffect.TwoKeys && CommandRuleMatcher.FindMatch(rule, question, facts) is not null);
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
