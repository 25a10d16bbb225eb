using Cavra.Actors.Grants;
using Cavra.Actors.Hooks;
using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Standing;

/// <summary>Who a standing approval is for, and its limits. See <see cref="GrantedRuns"/>.</summary>
public sealed record GrantTerms(string Holder, string RequestedBy, int Seconds, int MaxRuns, int PerSeconds)
{
    public string? Owner { get; init; }

    public string? TriggerDigest { get; init; }

    public Schedule? Schedule { get; init; }

    public Hook? Hook { get; init; }

    /// <inheritdoc cref="GrantBounds.OpenInputs"/>
    public ImmutableArray<string> OpenInputs { get; init; } = [];

    /// <summary>Whether the holder is like cron, which runs a failed job again next time.</summary>
    public bool SurvivesFailures { get; init; }
}

/// <summary>Builds the plan of a run that only asks for a standing approval: one gate over the steps of every combination of inputs.</summary>
public sealed class GrantRequestPlanner(IReadOnlyList<(GivenInputs Inputs, PlanReply Reply)> variants)
{
    private readonly List<SessionPlan> _plans = [.. variants.Select(variant => variant.Reply.Plan!)];

    public Refusal? FindRefusal()
    {
        if (_plans.TrueForAll(plan => plan.Gates.All(gate => gate.Automatic)))
            return Refusal.Create(ApiError.GrantNotOffered, "These runs need no approval.");
        if (_plans.SelectMany(UnsafeRollbackRule.ListNotices).FirstOrDefault() is { } notice)
            return Refusal.Create(ApiError.GrantNotOffered, $"{notice} Correct the runbook before you request a standing approval.");
        return FindUnboundedPart() is { } problem ? Refusal.Create(ApiError.GrantUnbounded, problem) : null;
    }

    public SessionPlan CreatePlan(GrantTerms terms)
    {
        var rules = _plans.SelectMany(GrantBinding.ListApprovalRules).DistinctBy(rule => rule.Id).ToList();
        var scope = CreateScope(terms, [.. rules.Select(rule => rule.Id)]);
        var steps = ListSteps();
        var notice = new RuleHit(Grant.RequestRuleId,
            $"This approves future {scope.Summary} for {GrantedRuns.FormatPeriod(terms.Seconds)}. It covers these commands, not a diff: "
            + "nobody reviews what each run changes. Nothing runs now." + DescribeInputs() + GrantedOutputs.Describe(_plans) + DescribeBounds(scope));
        var gate = new PlannedGate
        {
            StepNumbers = [.. steps.Select(step => step.Number)],
            BeforeStep = 1,
            Quorum = scope.Runs!.Quorum,
            Rules = [notice, .. rules.Where(rule => !rule.Id.StartsWith("gate.", StringComparison.Ordinal))],
            Digest = StepDigest.ComputeForGate(steps),
        };
        var plan = _plans[0] with
        {
            Digest = "",
            Title = "Future runs: " + _plans[0].Title,
            Steps = steps,
            Gates = [gate],
            Rounds = default,
            PointOfNoReturn = null,
            RequestedGrant = scope,
        };
        return plan with { Digest = PlanJson.ComputeDigest(plan) };
    }

    /// <summary>Describes a step that needs approval and whose command or rollback can be anything, or returns null.</summary>
    internal static string? FindOpenCommand(SessionPlan plan) => GrantBinding.ListCommandSteps(plan)
        .Where(step => step.Decision.Verdict != Verdict.Allow)
        .Select(step => GrantedOutputs.FindProblem(plan, step) is { } problem ? $"Step {step.Number} ({step.Name}) {problem}" : null)
        .FirstOrDefault(problem => problem is not null);

    private static IEnumerable<PlannedStep> ListDestructiveSteps(SessionPlan plan) =>
        GrantBinding.ListCommandSteps(plan).Where(step => step.Destructive || step.Decision.TwoKey);

    // An input that only a condition reads appears in no command.
    private string DescribeInputs() => string.Concat(variants
        .SelectMany(variant => variant.Inputs.Json)
        .GroupBy(input => input.Key, input => DescribeValue(input.Value), StringComparer.Ordinal)
        .Select(values => $" The input {values.Key} is {string.Join(" or ", values.Distinct(StringComparer.Ordinal))}."));

    private static string DescribeValue(string json)
    {
        if (SecretInputCipher.IsStored(json))
            return "a fixed secret value";
        return OpenSqlInputs.IsPlaceholder(json) ? "any valid value" : json;
    }

    private string DescribeBounds(GrantScope scope)
    {
        var text = scope is { Runs.Bounds: not null, Targets.Length: > 1 } ? " A run can use any of these hosts, alone or together." : "";
        text += OpenSqlInputs.DescribeLimit(_plans);
        if (scope.Runs!.Bounds is { SurvivesFailures: true })
            text += " After a failure that leaves nothing to roll back, the next run starts as usual.";
        var unrecorded = GrantBinding.ListCommandSteps(_plans[0])
            .FirstOrDefault(step => step is { Preview: null, Loop: null } && HostPreviewRules.CanList(step));
        return unrecorded is null ? text : $"{text} Runs do not record what `{unrecorded.Name}` matches, because it lacks `preview: auto`.";
    }

    private GrantBounds? CreateBounds(GrantTerms terms)
    {
        if (variants.Any(variant => variant.Reply.Definition is null)) return null;
        var bounds = new GrantBounds
        {
            DefinitionDigest = variants[0].Reply.Definition!.Digest,
            IsRollout = variants[0].Reply.Definition!.IsRollout,
            OpenInputs = terms.OpenInputs.IsEmpty ? default : terms.OpenInputs,
            SurvivesFailures = terms.SurvivesFailures && !variants[0].Reply.Definition!.IsRollout,
            Commands = GrantedHosts.Merge(variants.SelectMany(variant => GrantedHosts.ListCommands(variant.Reply))),
        };
        if (terms.Schedule is { } schedule) return GrantedTriggers.AddSchedule(bounds, schedule);
        return terms.Hook is { } hook ? GrantedTriggers.AddHook(bounds, hook, _plans[0].RunbookId) : bounds;
    }

    private string? FindUnboundedPart()
    {
        if (_plans.Select(FindOpenCommand).FirstOrDefault(problem => problem is not null) is { } open) return open;
        if (_plans.Select(OpenSqlInputs.FindProblem).FirstOrDefault(problem => problem is not null) is { } unlimited) return unlimited;
        if (_plans.DistinctBy(plan => plan.EnvironmentProfile).Count() > 1) return "The inputs select several environments. Name one.";
        if (_plans.Sum(plan => plan.Steps.Length) > SessionPlan.MaxSteps)
            return $"The runs have more than {SessionPlan.MaxSteps} steps together. Allow fewer values.";
        if (variants.Sum(variant => variant.Inputs.Json.Sum(input => input.Value.Length)) > GivenInputs.MaxTotalLength)
            return $"The inputs have more than {GivenInputs.MaxTotalLength} characters together. Allow fewer values.";
        if (FindVaryingDestructiveStep() is { } step)
            return $"Step {step.Number} ({step.Name}) needs two approvers, so its command must be fixed. Allow one value for each input that it uses.";
        return CombineQuorums() is null ? "The steps need too many different approvers for one request. Allow fewer values." : null;
    }

    private PlannedStep? FindVaryingDestructiveStep()
    {
        var commandsByPlan = _plans.Select(plan => ListDestructiveSteps(plan).Select(step => step.Command).ToHashSet()).ToList();
        commandsByPlan.RemoveAll(commands => commands.Count == 0);
        return _plans.SelectMany(ListDestructiveSteps).FirstOrDefault(step => commandsByPlan.Exists(commands => !commands.Contains(step.Command)));
    }

    private QuorumExpression? CombineQuorums()
    {
        var gates = _plans.SelectMany(plan => plan.Gates).Where(gate => !gate.Automatic);
        var quorum = QuorumExpression.CombineQuorums(gates.Select(gate => QuorumExpression.Parse(gate.Quorum)), out _);
        return _plans.SelectMany(ListDestructiveSteps).Any() ? quorum?.WithTwoKeys() : quorum;
    }

    private GrantScope CreateScope(GrantTerms terms, ImmutableArray<string> ruleIds) => new()
    {
        Kind = GrantKind.Runs,
        Holder = terms.Holder,
        Environment = _plans[0].Environment,
        PolicyRevision = _plans[0].PolicyRevision,
        Targets = [.. _plans.SelectMany(plan => GrantBinding.ListAllTargets(plan)).Distinct()],
        Runs = new()
        {
            RunbookId = _plans[0].RunbookId,
            RunbookDigest = _plans[0].RunbookDigest,
            EnvironmentProfile = _plans[0].EnvironmentProfile,
            Variants = [.. variants.Select(variant => GrantBinding.CreateVariant(variant.Inputs, variant.Reply))],
            Quorum = CombineQuorums()!.Text,
            RuleIds = ruleIds,
            MaxRuns = terms.MaxRuns,
            PerSeconds = terms.PerSeconds,
            Seconds = terms.Seconds,
            RequestedBy = terms.RequestedBy,
            Owner = terms.Owner,
            TriggerDigest = terms.TriggerDigest,
            Bounds = CreateBounds(terms),
        },
    };

    private static PlannedLoop Renumber(SessionPlan plan, PlannedStep step, PlannedLoop loop, int number)
    {
        var body = GrantBinding.ListCommandSteps(plan).Select(other => other.Number)
            .Where(other => other >= loop.First && other <= loop.Last).ToList();
        var first = number - body.IndexOf(step.Number);
        return loop with { First = first, Last = first + body.Count - 1 };
    }

    /// <summary>Numbers the steps of all plans in one sequence, without their locks and their references to other steps.</summary>
    private ImmutableArray<PlannedStep> ListSteps()
    {
        var steps = ImmutableArray.CreateBuilder<PlannedStep>();
        foreach (var plan in _plans)
        {
            var origin = StepOrigin.FromPlan(plan);
            var numbers = new Dictionary<int, int>();
            foreach (var step in GrantBinding.ListCommandSteps(plan))
            {
                numbers[step.Number] = steps.Count + 1;
                var shown = step with
                {
                    Number = steps.Count + 1,
                    Repeat = step.Repeat is { } repeat ? repeat with { First = numbers[repeat.First] } : null,
                    Rollout = RepeatedStepMerger.GetDisplayedRollout(step),
                    Template = step.Template is { } template && (template.When is not null || template.Command is not null)
                        ? new() { When = template.When, Needs = template.Needs }
                        : null,
                    Loop = step.Loop is { } loop ? Renumber(plan, step, loop, steps.Count + 1) : null,
                    HostChange = step.HostChange is { } change ? change with { Probe = null } : null,
                    LockedTargets = [],
                    StepId = null,
                    Preview = null,
                    Terminal = null,
                    Wave = null,
                };
                shown = shown with { RollbackDigest = StepDigest.ComputeForRollback(shown, origin) };
                steps.Add(shown with { Digest = StepDigest.ComputeForStep(shown, origin) });
            }
        }

        return steps.DrainToImmutable();
    }
}
