using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>Generates random plans of a few steps with gates, rollbacks, retries and timeouts.</summary>
internal static class DrawnPlans
{
    public static SessionPlan Draw(Dice dice, string name)
    {
        var count = dice.Between(1, 4);
        var steps = Previewed([.. Enumerable.Range(1, count).Select(n => ByHand(InGroup(Step(dice, name, n), name, count), name))], name);
        ImmutableArray<int> run = [.. steps.Where(s => s.Ask is null).Select(s => s.Number)];
        var gates = ImmutableArray.CreateBuilder<PlannedGate>();
        foreach (var step in steps)
            if (dice.Chance(0.35)) gates.Add(Gate(step.Number, [step.Number], dice.Chance(0.25), TwoKey(dice)));
        if (dice.Chance(0.15)) gates.Add(Gate(1, run, automatic: false, TwoKey(dice)));
        if (dice.Chance(0.1)) gates.Add(Gate(count + 1, run, automatic: false, TwoKey(dice)));
        // A gate cannot cover a later step whose preview has not run yet.
        for (var i = 0; i < gates.Count; i++)
        {
            var gate = gates[i];
            gates[i] = gate with { StepNumbers = gate.StepNumbers.RemoveAll(n => n > gate.BeforeStep && steps[n - 1].Preview is not null) };
        }

        // Manual steps need no approval.
        gates.RemoveAll(g => !g.StepNumbers.Any(run.Contains));
        return new()
        {
            Digest = "plan-" + name,
            RunbookId = "rb-" + name,
            RunbookVersion = 1,
            RunbookDigest = "rb-digest-" + name,
            Title = "Simulated",
            EnvironmentProfile = EnvironmentProfile.DevFlex,
            Environment = dice.Pick(TargetEnvironment.Dev, TargetEnvironment.Dev, TargetEnvironment.Prod),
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
    private static PlannedStep InGroup(PlannedStep step, string name, int count) => count < 3 || name.Sum(c => c) % 3 != 0 ? step
        : step with { Wave = new("group", [$"web-{(step.Number + 1) / 2}"], 2) };

    /// <summary>
    /// In some plans, turns one step into the preview of the next. The choice depends on the plan's name, so it consumes no random numbers.
    /// </summary>
    private static ImmutableArray<PlannedStep> Previewed(ImmutableArray<PlannedStep> steps, string name)
    {
        const string Found = "steps.preview_1.effect";
        var at = name.Sum(c => c) % 3;
        var arePlain = steps.Skip(at).Take(2).All(s => s is { Ask: null, Wave: null, Connector: null, Hosts.IsDefault: true });
        if (at + 1 >= steps.Length || !arePlain) return steps;
        return steps
            .SetItem(at, Plain(steps[at]) with
            {
                StepId = "preview_1",
                Outputs = [new StepOutputRule("effect", null, null, null) { Ignore = [] }],
            })
            .SetItem(at + 1, Plain(steps[at + 1]) with
            {
                Preview = new(new() { Argv = ["/bin/echo"] }, [], Found),
                Template = new StepTemplate { Needs = [Found] },
            });
    }

    private static PlannedStep Plain(PlannedStep step) => step with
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
    private static PlannedStep ByHand(PlannedStep step, string name)
    {
        var dice = Dice.Of((step.TimeoutSeconds * 10) + step.Number, name + " by hand");
        if (step.Wave is not null || !step.Hosts.IsDefault || !dice.Chance(0.15)) return step;
        return step with
        {
            Command = StepQuestion.CreatePlaceholderCommand("Close the valve."),
            Ask = Asked("Close the valve."),
            Rollback = step.Rollback is null ? null : new(StepQuestion.CreatePlaceholderCommand("Open it."), 300, ["failure"]) { Ask = Asked("Open it.") },
            OnFailure = step.OnFailure == OnFailure.Rollback ? OnFailure.Pause : step.OnFailure,
            RequiresRollback = false,
            BlastRadius = BlastRadius.Low,
            Idempotent = false,
            MaxRetries = 0,
            Decision = Allowed,
            Targets = [],
            ActionBudget = null,
            Connector = null,
        };

        StepQuestion Asked(string text) => new() { Text = text, TimeoutSeconds = dice.Chance(0.5) ? dice.Between(30, 600) : null };
    }

    private static PlannedStep Step(Dice dice, string name, int number)
    {
        var back = dice.Chance(0.4);
        // Does not use the plan's random stream, so that the other steps do not change.
        var hosts = (name.Sum(c => c) + number) % 4 == 0 ? Dice.Of(number, name).Between(1, 4) : 0;
        return new()
        {
            Number = number,
            Name = $"step {number}",
            Phase = StepPhase.Main,
            Command = new() { Argv = ["/bin/echo", $"{number}"] },
            TimeoutSeconds = dice.Between(10, 60),
            Idempotent = dice.Chance(0.5),
            MaxRetries = dice.Chance(0.3) ? 1 : 0,
            RetryBackoffSeconds = dice.Chance(0.5) ? dice.Between(1, 20) : 0,
            BlastRadius = dice.Pick(BlastRadius.Low, BlastRadius.Low, BlastRadius.Medium),
            OnFailure = back ? OnFailure.Rollback : dice.Pick(OnFailure.Fail, OnFailure.Pause),
            RequiresRollback = back,
            Rollback = back ? new(new() { Argv = ["/bin/echo", "back"] }, 30, ["failure"]) : null,
            RollbackDecision = !back ? null : dice.Chance(0.1) ? Allowed with { Verdict = Verdict.Deny } : Allowed,
            RollbackDigest = back ? $"back-{name}-{number}" : null,
            SandboxProfile = "dev-flex",
            Decision = dice.Chance(0.15) ? Allowed with { Verdict = Verdict.RequireApproval } : Allowed,
            Digest = $"digest-{name}-{number}",
            Targets = dice.Chance(0.3) ? [dice.Pick("host:a", "host:b")] : [],
            ActionBudget = dice.Chance(0.3) ? new(300, 1) : null,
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

    private static PolicyDecision Allowed { get; } =
        new()
        {
            Verdict = Verdict.Allow,
            Rules = [new("scope.allow", "on the list")],
            Reason = "allowed",
            Revision = "rev-1",
        };

    private static bool TwoKey(Dice dice) => dice.Chance(0.3);

    private static PlannedGate Gate(int before, ImmutableArray<int> steps, bool automatic, bool twoKey) => new()
    {
        StepNumbers = steps,
        BeforeStep = before,
        Quorum = twoKey ? "2 of approver" : "1 of approver",
        Automatic = automatic,
        Digest = "gate",
        Rules = [new("gate.per-step", "drawn")],
    };
}
