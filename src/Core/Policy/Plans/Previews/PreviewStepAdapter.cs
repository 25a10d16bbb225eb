using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Previews;

/// <summary>
/// Gives a request with <c>"diff": true</c> the numbered steps that it had in release 1.0.0, because programs rely on the numbers. Whether a
/// step costs an approval depends on the gates of the whole request, so the request is compiled again with it.
/// </summary>
/// <param name="isInline">Whether a person watches, who needs no step for a preview on hosts.</param>
public sealed class PreviewStepAdapter(CompileRequest request, bool isInline, Func<CompileRequest, Task<CompiledPlan>> compileAsync)
{
    /// <summary>Returns the plan with the steps that cost no approval and cause no refusal.</summary>
    public async Task<CompiledPlan> AddStepsAsync(CompiledPlan compiled)
    {
        if (compiled is not { Plan: { Rounds.IsDefault: true } plain, Problems.IsEmpty: true } || !plain.ListApprovedSteps().Any())
            return compiled;
        var commands = request.Runbook.Steps;
        if (SqlPreviewPlanner.CreateCheckStep(commands, plain) is { } check)
        {
            var withCheck = await CompileAsync([check, .. commands]);
            return IsFree(withCheck, plain) && withCheck.Plan!.ListApprovedSteps().All(step => step.Number > 1) ? withCheck : compiled;
        }

        var previewed = SelectCommands(plain);
        while (previewed.Count > 0)
        {
            var withPreviews = await CompileAsync([.. commands.Select((step, index) => previewed.Contains(index) ? AddPreview(step) : step)]);
            if (IsFree(withPreviews, plain))
                return withPreviews;
            if (withPreviews.Plan is not { } costly || previewed.RemoveWhere(index => !HasFreePreview(costly, index)) == 0)
                break;
        }

        return compiled;
    }

    /// <summary>Returns the positions of the commands that get a preview step.</summary>
    private HashSet<int> SelectCommands(SessionPlan plain)
    {
        var approved = plain.ListApprovedSteps().Select(step => step.Number).ToHashSet();
        return [.. plain.ListCommands().Index().Where(command => HasPreviewStep(command.Index, command.Item)).Select(command => command.Index)];

        bool HasPreviewStep(int index, PlannedStep step) =>
            step is { IsProvenReadOnly: false, Terminal: null } && approved.Contains(step.Number)
            && !(isInline && !step.AllHosts.IsEmpty)
            && TargetKinds.Find<IPreviewRules>(request.Runbook.Steps[index])?.HasNumberedStep(step, request.Policy.Tools) == true;
    }

    private Task<CompiledPlan> CompileAsync(ImmutableArray<RunbookStep> steps) => compileAsync(request.WithAdHocSteps(steps));

    private static RunbookStep AddPreview(RunbookStep step) => step with { Preview = new(step.Command, []) { IsAuto = true } };

    /// <summary>Returns whether the plan can start, and asks the same people as often as the plain one.</summary>
    private static bool IsFree(CompiledPlan compiled, SessionPlan plain) =>
        compiled is { Plan: { } plan, Problems.IsEmpty: true } && ListQuorums(plan).SequenceEqual(ListQuorums(plain));

    private static IEnumerable<string> ListQuorums(SessionPlan plan) => plan.Gates.Where(gate => !gate.Automatic).Select(gate => gate.Quorum);

    /// <summary>Returns whether a command's preview is allowed, needs no approval and precedes all changes.</summary>
    private static bool HasFreePreview(SessionPlan plan, int index)
    {
        var commands = plan.ListCommands().ToList();
        var firstApproved = commands.Find(step => step.Decision.Verdict != Verdict.Allow)?.Number;
        var preview = plan.Steps.First(step => step.StepId == commands[index].Preview!.PreviewStepId);
        return commands[index].Decision.Verdict != Verdict.Deny && preview.Decision.Verdict == Verdict.Allow && preview.Number < firstApproved;
    }
}
