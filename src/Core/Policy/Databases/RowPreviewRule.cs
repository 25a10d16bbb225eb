using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Databases;

/// <summary>
/// Decides on the preview of a change to rows. It is never a read, so deny rules and requirements apply as to its step. Because it commits
/// nothing, it needs no approval of its own wherever reads need none.
/// </summary>
internal static class RowPreviewRule
{
    public const string FunctionRuleId = "preview.unknown-function";

    public static readonly RuleHit AutoApproval = new(
        RuleHit.RowPreviewRuleId, "Approved automatically: the database allows previews, and this one is rolled back.");

    /// <summary>Returns whether the rule asks for approval of a kind of statement, which matters only when it is committed.</summary>
    public static bool IsWaived(CommandRule rule, PolicyQuestion question) =>
        AppliesTo(question) && rule is { Effect: not RuleEffect.Deny, Sql.IsEmpty: false };

    public static RuleHit? FindUnknownFunction(PolicyQuestion question) =>
        AppliesTo(question) && question.Command.Argv is [_, _, var sql] && !question.Database!.GetEngine().Rows.ChangesOnlyRows(sql)
            ? new(FunctionRuleId, "The SQL uses a function or syntax that Cavra does not know. The preview runs it several times, and a rollback may not undo its effects.")
            : null;

    public static bool CanAutoApprove(PlannedStep step, EnvironmentProfile profile, PolicyData policy) =>
        AppliesTo(step) && step.Decision.Verdict == Verdict.Allow
        && (EnvironmentProfileCatalog.GetRules(profile).Environment != TargetEnvironment.Prod || policy.ShouldAutoApproveReads(profile));

    /// <summary>Returns whether the step is a preview of rows whose rollback removes all of its effects.</summary>
    public static bool IsRolledBack(PlannedStep step) => AppliesTo(step) && step.Decision.Rules.All(rule => rule.Id != FunctionRuleId);

    private static bool AppliesTo(PolicyQuestion question) => question is { IsDryRun: true, Database: not null };

    private static bool AppliesTo(PlannedStep step) => step is { IsDryRun: true, Database: not null };
}
