using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for groups of steps that run host by host and continue without failed hosts until the failure limit is reached.</summary>
internal static partial class SessionReferenceModel
{
    /// <summary>
    /// Applies a group's failure rules: continue with the next host and, after the last host, apply the failed step's failure setting.
    /// </summary>
    private static ModelSession ApplyGroupFailureRules(ModelSession session, ModelEvent e)
    {
        if (session.FollowUp is { Kind: "failure", Reason: "step_failed", IsDeferred: false } && e.Type != "execution.step.retrying" && CanGroupContinue(session, session.FollowUp.Step))
        {
            RequireRetriesExhausted(session, session.FollowUp.Step);
            session = session with { FollowUp = RequiredFollowUp.Forward };
        }

        return session.FollowUp.Kind == "forward" && FindDeferredFailure(session) is { } failed
            ? session with { FollowUp = new("failure", failed, "step_failed") { IsDeferred = true } }
            : session;
    }

    private static ModelSession ApplyStepSkipped(ModelSession session, ModelEvent e)
    {
        session = InferWorkerReady(session, e);
        RequireFollowUp(session, e, "forward");
        RequireEqual(e.Step, session.NextStep, "the step passed over");
        Require(HaveAllHostsFailed(session, session.NextStep), "a step passed over that has a host");
        return session.WithStep(session.NextStep, t => t with { State = "skipped" }) with { Cursor = session.NextStep + 1, FollowUp = session.FollowUp };
    }

    private static ImmutableHashSet<string> GetFailedHosts(ModelSession session, string group) =>
        [.. session.Plan.Steps.Where(f => f.Group == group && session.GetStep(f.Number).State == "failed").SelectMany(f => f.GroupHosts)];

    private static bool CanGroupContinue(ModelSession session, int step) =>
        session.Plan.Steps[step - 1] is { Group: { } group } facts && GetFailedHosts(session, group).Count < facts.StopAfter;

    private static bool HaveAllHostsFailed(ModelSession session, int step) =>
        session.Plan.Steps[step - 1] is { Group: { } group } facts && GetFailedHosts(session, group).IsSupersetOf(facts.GroupHosts);

    /// <summary>
    /// Returns the first failed step of the group that just finished, or null if there is none or a user resumed the session after the
    /// group.
    /// </summary>
    private static int? FindDeferredFailure(ModelSession session)
    {
        var next = session.NextStep;
        if (next == 1 || session.ResumedAtStep == next || session.Plan.Steps[next - 2].Group is not { } group) return null;
        if (next <= session.Steps.Length && session.Plan.Steps[next - 1].Group == group) return null;
        return session.Plan.Steps.FirstOrDefault(f => f.Group == group && session.GetStep(f.Number).State == "failed")?.Number;
    }

    /// <summary>Returns the group that the session is in or has just left. A retry repeats that group's steps for the failed hosts.</summary>
    private static string? FindCurrentOrPreviousGroup(ModelSession session)
    {
        var number = Math.Min(session.Cursor, session.Steps.Length);
        return session.Plan.Steps[number > 1 && session.GetStep(number).IsUpcoming ? number - 2 : number - 1].Group;
    }

    private static void RequireRetriesExhausted(ModelSession session, int number)
    {
        var step = session.GetStep(number);
        var canRetry = step.AutomaticRetries < session.Plan.Steps[number - 1].MaxRetries
            && step.Reason is "exit_code" or "timeout" or "expectation_failed" or "credential_error" or "sandbox_error";
        Require(!canRetry || step.AutomaticRetries >= session.Plan.Steps[number - 1].MaxRetries, $"step {number} has a retry left");
    }
}
