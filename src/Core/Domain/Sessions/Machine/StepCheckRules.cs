using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Runs the <see cref="StepChecker"/> before each step and each item of a loop.</summary>
internal static class StepCheckRules
{
    /// <summary>Returns whether the session has a ready worker, is running no command, and has a next step that is due.</summary>
    public static bool IsBetweenCommands(Session session, DateTimeOffset now) =>
        session is { State: SessionState.Executing, Run: null, Placement.Ready: true } && session.GetNextStepNumber() is var next
        && next <= session.Steps.Length && !session.Steps[next - 1].AwaitsOpinion && !(session.Steps[next - 1].RetryAt > now);

    /// <summary>
    /// Returns whether the next command requires a <see cref="ChangeLookup"/>. The result does not depend on in-memory state, so it survives a
    /// restart.
    /// </summary>
    public static bool NeedsChangeLookup(Session session, DecisionContext context) =>
        CheckStep(session, session.GetNextStepNumber(), context with { ChangeLookup = null }) is StepCheckResult.NeedsLookup;

    /// <summary>Returns null if there is no such step, or no policy to check it against.</summary>
    public static StepCheckResult? CheckStep(Session session, int number, DecisionContext context) =>
        LoopSchedule.FindLoop(session, number) is null
            ? CheckCommand(session, number, context)
            : CheckItems(session, session.Plan.Steps[number - 1], context);

    /// <summary>
    /// Returns a denial if a run that has started a change would ask for steps that can no longer run. Any other run is withdrawn instead.
    /// </summary>
    public static StepCheckResult.Denied? CheckRequest(Session session, ImmutableArray<int> steps, DecisionContext context)
    {
        if (!RunControlRules.HasStartedChange(session) || SampleRunRules.IsSample(session)) return null;
        if (StepCheckRequestFactory.Create(session, context) is not { } request) return null;
        if (context.Credentials is { } credentials)
            request = request with { HasCredential = id => HasValue(credentials, id, session.Plan.Environment) };
        return RequestedStepChecker.Check(request, steps, session.GetNextStepNumber());
    }

    public static bool HasValue(IReadOnlyDictionary<string, ImmutableArray<Credential>> credentials, string id, TargetEnvironment environment) =>
        credentials.TryGetValue(id, out var values) && values.Any(value => value.Scope == environment);

    private static StepCheckResult? CheckCommand(Session session, int number, DecisionContext context) =>
        number <= session.Steps.Length && StepCheckRequestFactory.Create(session, context) is { } request
            ? StepChecker.CheckStep(request, number)
            : null;

    /// <summary>Checks the whole step when it needs an approval, and the item's own command every time.</summary>
    private static StepCheckResult? CheckItems(Session session, PlannedStep step, DecisionContext context)
    {
        var whole = session.Steps[step.Number - 1].Gate == RetryGate.None ? null : CheckCommand(session, step.Number, context);
        if (whole is not (null or StepCheckResult.Allowed) || LoopTracker.ListNextItems(session, step.Number) is not [_, ..] items)
            return whole;

        var plan = session.Plan with { Steps = session.Plan.Steps.SetItem(step.Number - 1, new ItemBinder(session, step).Bind(items)) };
        var result = CheckCommand(session.WithStep(step.Number, s => s with { IsFilled = true }) with { Plan = plan }, step.Number, context);
        return result is StepCheckResult.Denied denied
            ? denied with { Decision = denied.Decision with { Reason = $"At {ItemFormatter.MentionAll(items)}: {denied.Decision.Reason}" } }
            : result;
    }
}
