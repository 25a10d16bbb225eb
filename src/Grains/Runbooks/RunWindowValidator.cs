using Cavra.Actors.Application.Registries;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Checks that a planned run can wait for its start window.</summary>
internal static class RunWindowValidator
{
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(1);

    public static PlanReply Apply(PlanReply reply, RunWindow window, DateTimeOffset now)
    {
        if (reply.Plan is not { } plan) return reply;
        if (FindProblem(plan, window, now) is { } problem) return new() { Problems = [FieldRefusalFactory.Create("start_at", problem)] };
        return RunWindowRule.DescribeLaterWait(plan) is { } warning ? reply with { Warnings = [.. reply.Warnings.AsSpan(), warning] } : reply;
    }

    private static string? FindProblem(SessionPlan plan, RunWindow window, DateTimeOffset now)
    {
        if (window.StartAt < now - MaxClockSkew || window.StartBy <= now) return "must be in the future";
        if (window.StartAt > now + RunWindow.MaxDelay) return "must be within 30 days";
        return RunWindowRule.ListHeldSteps(plan).FirstOrDefault() is { Ask: not null } manual
            ? $"cannot be used, because step {manual.Number} needs a person before the first change. Start the run when that person is ready"
            : null;
    }
}
