using System.Text.Json.Serialization;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The sheet that is shown before a start: what would run, what speaks against it, and the way back.</summary>
internal sealed record PreviewSheet(
    string RunbookId, int RunbookVersion, string RunbookDigest, string Title, EnvironmentProfile EnvironmentProfile, TargetEnvironment Environment,
    ValidationMode ValidationMode, int? PointOfNoReturn)
{
    /// <summary>Whether it may start.</summary>
    public bool Startable => Problems.IsEmpty;

    /// <summary>The repository that brought the runbook's version; null when a person stored it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunbookOrigin? RunbookOrigin { get; init; }

    /// <summary>The break-glass that lifts refusals.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? BreakGlass { get; init; }

    /// <summary>Why it may not start.</summary>
    public required ImmutableArray<PlanProblem> Problems { get; init; }

    /// <summary>What would block or fail the run now: a capability that no worker offers, or an unavailable Vault.</summary>
    public required ImmutableArray<string> Warnings { get; init; }

    /// <summary>The rollbacks, in the order in which they would run.</summary>
    public required ImmutableArray<PlannedRollback> RollbackPlan { get; init; }

    /// <summary>How many steps the run has.</summary>
    public required int StepCount { get; init; }

    /// <summary>The steps. What is done for some hosts after the others is here once, with all of them.</summary>
    public required ImmutableArray<PreviewStep> Steps { get; init; }

    /// <summary>The sheet of a plan.</summary>
    public static PreviewSheet Of(SessionPlan plan, PlanReply reply, PreviewBudgets budgets, string? glass, ImmutableArray<string> warnings)
    {
        var shown = RepeatedSteps.Together(plan.Steps).ToList();
        var undone = shown.Select(s => s.Step).Reverse().Where(s => s.Rollback is not null);
        return new(
            plan.RunbookId, plan.RunbookVersion, plan.RunbookDigest, plan.Title, plan.EnvironmentProfile, plan.Environment, plan.ValidationMode,
            plan.PointOfNoReturn)
        {
            RunbookOrigin = plan.Origin,
            BreakGlass = glass,
            Problems = [.. reply.Problems.Select(p => new PlanProblem(p.Code, p.Detail, p.Rules))],
            Warnings = warnings,
            StepCount = plan.Steps.Length,
            RollbackPlan = [.. undone.Select(s => new PlannedRollback(s.Number, s.Rollback!.Shown.Command))],
            Steps = [.. shown.Select(s => new PreviewStep(s, PreviewGate.Of(s.Step, plan, reply), reply.Controls, budgets.Of(s.Step)))],
        };
    }
}

/// <summary>Why a plan may not start.</summary>
internal sealed record PlanProblem(string Code, string Detail, ImmutableArray<RuleHit> Rules);

/// <summary>A rollback by its step.</summary>
internal sealed record PlannedRollback(int StepNumber, StepCommand Command);
