using Cavra.Actors.Application.Validation;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Hooks;

/// <summary>
/// Rejects hook rules that could never start their runbook because it supports several environments and the rule specifies no profile.
/// Otherwise, the error would surface only on the first real alert. Other start conditions are not validated, because they can change
/// before an alert arrives.
/// </summary>
internal static class HookRuleProfileValidator
{
    /// <summary>Gives each rule the profile of the only environment that has its targets, or records an error in <paramref name="errors"/>.</summary>
    public static async Task<Hook> CompleteRulesAsync(IGrainFactory grains, Actor actor, Hook hook, FieldErrors errors)
    {
        var catalog = grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value);
        foreach (var (index, rule) in hook.Rules.Index())
        {
            // Skip rules that set a profile, and rules whose runbook is known only when an alert arrives (from a placeholder or the
            // ticket).
            if (rule.EnvironmentProfile is not null || rule.Runbook is not { } runbook || runbook.Contains("{{", StringComparison.Ordinal))
                continue;
            var request = new PlanRequest
            {
                Actor = actor,
                TicketId = rule.Ticket,
                RunbookId = runbook,
                EnvironmentProfile = default,
                DerivesProfile = true,
            };
            var reply = await catalog.PlanSessionAsync(request);
            if (reply.Problems.FirstOrDefault(p => p.Code == ApiError.EnvironmentProfileNotDerivable) is not { } problem) continue;
            var inputs = await HookRuleInputValidator.SampleOmittableInputsAsync(catalog, rule);
            var inferred = await catalog.PlanSessionAsync(
                request with { InferAmong = [.. Enum.GetValues<TargetEnvironment>()], KeepsCriticalDefault = false, InputsJson = inputs });
            if (inferred.Plan is { } plan)
                hook = hook with { Rules = hook.Rules.SetItem(index, rule with { EnvironmentProfile = plan.EnvironmentProfile.ToWireName() }) };
            else
                errors.Fail($"rules[{index}].environment_profile", problem.Detail.Replace("'environment'", "this field, or --profile", StringComparison.Ordinal));
        }

        return hook;
    }
}
