using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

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
        question is { IsDryRun: true, Database: not null } && rule is { Effect: not RuleEffect.Deny, Sql.IsEmpty: false };

    public static RuleHit? FindUnknownFunction(PolicyQuestion question) =>
        question is { IsDryRun: true, Database: not null, Command.Argv: [_, _, var sql] } && !SqlRowScript.ChangesOnlyRows(sql)
            ? new(FunctionRuleId, "The SQL uses a function or syntax that Cavra does not know. The preview runs it several times, and a rollback may not undo its effects.")
            : null;

    public static bool CanAutoApprove(PlannedStep step, EnvironmentProfile profile, PolicyData policy) =>
        step is { IsDryRun: true, Database: not null, Decision.Verdict: Verdict.Allow }
        && (EnvironmentProfileCatalog.GetRules(profile).Environment != TargetEnvironment.Prod || policy.ShouldAutoApproveReads(profile));
}
