using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>A schedule or webhook, described by the runs that it requests.</summary>
/// <param name="Requester">The actor that starts its runs.</param>
/// <param name="HasOpenChoices">Whether an alert can choose the runbook or an input, and thereby the targets.</param>
public sealed record Trigger(Actor Requester, ImmutableArray<PlanRequest> Requests, bool HasOpenChoices)
{
    public static Trigger FromSchedule(TenantId tenant, Schedule schedule)
    {
        var request = ScheduleRecordFactory.CreatePlanRequest(tenant, schedule);
        return new(request.Actor, [request], HasOpenChoices: false);
    }

    public static Trigger FromHook(Hook hook)
    {
        var requester = HookRequestFactory.CreateActor(hook, null);
        var known = hook.Rules.Where(rule => rule.Runbook is { } runbook && !HasPlaceholder(runbook)).ToList();
        var hasOpenInputs = known.SelectMany(rule => rule.Inputs.Values).Any(value => HasPlaceholder(value.GetRawText()));
        return new(requester, [.. known.Select(rule => CreateRequest(requester, rule))], hasOpenInputs || known.Count < hook.Rules.Length);
    }

    internal static bool HasPlaceholder(string text) => text.Contains("{{", StringComparison.Ordinal);

    internal static PlanRequest CreateRequest(Actor requester, HookRule rule)
    {
        var hasProfile = WireNames<EnvironmentProfile>.TryParse(rule.EnvironmentProfile ?? "", out var profile);
        return new()
        {
            Actor = requester,
            TicketId = rule.Ticket,
            RunbookId = RunbookIds.Normalize(rule.Runbook),
            EnvironmentProfile = profile,
            DerivesProfile = !hasProfile,
            SecretOwner = requester.Subject,
            InputsJson = rule.Inputs.ToImmutableSortedDictionary(input => input.Key, input => input.Value.GetRawText(), StringComparer.Ordinal),
        };
    }
}
