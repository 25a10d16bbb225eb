using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Builds the plans, steps and actors used in session tests.</summary>
internal static class SessionTestData
{
    public static readonly DateTimeOffset T0 = new(2025, 11, 8, 13, 0, 0, TimeSpan.Zero);
    public static readonly SessionOptions Options = new();
    public static readonly TenantId Demo = new("demo");
    public static readonly SessionId TestSessionId = new(7);
    public static readonly WorkerId WorkerA = new("worker-a");
    public static readonly WorkerId WorkerB = new("worker-b");
    public static readonly Actor Operator = new() { Subject = "olga", Tenant = Demo, Roles = ["operator"] };

    public static PlannedStep Step(int number, Func<PlannedStep, PlannedStep>? change = null)
    {
        var step = new PlannedStep
        {
            Number = number,
            Name = $"step {number}",
            Phase = StepPhase.Main,
            Command = new() { Argv = ["/bin/echo", $"{number}"] },
            TimeoutSeconds = 60,
            OnFailure = OnFailure.Fail,
            SandboxProfile = "dev-flex",
            Decision = Allowed,
            Digest = $"digest-{number}",
        };
        return change?.Invoke(step) ?? step;
    }

    public static PolicyDecision Allowed { get; } =
        new()
        {
            Verdict = Verdict.Allow,
            Rules = [new("scope.allow", "echo is on the list")],
            Reason = "allowed",
            Revision = "rev-1",
        };

    public static PolicyDecision Denied { get; } =
        new()
        {
            Verdict = Verdict.Deny,
            Rules = [new("scope.deny", "rm is not")],
            Reason = "denied",
            Revision = "rev-1",
        };

    /// <summary>Turns the step into a manual step, which a person performs.</summary>
    public static PlannedStep AsManualStep(PlannedStep step) => step with
    {
        Command = new() { Argv = ["false", "Is it up?"] },
        StepId = "up",
        Ask = new()
        {
            Text = "Is it up?",
            Answers = ["yes", "no"],
            Values = [new() { Name = "host", Pattern = "web-[0-9]+" }],
        },
    };

    /// <summary>Turns the step into a manual step with a manual rollback.</summary>
    public static PlannedStep AsManualWithManualRollback(PlannedStep step) => AsManualStep(step) with
    {
        Rollback = new(StepQuestion.CreatePlaceholderCommand("Take it down."), 300, ["failure"]) { Ask = new() { Text = "Take it down." } },
        RollbackDecision = Allowed,
        RollbackDigest = $"back-{step.Number}",
    };

    /// <summary>Gives the step a command that counts as a change.</summary>
    public static PlannedStep AsChange(PlannedStep step) => step with { Command = new() { Argv = ["/bin/touch", $"{step.Number}"] } };

    /// <summary>Adds a rollback command that runs when the step fails.</summary>
    public static PlannedStep WithRollback(PlannedStep step) => step with
    {
        OnFailure = OnFailure.Rollback,
        RequiresRollback = true,
        Rollback = new(new() { Argv = ["/bin/echo", "back"] }, 30, ["failure"]),
        RollbackDecision = Allowed,
        RollbackDigest = $"back-{step.Number}",
    };

    public static SessionPlan Plan(params PlannedStep[] steps) => new()
    {
        Digest = "plan-1",
        RunbookId = "rb-test",
        RunbookVersion = 1,
        RunbookDigest = "rb-digest",
        Title = "A test",
        EnvironmentProfile = EnvironmentProfile.DevFlex,
        Environment = TargetEnvironment.Dev,
        ValidationMode = ValidationMode.CriticalOnly,
        SandboxProfile = "dev-flex",
        Requirements = new() { Capabilities = ["shell"] },
        Steps = [.. steps],
        PolicyRevision = "rev-1",
    };

    public static SessionPlan Steps(int count, Func<PlannedStep, PlannedStep>? change = null) =>
        Plan([.. Enumerable.Range(1, count).Select(n => Step(n, change))]);

    public static SessionPlan InEnvironment(this SessionPlan plan, TargetEnvironment environment) => plan with { Environment = environment };

    /// <summary>Adds a gate that requires human approval before each of the steps.</summary>
    public static SessionPlan WithGatesAt(this SessionPlan plan, params int[] steps) =>
        plan with
        {
            Gates = [.. plan.Gates, .. steps.Select(n => CreateGate(n, [n]))],
        };

    public static SessionPlan WithAutomaticGatesAt(this SessionPlan plan, params int[] steps) =>
        plan with
        {
            Gates = [.. plan.Gates, .. steps.Select(n => CreateGate(n, [n]) with { Automatic = true, Rules = [new("auto.confidence", "sure enough")] })],
        };

    public static SessionPlan WithSharedGate(this SessionPlan plan, int beforeStep, params int[] steps) =>
        plan with
        {
            Gates = [.. plan.Gates, CreateGate(beforeStep, [.. steps])],
        };

    public static PlannedGate CreateGate(int beforeStep, ImmutableArray<int> steps) => new()
    {
        StepNumbers = steps,
        BeforeStep = beforeStep,
        Quorum = "1 of approver",
        Digest = "gate",
        Rules = [new("gate.per-step", "every step")],
    };
}
