using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>The part of hosts in the stages of planning.</summary>
internal sealed class HostStepPlanner : ITypedCommandRules, IChangePlanner, IPlanCompleter
{
    public AdHocCommand Arrange(AdHocCommand request, CommandScope scope) => FollowSplitter.Split(request);

    public PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context) =>
        new HostChangePlanner(context).AddHostChange(planned, step);

    public void CompletePlan(List<(PlannedStep Planned, RunbookStep Step)> steps, PlanningContext context)
    {
        GuardUnitPlanner.JoinGuards(context.Request, steps);
        HostPreviewPlanner.CompletePreviews(steps);
        SudoPasswordPlanner.AddPasswords(context.Request, steps);
        LockoutGuardPlanner.DenyUnsupportedGuards(steps.Select(entry => entry.Planned), context);
    }
}
