using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Admission;

/// <summary>Decides whether a run can start without a ticket. Reads and runs in dev always can, and changes can if the policy says so.</summary>
public static class MissingTicketRule
{
    /// <summary>Returns the reply for a run that has only a generated ticket, with a refusal if the run needs a real one.</summary>
    /// <param name="schedule">The schedule whose default ticket the run has, or null.</param>
    public static PlanReply Apply(PlanReply reply, PolicyData policy, string? schedule = null)
    {
        if (policy.Settings.ShouldGenerateTickets || reply.Plan is not { Environment: not TargetEnvironment.Dev } plan
            || plan.Steps.FirstOrDefault(step => IsChange(step, plan.EnvironmentProfile, policy)) is not { } change)
            return reply;
        var advice = schedule is null
            ? "Specify one with 'ticket_id'."
            : $"A schedule's default ticket does not count. To replace it: cavra schedule edit {ShellQuoting.Quote(schedule)} --ticket TICKET";
        // The number would count the generated previews.
        var step = plan.Steps.Any(StepLabeler.IsGenerated) ? $"“{change.Name}”" : $"{change.Number}";
        var refusal = Refusal.Create(
            ApiError.TicketRequired,
            $"Step {step} can make changes, so it needs a ticket in {plan.Environment.ToWireName()}. {advice}");
        // A ticket does not help a run that is denied or has invalid targets, so those problems come first.
        var position = reply.Problems.TakeWhile(p => !ApiError.IsAnyOf(p.Code, ApiError.RollbackRequired, ApiError.QuorumUnsatisfiable)).Count();
        return reply with { Problems = reply.Problems.Insert(position, refusal.WithExtra("environment", plan.Environment.ToWireName())) };
    }

    private static bool IsChange(PlannedStep step, EnvironmentProfile profile, PolicyData policy) =>
        step.Omitted is null && StepEffectAnalyzer.CanMakeChanges(step, profile, policy)
        && !ReadOnlyStepAnalyzer.IsProvenReadOnly(step, profile, policy);
}
