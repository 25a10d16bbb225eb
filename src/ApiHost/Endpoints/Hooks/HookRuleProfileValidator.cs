using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>
/// Rejects hook rules that could never start their runbook because it supports several environments and the rule specifies no profile.
/// Otherwise, the error would surface only on the first real alert. Other start conditions are not validated, because they can change
/// before an alert arrives.
/// </summary>
internal static class HookRuleProfileValidator
{
    /// <summary>Records a validation error on <paramref name="body"/> for each rule whose environment profile cannot be derived.</summary>
    public static async Task ValidateRulesAsync(IGrainFactory grains, Actor actor, Hook hook, JsonBody body)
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
            if (reply.Problems.FirstOrDefault(p => p.Code == ApiError.EnvironmentProfileNotDerivable) is { } problem)
                body.Fail($"rules[{index}].environment_profile", problem.Detail);
        }
    }
}
