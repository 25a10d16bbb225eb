using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Plans individual steps: substitutes inputs, evaluates policy and resolves failure behavior. Gates and digests are computed afterward
/// because they depend on all steps.
/// </summary>
internal sealed class StepPlanner(CompileRequest request, CheckedInputs given)
{
    private readonly IReadOnlyDictionary<string, string> _inputs = given.Values;
    private readonly ProfileRules _profile = EnvironmentProfiles.Of(request.Profile);
    private readonly HostPlanner _hosts = new(request.Hosts, EnvironmentProfiles.Of(request.Profile).Environment);

    private readonly DataPlanner _data = new(request.Runbook, given.Values);
    private readonly HashSet<int> _reading = [];
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);
    private bool _undoesEarlier;

    /// <summary>Errors from evaluating step conditions, by step number.</summary>
    public IReadOnlyDictionary<int, string> ConditionProblems => _data.Problems;

    /// <summary>Errors from resolving step hosts, by step number.</summary>
    public SortedDictionary<int, string> HostProblems => _hosts.Problems;

    /// <summary>Errors for template values that are not allowed at their position in a command, by step number.</summary>
    public Dictionary<int, string> ValueProblems { get; } = [];

    /// <summary>Whether the approvers required for any step are too many to combine into one quorum.</summary>
    public bool HasTooManyQuorums { get; private set; }

    /// <summary>
    /// Plans a step without its policy decision. The decision depends on all other steps and is added by <see cref="Decide"/>.
    /// </summary>
    public PlannedStep Plan(int number, StepPhase phase, RunbookStep step)
    {
        var (omitted, template) = _data.Plan(number, step);
        var hosts = omitted is null ? _hosts.Find(number, step, _inputs) : default;
        // Resolve values even for an omitted step, because its command is still displayed.
        var known = StepTemplates.WithNames(
            _inputs,
            StepTemplates.Needs(step.Command).Union(step.Rollback is { } undo ? StepTemplates.Needs(undo.Command) : [], StringComparer.Ordinal)
        );
        var connector = StepConnectorTable.Find(step.Connector) ?? throw new NotSupportedException(
            $"this version does not support the connector {step.Connector}");
        var misplaced = Commands(step).Select(c => connector.ValueProblem(c, known)).FirstOrDefault(p => p is not null);
        if (misplaced is not null)
            ValueProblems[number] = misplaced;
        var name = StepNames.Fill(step.Name, given);
        var planned = new PlannedStep
        {
            Number = number,
            Name = name,
            Phase = phase,
            Command = connector.Fill(step.Command, known),
            TimeoutSeconds = Seconds(step.Timeout),
            WorkingDirectory = step.Cwd,
            BlastRadius = step.BlastRadius,
            Critical = step.Critical,
            Destructive = step.Destructive,
            Idempotent = step.Idempotent,
            Irreversible = step.Irreversible,
            OnFailure = OnFailureOf(phase, step),
            Rollback = step.Rollback is { } rollback
                ? new RollbackAction(connector.Fill(rollback.Command, known), Seconds(rollback.Timeout), rollback.Conditions)
                {
                    Become = rollback.Become,
                    Ask = rollback.Ask,
                }
                : null,
            RetryBackoffSeconds = Seconds(step.RetryBackoff),
            Credentials = Credentials(step, hosts),
            Expect = step.Expect,
            Writable = InputSubstitution.Fill(step.Writable, _inputs),
            Network = Network(step, connector, known),
            Targets = Targets(step, hosts),
            Connector = step.Connector == StepConnectorTable.Default ? null : step.Connector,
            Hosts = hosts,
            Inventory = _hosts.FindKnown(number, step, _inputs, hosts),
            Become = step.Become,
            Rollout = HostPlanner.Plan(step.Rollout, hosts),
            Wave = step.Wave is { StopAfter: > 1 } wave ? new PlannedWave(wave.Key, wave.For, wave.StopAfter) : null,
            Services = step.Services.IsEmpty ? default : step.Services,
            StepId = step.StepId,
            Outputs = step.Outputs.IsEmpty ? default : step.Outputs,
            Template = template is not null && StepNames.NeedsFound(name) ? template with { Name = name } : template,
            Omitted = omitted,
            Files = Files(step),
            Preview = step.Preview is { Found: { } found } preview
                ? new PlannedPreview(connector.Fill(preview.Command, known), preview.Ignore, found)
                : null,
            ActionBudget = step.ActionBudget,
            Ask = step.Ask,
            SandboxProfile = _profile.Name,
            Decision = Undecided,
            Digest = "",
        };
        planned = PlannedFields.Plan(planned, step, _inputs);
        _undoesEarlier |= step is { RequiresRollback: true, Rollback: not null };
        if (ReadingProof.Holds(planned, request.Profile, request.Policy))
            _reading.Add(number);
        else if (request.OnlyReads)
            // A step that depends on another step's answer or output is not proven read-only either, so no remaining step waits for an
            // omitted one.
            planned = planned with { Omitted = planned.Omitted ?? "this run is read-only", Template = null };
        else if (omitted is null && step.Ask is null)
            _changed.UnionWith((hosts.IsDefault ? [] : hosts.Select(h => h.Name)).Concat(step.Wave?.For ?? []));
        // Read-only steps do not lock their hosts, so they neither block other runs nor wait for them.
        if (step.Lock && !hosts.IsDefaultOrEmpty && _reading.Contains(number))
            planned = planned with { Targets = Targets(step, default) };
        return planned with { RequiresRollback = planned is { OnFailure: OnFailure.Rollback, Rollback: not null } };
    }

    private OnFailure OnFailureOf(StepPhase phase, RunbookStep step)
    {
        var resolved = FailureRules.Resolve(step, phase, _undoesEarlier, _profile);
        // A failed ad hoc command ends instead of pausing, because the user sees the result and issues the next command.
        return resolved == OnFailure.Pause && request.Runbook.RunbookId == AdHocCommand.RunbookId ? OnFailure.Fail : resolved;
    }

    /// <summary>
    /// Returns the higher of the declared blast radius and the one that policy computes. Policy considers all hosts that the run changes
    /// across its steps, and commands that affect more than their own hosts. Read-only steps keep the declared value.
    /// </summary>
    private BlastRadius CountedRadius(PlannedStep planned, RunbookStep step)
    {
        if (request.Policy.Blast is not { } bounds || _reading.Contains(planned.Number))
            return planned.BlastRadius;
        var isOnHosts = !planned.Hosts.IsDefaultOrEmpty || step.Wave is not null;
        var counted = bounds.Of(isOnHosts ? _changed.Count : 0, PolicyQuestion.Of(planned, request.Profile));
        var ofRollback = PolicyQuestion.OfRollback(planned, request.Profile) is { } rollback && !ReadingProof.IsReadOnly(rollback, request.Policy)
            ? bounds.Of(0, rollback)
            : BlastRadius.Low;
        return new[] { planned.BlastRadius, counted, ofRollback }.Max();
    }

    /// <summary>Returns the input files that the step's command or rollback refers to, plus the step's folder.</summary>
    private ImmutableArray<InputFile> Files(RunbookStep step)
    {
        if (given.Files.IsEmpty && step.Folder is null)
            return default;
        var named = InputTemplate.Names(step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? [])).ToHashSet(StringComparer.Ordinal);
        ImmutableArray<InputFile> files = [.. given.Files.Where(f => named.Contains(f.Input))];
        if (step.Folder is { Sha256: not null } folder)
            files = files.Add(folder.AsFile());
        return files.IsEmpty ? default : files;
    }

    /// <summary>
    /// Returns the step's declared credentials plus the keys and passwords of its hosts, which are leased like any other credential.
    /// </summary>
    private static ImmutableArray<CredentialUse> Credentials(RunbookStep step, ImmutableArray<PlannedHost> hosts)
    {
        var own = step.Credentials.Select(c => new CredentialUse(c.Id, c.Env, Seconds(c.Ttl))).ToImmutableArray();
        if (hosts.IsDefaultOrEmpty)
            return own;
        var needed = hosts.SelectMany(h => h.Way).SelectMany(h => new[] { h.KeyCredential, h.BecomeCredential }).Where(id => id is { Length: > 0 });
        var keys = needed.OfType<string>().Distinct(StringComparer.Ordinal).Where(id => own.All(o => o.Id != id));
        return [.. own, .. keys.Select(id => new CredentialUse(id, null, Seconds(StepCredential.MaxTtl)))];
    }

    /// <summary>Returns the step's declared network destinations plus those that its connector connects to.</summary>
    private ImmutableArray<string> Network(RunbookStep step, StepConnector connector, IReadOnlyDictionary<string, string> known)
    {
        var reached = Commands(step).SelectMany(c => connector.Reaches(connector.Fill(c, known)));
        return [.. InputSubstitution.Fill(step.Network, _inputs).Concat(reached).Distinct(StringComparer.Ordinal)];
    }

    private static IEnumerable<StepCommand> Commands(RunbookStep step) => new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>();

    /// <summary>
    /// Returns the targets to lock. Hosts are locked like declared targets so that two runs cannot restart the same service concurrently.
    /// </summary>
    private ImmutableArray<string> Targets(RunbookStep step, ImmutableArray<PlannedHost> hosts)
    {
        var declared = InputSubstitution.Fill(step.Targets, _inputs);
        return hosts.IsDefaultOrEmpty || !step.Lock ? declared
            : [.. declared.Concat(hosts.Select(h => "host:" + h.Name)).Distinct(StringComparer.Ordinal)];
    }

    private PolicyDecision Undecided => new() { Verdict = Verdict.Deny, Reason = "", Revision = request.PolicyRevision };

    /// <summary>Adds the blast radius and the policy decision to a step. Call this after all steps are planned.</summary>
    public PlannedStep Decide(PlannedStep planned, RunbookStep step)
    {
        planned = planned with { BlastRadius = CountedRadius(planned, step) };
        var own = PolicyEvaluator.Evaluate(PolicyQuestion.Of(planned, request.Profile), request.Policy);
        var decision = own;
        var rollback = PolicyQuestion.OfRollback(planned, request.Profile);
        var back = rollback is null ? null : PolicyEvaluator.Evaluate(rollback, request.Policy);
        if (request.Opinions is { } second)
        {
            decision = second.With(decision, planned.Number, isRollback: false);
            back = back is null ? null : second.With(back, planned.Number, isRollback: true);
        }

        decision = request.Requirements?.With(decision, planned.Number) ?? decision;
        decision = ReviewedPreview.With(request, planned, step, own, decision);
        var isAsked = back is { TwoKey: true }
            || (back is { Verdict: Verdict.RequireApproval } && decision.Verdict == Verdict.Allow && rollback!.IsAsAnother);
        if (back is not null && isAsked && decision.Verdict != Verdict.Deny)
            decision = WithRollback(decision, back);
        var destructive = planned.Destructive || Destroys(decision);
        var quorum = Quorum(planned.Number, step);
        return planned with
        {
            Destructive = destructive,
            EnforceReadOnly = _reading.Contains(planned.Number) && ReadOnlyEnforcement.HasEffect(planned),
            Decision = decision,
            RollbackDecision = back,
            MaxRetries = FailureRules.Retries(step, planned.Phase, destructive),
            Quorum = (decision.TwoKey ? quorum?.WithTwoKeys() ?? QuorumExpression.TwoKeys : quorum ?? QuorumExpression.OneApprover).Text,
        };
    }

    /// <summary>Combines the step's own quorum with the quorums that requirements demand.</summary>
    private QuorumExpression? Quorum(int number, RunbookStep step)
    {
        var demanded = request.Requirements?.Quorums(number) ?? [];
        var own = step.Quorum is { } text ? QuorumExpression.Parse(text) : null;
        var together = QuorumExpression.Together([.. demanded.Prepend(own).OfType<QuorumExpression>()], out var isTooLarge);
        HasTooManyQuorums |= isTooLarge;
        return together;
    }

    /// <summary>
    /// A rollback that needs two approvals or runs as another user is approved together with its step, because no approver may be available
    /// when the step fails.
    /// </summary>
    private static PolicyDecision WithRollback(PolicyDecision decision, PolicyDecision back)
    {
        var rules = back.Rules.Select(r => r with { Reason = "Its rollback: " + r.Reason });
        return decision with
        {
            Verdict = Verdict.RequireApproval,
            TwoKey = decision.TwoKey || back.TwoKey,
            Rules = decision.Verdict == Verdict.Allow ? [.. rules] : [.. decision.Rules, .. rules],
            Reason = decision.Verdict == Verdict.Allow ? "Its rollback: " + back.Reason : decision.Reason,
        };
    }

    private bool Destroys(PolicyDecision decision) =>
        decision.Rules.Any(hit => !hit.Reason.StartsWith("Its rollback: ", StringComparison.Ordinal)
            && request.Policy.Rules.Any(r => r.Id == hit.Id && r.Effect == RuleEffect.TwoKeys));

    private static int Seconds(TimeSpan duration) => (int)Math.Ceiling(duration.TotalSeconds);
}
