using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Finds the accounts that a step can act as, for conditions on <c>step.as</c>.</summary>
internal static class StepAccountResolver
{
    /// <summary>
    /// Returns one copy of the step for each user that it can run as: its <c>become</c> user, its rollback's <c>become</c> user, and any
    /// user that sudo or doas names in its command, rollback or preview.
    /// </summary>
    public static IEnumerable<PlannedStep> SplitByAccount(PlannedStep step, EnvironmentProfile profile)
    {
        PolicyQuestion?[] questions =
            [PolicyQuestion.ForStep(step, profile), PolicyQuestion.ForRollback(step, profile), PolicyQuestion.ForPreview(step, profile)];
        var otherAccounts = questions.SelectMany(c => c?.FindSudoAccounts() ?? []).Append(step.Rollback?.Become).OfType<string>()
            .Where(account => account != step.Become).Distinct(StringComparer.Ordinal);
        return otherAccounts.Select(account => step with { Become = account }).Prepend(step);
    }
}
