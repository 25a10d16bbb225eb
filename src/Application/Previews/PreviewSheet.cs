using System.Text.Json.Serialization;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans.Decisions;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Previews;

/// <summary>A preview of a run: its steps, any problems that prevent it from starting, and its rollback plan.</summary>
public sealed record PreviewSheet(
    string RunbookId, int RunbookVersion, string RunbookDigest, string Title, EnvironmentProfile EnvironmentProfile, TargetEnvironment Environment,
    ValidationMode ValidationMode, int? PointOfNoReturn)
{
    /// <summary>Whether the run can start.</summary>
    public bool Startable => Problems.IsEmpty;

    /// <summary>Whether no connected worker is eligible for the run, so that it would wait in the queue. Default: false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool AwaitsWorker { get; init; }

    /// <summary>The repository that this runbook version came from. Null if a user saved the version directly.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunbookOrigin? RunbookOrigin { get; init; }

    /// <summary>The ID of the break-glass request that overrides the plan's denials, if any.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? BreakGlass { get; init; }

    /// <summary>The problems that prevent the run from starting.</summary>
    public required ImmutableArray<PlanProblem> Problems { get; init; }

    /// <summary>Conditions that would block or fail the run now, such as a capability that no worker offers or an unavailable Vault.</summary>
    public required ImmutableArray<string> Warnings { get; init; }

    /// <summary>The rollbacks, in the order in which they would run.</summary>
    public required ImmutableArray<PlannedRollback> RollbackPlan { get; init; }

    /// <summary>The total number of steps in the run.</summary>
    public required int StepCount { get; init; }

    /// <summary>The steps of the run. A step that is repeated for successive batches of hosts is listed once, with all of its hosts.</summary>
    public required ImmutableArray<PreviewStep> Steps { get; init; }

    public static PreviewSheet FromPlan(
        SessionPlan plan, PlanReply reply, ActionBudgetCalculator budgets, string? breakGlassId, ImmutableArray<string> warnings)
    {
        var mergedSteps = RepeatedStepMerger.MergeRepeatedSteps(plan.Steps).ToList();
        var labels = new StepLabeler(plan);
        var rollbackSteps = mergedSteps.Select(s => s.Step).Reverse().Where(s => s.Rollback is not null);
        return new(
            plan.RunbookId, plan.RunbookVersion, plan.RunbookDigest, plan.Title, plan.EnvironmentProfile, plan.Environment, plan.ValidationMode,
            plan.PointOfNoReturn)
        {
            RunbookOrigin = plan.Origin,
            BreakGlass = breakGlassId,
            Problems = [.. reply.Problems.Select(PlanProblem.FromRefusal)],
            Warnings = warnings,
            StepCount = plan.Steps.Length,
            RollbackPlan = [.. rollbackSteps.Select(s => new PlannedRollback(s.Number, s.GetDisplayRollback()!.Command))],
            Steps = [.. mergedSteps.Select(
                s => new PreviewStep(s, labels, PreviewGate.ForStep(s.Step, plan, reply), reply.Controls, budgets.GetBudgetUsage(s.Step)))],
        };
    }
}

/// <summary>A problem that prevents a run from starting.</summary>
public sealed record PlanProblem(string Code, string Detail, ImmutableArray<RuleHit> Rules)
{
    /// <summary>What went wrong, if the code does not say enough.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RefusalCause? Cause { get; init; }

    public static PlanProblem FromRefusal(Refusal refusal) => new(refusal.Code, refusal.Detail, refusal.Rules) { Cause = refusal.Cause };
}

/// <summary>The rollback command for a step.</summary>
public sealed record PlannedRollback(int StepNumber, StepCommand Command);
