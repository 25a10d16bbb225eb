using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>Generates random plans of a few steps with gates, rollbacks, retries and timeouts.</summary>
internal static class RandomPlanGenerator
{
    public static SessionPlan Generate(SeededRandom random, string name)
    {
        var count = random.NextInt(1, 4);
        var steps = MaybeAddPreview(
            [.. Enumerable.Range(1, count).Select(n => MaybeMakeManual(MaybeAddToGroup(GenerateStep(random, name, n), name, count), name))], name);
        ImmutableArray<int> commandSteps = [.. steps.Where(s => s.Ask is null).Select(s => s.Number)];
        var gates = ImmutableArray.CreateBuilder<PlannedGate>();
        foreach (var step in steps)
            if (random.NextBool(0.35)) gates.Add(CreateGate(step.Number, [step.Number], random.NextBool(0.25), ShouldRequireTwoKeys(random)));
        if (random.NextBool(0.15)) gates.Add(CreateGate(1, commandSteps, automatic: false, ShouldRequireTwoKeys(random)));
        if (random.NextBool(0.1)) gates.Add(CreateGate(count + 1, commandSteps, automatic: false, ShouldRequireTwoKeys(random)));
        // A gate cannot cover a later step whose preview has not run yet.
        for (var i = 0; i < gates.Count; i++)
        {
            var gate = gates[i];
            gates[i] = gate with { StepNumbers = gate.StepNumbers.RemoveAll(n => n > gate.BeforeStep && steps[n - 1].Preview is not null) };
        }

        // Manual steps need no approval.
        gates.RemoveAll(g => !g.StepNumbers.Any(commandSteps.Contains));
        return new()
        {
            Digest = "plan-" + name,
            RunbookId = "rb-" + name,
            RunbookVersion = 1,
            RunbookDigest = "rb-digest-" + name,
            Title = "Simulated",
            EnvironmentProfile = EnvironmentProfile.DevFlex,
            Environment = random.PickOne(TargetEnvironment.Dev, TargetEnvironment.Dev, TargetEnvironment.Prod),
            ValidationMode = ValidationMode.CriticalOnly,
            SandboxProfile = "dev-flex",
            Requirements = new() { Capabilities = ["shell"] },
            Steps = steps,
            Gates = gates.DrainToImmutable(),
            PolicyRevision = "rev-1",
        };
    }

    /// <summary>
    /// In some plans, groups the steps so that two run on one host and then two on the next. The choice depends on the plan's name, so it
    /// consumes no random numbers.
    /// </summary>
    private static PlannedStep MaybeAddToGroup(PlannedStep step, string name, int count) => count < 3 || name.Sum(c => c) % 3 != 0 ? step
        : step with { Wave = new("group", [$"web-{(step.Number + 1) / 2}"], 2) };

    /// <summary>
    /// In some plans, turns one step into the preview of the next. The choice depends on the plan's name, so it consumes no random numbers.
    /// </summary>
    private static ImmutableArray<PlannedStep> MaybeAddPreview(ImmutableArray<PlannedStep> steps, string name)
    {
        const string PreviewOutputPath = "steps.preview_1.effect";
        var index = name.Sum(c => c) % 3;
        var arePlain = steps.Skip(index).Take(2).All(s => s is { Ask: null, Wave: null, Connector: null, Hosts.IsDefault: true });
        if (index + 1 >= steps.Length || !arePlain) return steps;
        return steps
            .SetItem(index, RemoveRollback(steps[index]) with
            {
                StepId = "preview_1",
                Outputs = [new StepOutputRule("effect", null, null, null) { Ignore = [] }],
            })
            .SetItem(index + 1, RemoveRollback(steps[index + 1]) with
            {
                Preview = new(new() { Argv = ["/bin/echo"] }, [], PreviewOutputPath),
                Template = new StepTemplate { Needs = [PreviewOutputPath] },
            });
    }

    private static PlannedStep RemoveRollback(PlannedStep step) => step with
    {
        Rollback = null,
        RollbackDecision = null,
        RollbackDigest = null,
        RequiresRollback = false,
        OnFailure = OnFailure.Pause,
    };

    /// <summary>
    /// Turns some steps and their rollbacks into manual steps. It uses a separate random stream, so that the other steps do not change.
    /// </summary>
    private static PlannedStep MaybeMakeManual(PlannedStep step, string name)
    {
        var random = SeededRandom.ForStream((step.TimeoutSeconds * 10) + step.Number, name + " by hand");
        if (step.Wave is not null || !step.Hosts.IsDefault || !random.NextBool(0.15)) return step;
        return step with
        {
            Command = StepQuestion.CreatePlaceholderCommand("Close the valve."),
            Ask = CreateQuestion("Close the valve."),
            Rollback = step.Rollback is null ? null : new(StepQuestion.CreatePlaceholderCommand("Open it."), 300, ["failure"]) { Ask = CreateQuestion("Open it.") },
            OnFailure = step.OnFailure == OnFailure.Rollback ? OnFailure.Pause : step.OnFailure,
            RequiresRollback = false,
            BlastRadius = BlastRadius.Low,
            Idempotent = false,
            MaxRetries = 0,
            Decision = AllowDecision,
            Targets = [],
            ActionBudget = null,
            Connector = null,
        };

        StepQuestion CreateQuestion(string text) => new() { Text = text, TimeoutSeconds = random.NextBool(0.5) ? random.NextInt(30, 600) : null };
    }

    private static PlannedStep GenerateStep(SeededRandom random, string name, int number)
    {
        var hasRollback = random.NextBool(0.4);
        // Does not use the plan's random stream, so that the other steps do not change.
        var hosts = (name.Sum(c => c) + number) % 4 == 0 ? SeededRandom.ForStream(number, name).NextInt(1, 4) : 0;
        return new()
        {
            Number = number,
            Name = $"step {number}",
            Phase = StepPhase.Main,
            Command = new() { Argv = ["/bin/echo", $"{number}"] },
            TimeoutSeconds = random.NextInt(10, 60),
            Idempotent = random.NextBool(0.5),
            MaxRetries = random.NextBool(0.3) ? 1 : 0,
            RetryBackoffSeconds = random.NextBool(0.5) ? random.NextInt(1, 20) : 0,
            BlastRadius = random.PickOne(BlastRadius.Low, BlastRadius.Low, BlastRadius.Medium),
            OnFailure = hasRollback ? OnFailure.Rollback : random.PickOne(OnFailure.Fail, OnFailure.Pause),
            RequiresRollback = hasRollback,
            Irreversible = !hasRollback && (name.Sum(c => c) + number) % 4 != 3,
            Rollback = hasRollback ? new(new() { Argv = ["/bin/echo", "back"] }, 30, ["failure"]) : null,
            RollbackDecision = !hasRollback ? null : random.NextBool(0.1) ? AllowDecision with { Verdict = Verdict.Deny } : AllowDecision,
            RollbackDigest = hasRollback ? $"back-{name}-{number}" : null,
            SandboxProfile = "dev-flex",
            Decision = random.NextBool(0.15) ? AllowDecision with { Verdict = Verdict.RequireApproval } : AllowDecision,
            Digest = $"digest-{name}-{number}",
            Targets = random.NextBool(0.3) ? [random.PickOne("host:a", "host:b")] : [],
            ActionBudget = random.NextBool(0.3) ? new(300, 1) : null,
            Writable = (name.Sum(c => c) + number) % 4 == 2 ? ["/srv/data"] : [],
            Connector = hosts > 0 ? "ssh" : (name.Sum(c => c) + number) % 4 == 1 ? "sql" : null,
            Hosts =
                hosts == 0
                    ? default
                    :
                    [
                        .. Enumerable
                            .Range(1, hosts)
                            .Select(n => new PlannedHost
                            {
                                Name = $"web-{n}",
                                Address = "192.0.2.1",
                                User = "deploy",
                                KeyCredential = "key",
                                HostKeys = [],
                            }),
                    ],
            Rollout = hosts == 0 ? null : new(1 + (number % 3), 1 + (hosts % 2), number % 2),
        };
    }

    public static PolicyDecision AllowDecision { get; } =
        new()
        {
            Verdict = Verdict.Allow,
            Rules = [new("scope.allow", "on the list")],
            Reason = "allowed",
            Revision = "rev-1",
        };

    private static bool ShouldRequireTwoKeys(SeededRandom random) => random.NextBool(0.3);

    public static PlannedGate CreateGate(int beforeStep, ImmutableArray<int> steps, bool automatic, bool twoKey) => new()
    {
        StepNumbers = steps,
        BeforeStep = beforeStep,
        Quorum = twoKey ? "2 of approver" : "1 of approver",
        Automatic = automatic,
        Digest = "gate",
        Rules = [new("gate.per-step", "drawn")],
    };
}
