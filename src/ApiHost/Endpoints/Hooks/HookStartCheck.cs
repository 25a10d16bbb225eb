using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>
/// Refuses a rule that could never start its runbook: one for several environments needs to be told which, and otherwise the first alert at night
/// would show it. What else stands against a start may change until then.
/// </summary>
internal static class HookStartCheck
{
    /// <summary>Notes the fields that are wrong in the body.</summary>
    public static async Task Run(IGrainFactory grains, Actor actor, Hook hook, JsonBody body)
    {
        var catalog = grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value);
        foreach (var (index, rule) in hook.Rules.Index())
        {
            // An alert may name the runbook by a placeholder, and the ticket one that fits it.
            if (rule.EnvironmentProfile is not null || rule.Runbook is not { } runbook || runbook.Contains("{{", StringComparison.Ordinal)) continue;
            var asked = new PlanRequest
            {
                Actor = actor,
                TicketId = rule.Ticket,
                RunbookId = runbook,
                EnvironmentProfile = default,
                DerivesProfile = true,
            };
            var reply = await catalog.Plan(asked);
            if (reply.Problems.FirstOrDefault(p => p.Code == ApiError.EnvironmentProfileNotDerivable) is { } problem)
                body.Fail($"rules[{index}].environment_profile", problem.Detail);
        }
    }
}
