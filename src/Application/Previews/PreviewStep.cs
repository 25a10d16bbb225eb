using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using Cavra.Actors.Approvals;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans.Decisions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Previews;

/// <summary>A step in a run preview, with the details that approvers would see and the policy decision.</summary>
public sealed record PreviewStep : ApprovalStep
{
    [SetsRequiredMembers]
    internal PreviewStep(
        RepeatedStepMerger.DisplayedStep shown, StepLabeler labels, PreviewGate? gate, ImmutableArray<string> controls, PreviewBudget? budget)
        : base(FromPlannedStep(shown.Step, shown.Fields, StepEffectAnalyzer.Describe(shown.Step, PreviewCoverage.Pending)))
    {
        var step = shown.Step;
        Phase = step.Phase;
        Label = labels.FindLabel(step);
        ServesStep = labels.FindServedStep(step);
        IsPreview = PhraseFallback.IsPreviewStepName(step.Name);
        Command = step.GetDisplayCommand();
        Verdict = step.Decision.Verdict;
        Rules = step.Decision.Rules;
        Reason = step.Decision.Reason;
        Gate = gate;
        BlastRadius = step.BlastRadius;
        SandboxProfile = step.SandboxProfile;
        Controls = controls;
        TimeoutS = step.TimeoutSeconds;
        Connector = step.Connector ?? StepConnectorRegistry.Default;
        Hosts = [.. step.HostNames];
        Services = step.Services.IsDefault ? [] : step.Services;
        Variables = (step.Become ?? step.Rollback?.Become) is null ? default : [.. step.Credentials.Select(c => c.Env).OfType<string>()];
        Omitted = step.Omitted;
        When = step.Condition;
        Needs = step.Template?.Needs ?? default;
        Rollout = step.Rollout;
        ActionBudget = budget;
        Rollback = step.Rollback is { } rollback
            ? new(step.GetDisplayRollback()!.Command, rollback.Become, rollback.Conditions, step.RollbackDecision?.Verdict, rollback.Automatic)
            : null;
        Digest = step.Digest;
        Shell = step.Terminal?.Line?.Prediction;
    }

    public StepPhase Phase { get; }
    public StepCommand Command { get; }
    public Verdict Verdict { get; }
    public ImmutableArray<RuleHit> Rules { get; }
    public string Reason { get; }
    public PreviewGate? Gate { get; }
    public BlastRadius BlastRadius { get; }
    public string SandboxProfile { get; }
    public ImmutableArray<string> Controls { get; }
    public new int TimeoutS { get; }
    public ImmutableArray<string> Services { get; }
    public PreviewBudget? ActionBudget { get; }
    public string Digest { get; }

    /// <summary>
    /// For a step that runs as another user: the environment variables that hold its credentials. The host must be configured to pass them
    /// through.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> Variables { get; }

    /// <summary>True if Cavra added the step to preview a later one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsPreview { get; }

    /// <summary>For a line of a shell, the state that it is expected to leave.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ShellView? Shell { get; }

    /// <summary>The reason why the step would be skipped, if the inputs alone determine that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Omitted { get; }

    /// <summary>The values that the step needs from earlier steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> Needs { get; }

    /// <summary>How the step rolls out across its hosts. This field is present even if the step has no hosts.</summary>
    public new Rollout? Rollout { get; }

    /// <summary>The step's rollback and the policy verdict for it.</summary>
    public new PreviewRollback? Rollback { get; }
}

/// <summary>The approval that a step requires, and who can give it.</summary>
public sealed record PreviewGate(string Quorum, bool Automatic, ImmutableArray<string> Eligible, ImmutableArray<RuleHit> Rules)
{
    /// <summary>Returns the approval gate that covers the step, or null if there is none.</summary>
    public static PreviewGate? ForStep(PlannedStep step, SessionPlan plan, PlanReply reply)
    {
        var (index, gate) = plan.Gates.Index().FirstOrDefault(g => g.Item.StepNumbers.Contains(step.Number));
        if (gate is null) return null;
        return new(gate.Quorum, gate.Automatic, index < reply.EligiblePerGate.Length ? reply.EligiblePerGate[index] : [], gate.Rules);
    }
}

/// <summary>The command that rolls back a step.</summary>
public sealed record PreviewRollback(
    StepCommand Command,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Become,
    ImmutableArray<string> Conditions,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Verdict? Verdict,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Automatic);
