using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Plans individual steps: substitutes inputs, evaluates policy and resolves failure behavior. Gates and digests are computed afterward
/// because they depend on all steps.
/// </summary>
internal sealed class StepPlanner(CompileRequest request, InputValidationResult checkedInputs)
{
    private readonly IReadOnlyDictionary<string, string> _inputs = checkedInputs.Values;
    private readonly ProfileRules _profile = EnvironmentProfileCatalog.GetRules(request.Profile);
    private readonly StepHostResolver _hostPlanner =
        new(request.Hosts, EnvironmentProfileCatalog.GetRules(request.Profile).Environment) { SkippedHosts = request.SkippedHosts };

    private readonly StepDataPlanner _dataPlanner = new(request.Runbook, checkedInputs.Values);
    private readonly KubeStepPlanner _kubePlanner = new(request, checkedInputs.Values);
    private readonly DatabaseStepPlanner _databasePlanner = new(request, checkedInputs.Values);
    private readonly SqlInputTypePlanner _sqlTypePlanner = new(request, checkedInputs.Values);
    private readonly HostChangePlanner _changePlanner = new(request, checkedInputs.Values);
    private readonly TerminalPlanner _terminalPlanner = new();
    private readonly HashSet<int> _readOnlySteps = [];
    private readonly HashSet<string> _changedHosts = new(StringComparer.Ordinal);
    private bool _rollsBackEarlier;

    /// <summary>Errors from evaluating step conditions.</summary>
    public IEnumerable<Refusal> ConditionProblems => _dataPlanner.Problems.Select(problem => Refusal.Create(
        _dataPlanner.TooCostlySteps.Contains(problem.Key) ? ApiError.ConditionTooCostly : ApiError.ConditionInvalid,
        $"The condition of step {problem.Key} cannot be evaluated: {problem.Value}"));

    /// <summary>Errors from resolving step hosts, by step number.</summary>
    public TargetProblems HostProblems => _hostPlanner.Problems;

    /// <summary>The reason why steps cannot use their Kubernetes clusters or databases, or null.</summary>
    public Refusal? TargetRefusal => _kubePlanner.Refusal ?? _databasePlanner.Refusal;

    /// <summary>Errors for template values that are not allowed at their position in a command, by step number.</summary>
    public Dictionary<int, string> ValueProblems { get; } = [];

    /// <summary>Whether the approvers required for any step are too many to combine into one quorum.</summary>
    public bool HasTooManyQuorums { get; private set; }

    /// <summary>
    /// Plans a step without its policy decision. The decision depends on all other steps and is added by <see cref="ApplyPolicyDecision"/>.
    /// </summary>
    public PlannedStep PlanStep(int number, StepPhase phase, RunbookStep step)
    {
        step = StepConnectorRegistry.FindByName(step.Connector)?.AddInputTypes(step, request.Runbook) ?? step;
        step = _sqlTypePlanner.AddInputTypes(step);
        var (omitted, template) = _dataPlanner.PlanStepData(number, step);
        var hosts = omitted is null ? _hostPlanner.ResolveHosts(number, step, _inputs) : default;
        // Resolve values even for an omitted step, because its command is still displayed.
        var values = StepOutputSubstitution.AddOutputPlaceholders(
            _inputs,
            StepOutputSubstitution.GetReferencedOutputs(step.Command).Union(step.Rollback is { } stepRollback
                ? StepOutputSubstitution.GetReferencedOutputs(stepRollback.Command)
                : [], StringComparer.Ordinal)
        );
        var connector = StepConnectorRegistry.FindByName(step.Connector) ?? throw new NotSupportedException(
            $"this version does not support the connector {step.Connector}");
        var valueProblem = ListCommandAndRollback(step).Select(c => connector.ValidateInputValues(c, values)).FirstOrDefault(p => p is not null);
        if (valueProblem is not null)
            ValueProblems[number] = valueProblem;
        var planned = CreatePlannedStep(number, phase, step, connector, values, hosts);
        planned = planned with
        {
            Template = template is not null && StepNameFormatter.ReferencesStepOutputs(planned.Name)
                ? template with { Name = planned.Name }
                : template,
            Omitted = omitted,
            IsUnattended = request.IsUnattended && step is { OnFailure: not OnFailure.Pause, Ask: null },
        };
        planned = _databasePlanner.AddDatabase(planned, step);
        planned = AddShellState(_kubePlanner.AddCluster(PlannedStepFields.CopyToPlannedStep(planned, step, _inputs), step), step);
        if (request is { CanDeferReadChecks: true, IsReadOnly: false })
            planned = DeferredReadChecker.AssumeRead(planned, request.Profile, request.Policy);
        _rollsBackEarlier |= step is { RequiresRollback: true, Rollback: not null };
        // A read-only run omits the other steps, so it must also omit the steps that need their shell state.
        if (ReadOnlyStepAnalyzer.IsProvenReadOnly(planned, request.Profile, request.Policy)
            && (!request.IsReadOnly || (planned.Terminal?.Sources ?? []).All(_readOnlySteps.Contains)))
            _readOnlySteps.Add(number);
        else if (request.IsReadOnly)
            // A step that depends on another step's answer or output is not proven read-only either, so no remaining step waits for an
            // omitted one.
            planned = planned with { Omitted = planned.Omitted ?? "this run is read-only", Template = null };
        else if (omitted is null && step.Ask is null)
            _changedHosts.UnionWith((hosts.IsDefault ? [] : hosts.Select(h => h.Name)).Concat(step.Wave?.TargetHosts ?? []));
        planned = ReadOnEveryHost(ConfineAndLock(planned, step));
        planned = _changePlanner.AddHostChange(planned, step);
        return planned with { RequiresRollback = planned is { OnFailure: OnFailure.Rollback, Rollback: not null } };
    }

    private PlannedStep AddShellState(PlannedStep planned, RunbookStep step)
    {
        if (step.Prompt is { } prompt)
            return planned with { Terminal = prompt };
        planned = SharedTerminalBinder.AttachState(_terminalPlanner.AddExpectedState(planned, step, out var problem), request.SharedTerminal);
        problem ??= SharedTerminalBinder.ValidateState(planned) ?? FindHostStateConflict(planned);
        if (problem is not null)
            ValueProblems.TryAdd(planned.Number, problem);
        return planned;
    }

    /// <summary>A block is planned with the shell state of its first host, so the other hosts' state must not make it riskier.</summary>
    private string? FindHostStateConflict(PlannedStep planned)
    {
        if (planned.Terminal is not { Scope: not null, State.Length: > 1 })
            return null;
        int GetStrictness(PolicyQuestion? question) =>
            question is null ? 0 : DecisionStrictnessComparer.GetStrictnessLevel(PolicyEvaluator.Evaluate(question, request.Policy));
        var levels = StepShellState.SplitByState(planned)
            .Select(s => (GetStrictness(PolicyQuestion.ForStep(s, request.Profile)), GetStrictness(PolicyQuestion.ForRollback(s, request.Profile))));
        return levels.Distinct().Count() > 1 || ShellStateVerifier.FindDenial(planned, request.Profile, request.Policy) is not null
            ? "The policy decision for this block differs between hosts, because earlier blocks set different variable values on them. Run the block on each host separately."
            : null;
    }

    private PlannedStep CreatePlannedStep(
        int number,
        StepPhase phase,
        RunbookStep step,
        StepConnector connector,
        IReadOnlyDictionary<string, string> values,
        ImmutableArray<PlannedHost> hosts
    ) =>
        new()
        {
            Number = number,
            Name = StepNameFormatter.SubstituteInputs(step.Name, checkedInputs),
            Phase = phase,
            Command = step.RollbackOf is null ? connector.SubstituteInputs(step.Command, values) : step.Command,
            TimeoutSeconds = ToWholeSeconds(step.Timeout),
            WorkingDirectory = step.Cwd,
            BlastRadius = step.BlastRadius,
            Critical = step.Critical,
            Destructive = step.Destructive,
            Idempotent = step.Idempotent,
            Irreversible = step.Irreversible,
            OnFailure = ResolveFailureAction(phase, step),
            Rollback = step.Rollback is { } rollback ? PlanRollback(rollback, connector.SubstituteInputs(rollback.Command, values)) : null,
            RetryBackoffSeconds = ToWholeSeconds(step.RetryBackoff),
            Credentials = CollectCredentials(step, hosts),
            Expect = step.Expect,
            Writable = InputSubstitution.SubstituteInputs(step.Writable, _inputs),
            Network = CollectNetworkDestinations(step, connector, values),
            Targets = InputSubstitution.SubstituteInputs(step.Targets, _inputs),
            Connector = step.Connector == StepConnectorRegistry.Default ? null : step.Connector,
            Hosts = hosts,
            Inventory = _hostPlanner.ResolveKnownHosts(number, step, _inputs, hosts),
            Become = step.Become,
            Rollout = StepHostResolver.ResolveRollout(step.Rollout, hosts),
            Wave = step.Wave is { StopAfter: > 1 } wave ? new PlannedWave(wave.Key, wave.TargetHosts, wave.StopAfter) : null,
            Services = step.Services.IsEmpty ? default : step.Services,
            StepId = step.StepId,
            Outputs = step.Outputs.IsEmpty ? default : step.Outputs,
            Files = CollectInputFiles(step),
            Preview = step.Preview is { EffectReference: { } found } preview
                ? new PlannedPreview(connector.SubstituteInputs(preview.Command, values), preview.Ignore, found) { IsAuto = preview.IsAuto }
                : null,
            IsDryRun = step.IsDryRun,
            TestsHost = step.TestsHost,
            Undo = step.Undo,
            RollbackOf = step.RollbackOf,
            SourceRunbooks = step.SourceRunbooks.IsEmpty ? default : step.SourceRunbooks,
            Copy = step.Copy,
            Guard = step.Guard,
            ActionBudget = step.ActionBudget,
            Ask = step.Ask,
            SandboxProfile = _profile.Name,
            Decision = PlaceholderDecision,
            Digest = "",
        };

    private RollbackAction PlanRollback(RollbackCommand rollback, StepCommand command) =>
        new(command, ToWholeSeconds(rollback.Timeout), rollback.Conditions)
        {
            Become = rollback.Become,
            Ask = rollback.Ask,
            Automatic = rollback.IsAutomatic,
            LifetimeSeconds = rollback.IsAutomatic ? ToWholeSeconds(request.SavedCopyLifetime) : 0,
        };

    private OnFailure ResolveFailureAction(StepPhase phase, RunbookStep step)
    {
        var resolved = StepFailureRules.ResolveFailureAction(step, phase, _rollsBackEarlier, _profile);
        // A failed ad hoc command ends instead of pausing, because the user sees the result and issues the next command.
        return resolved == OnFailure.Pause && request.Runbook.RunbookId == AdHocCommand.RunbookId ? OnFailure.Fail : resolved;
    }

    /// <summary>
    /// Returns the higher of the declared blast radius and the one that policy computes. Policy considers all hosts that the run changes
    /// across its steps, and commands that affect more than their own hosts. Read-only steps keep the declared value.
    /// </summary>
    private BlastRadius ComputeBlastRadius(PlannedStep planned, RunbookStep step)
    {
        if (request.Policy.BlastThresholds is not { } bounds || _readOnlySteps.Contains(planned.Number))
            return planned.BlastRadius;
        var isOnHosts = !planned.Hosts.IsDefaultOrEmpty || step.Wave is not null;
        var commandRadius = bounds.ComputeBlastRadius(isOnHosts ? _changedHosts.Count : 0, PolicyQuestion.ForStep(planned, request.Profile));
        var rollbackRadius = PolicyQuestion.ForRollback(planned, request.Profile) is { } rollback
            && !ReadOnlyStepAnalyzer.IsReadOnly(rollback, request.Policy)
            ? bounds.ComputeBlastRadius(0, rollback)
            : BlastRadius.Low;
        return new[] { planned.BlastRadius, commandRadius, rollbackRadius }.Max();
    }

    /// <summary>Returns the input files that the step's command or rollback refers to, plus the step's folder.</summary>
    private ImmutableArray<InputFile> CollectInputFiles(RunbookStep step)
    {
        if (checkedInputs.Files.IsEmpty && step.Folder is null)
            return default;
        var referencedNames = InputTemplateParser.GetReferencedNames(step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []))
            .ToHashSet(StringComparer.Ordinal);
        ImmutableArray<InputFile> files = [.. checkedInputs.Files.Where(f => referencedNames.Contains(f.Input))];
        if (step.Folder is { Sha256: not null } folder)
            files = files.Add(folder.ToInputFile());
        return files.IsEmpty ? default : files;
    }

    /// <summary>
    /// Returns the step's declared credentials plus the keys and passwords of its hosts, which are leased like any other credential.
    /// </summary>
    private static ImmutableArray<CredentialUse> CollectCredentials(RunbookStep step, ImmutableArray<PlannedHost> hosts)
    {
        var declared = step.Credentials.Select(c => new CredentialUse(c.Id, c.Env, ToWholeSeconds(c.Ttl)) { PathEnv = c.PathEnv })
            .ToImmutableArray();
        if (hosts.IsDefaultOrEmpty)
            return declared;
        var needed = hosts.SelectMany(h => h.ConnectionChain).SelectMany(h => new[] { h.KeyCredential, h.BecomeCredential })
            .Where(id => id is { Length: > 0 });
        var keys = needed.OfType<string>().Distinct(StringComparer.Ordinal).Where(id => declared.All(o => o.Id != id));
        return [.. declared, .. keys.Select(id => new CredentialUse(id, null, ToWholeSeconds(StepCredential.MaxTtl)))];
    }

    /// <summary>Returns the step's declared network destinations plus those that its connector connects to.</summary>
    private ImmutableArray<string> CollectNetworkDestinations(RunbookStep step, StepConnector connector, IReadOnlyDictionary<string, string> values)
    {
        var implied = ListCommandAndRollback(step).SelectMany(c => connector.GetNetworkDestinations(connector.SubstituteInputs(c, values)));
        return [.. InputSubstitution.SubstituteInputs(step.Network, _inputs).Concat(implied).Distinct(StringComparer.Ordinal)];
    }

    private static IEnumerable<StepCommand> ListCommandAndRollback(RunbookStep step) =>
        new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>();

    /// <summary>
    /// Locks the step's target like a declared one, so that two runs cannot restart the same service concurrently. Reads lock only what they
    /// declare, so they neither block other runs nor wait for them.
    /// </summary>
    private PlannedStep ConfineAndLock(PlannedStep planned, RunbookStep step)
    {
        if (_readOnlySteps.Contains(planned.Number))
            return _kubePlanner.Confine(planned with { IsProvenReadOnly = true }, isReadOnly: true);
        var isPrivilegedRead = IsPrivilegedRead(planned);
        planned = _kubePlanner.Confine(planned with { IsProvenReadOnly = isPrivilegedRead }, isReadOnly: false);
        var locks = StepTarget.ForStep(planned).LockNames.ToList();
        if (!step.Lock || locks.Count == 0)
            return planned with { SkipsLocks = request.HasTenthFormat && locks.Count > 0 && !isPrivilegedRead && !step.IsPreview };
        return planned with
        {
            Targets = [.. planned.Targets.Union(locks, StringComparer.Ordinal)],
            // An action budget is counted under the locks.
            LockedTargets = isPrivilegedRead && planned.ActionBudget is null ? planned.Targets : default,
        };
    }

    /// <summary>An ad hoc read that fails on one host, as when <c>grep</c> finds nothing, still runs on the others.</summary>
    private PlannedStep ReadOnEveryHost(PlannedStep planned) =>
        request.Runbook.RunbookId == AdHocCommand.RunbookId && planned is { IsProvenReadOnly: true, IsDryRun: false, Rollout: { } rollout }
            ? planned with { Rollout = rollout with { StopAfter = planned.Hosts.Length } }
            : planned;

    private bool IsPrivilegedRead(PlannedStep planned)
    {
        // Restricting a database client changes its arguments, which a host's sudo rules for a runbook can name exactly.
        planned = planned with { EnforceReadOnly = request.Runbook.RunbookId == AdHocCommand.RunbookId };
        var hostVariants = planned.Terminal is { State.IsDefaultOrEmpty: false } ? StepShellState.SplitByState(planned) : [];
        return hostVariants.Prepend(planned).All(variant => ReadOnlyStepAnalyzer.IsPrivilegedRead(variant, request.Profile, request.Policy));
    }

    private PolicyDecision PlaceholderDecision => new() { Verdict = Verdict.Deny, Reason = "", Revision = request.PolicyRevision };

    /// <summary>Adds the blast radius and the policy decision to a step. Call this after all steps are planned.</summary>
    public PlannedStep ApplyPolicyDecision(PlannedStep planned, RunbookStep step)
    {
        planned = request.SharedTerminal is null ? _terminalPlanner.AddSavedNames(planned) : planned;
        planned = planned with { BlastRadius = ComputeBlastRadius(planned, step) };
        var builtInDecision = PolicyEvaluator.Evaluate(PolicyQuestion.ForStep(planned, request.Profile), request.Policy);
        var decision = builtInDecision;
        var rollbackQuestion = PolicyQuestion.ForRollback(planned, request.Profile);
        var rollbackDecision = rollbackQuestion is null ? null : PolicyEvaluator.Evaluate(rollbackQuestion, request.Policy);
        if (request.ExternalDecisions is { } externalDecisions)
        {
            decision = externalDecisions.ApplyToDecision(decision, planned.Number, isRollback: false);
            rollbackDecision = rollbackDecision is null
                ? null
                : externalDecisions.ApplyToDecision(rollbackDecision, planned.Number, isRollback: true);
        }

        decision = request.Requirements?.ApplyToDecision(decision, planned.Number) ?? decision;
        decision = ReviewedPreviewRule.ApplyToDecision(request, planned, step, builtInDecision, decision);
        decision = PrivilegedPreviewRule.ApplyToDecision(decision, planned, request);
        var destructive = planned.Destructive || MatchesDestructiveRule(decision);
        var approveRollback = rollbackDecision is { TwoKey: true }
            || (rollbackDecision is { Verdict: Verdict.RequireApproval } && DecisionStrictnessComparer.IsUnknownOrSensitive(rollbackDecision))
            || (rollbackDecision is { Verdict: Verdict.RequireApproval } && decision.Verdict == Verdict.Allow && rollbackQuestion!.RunsAsAnotherUser);
        if (rollbackDecision is not null && approveRollback && decision.Verdict != Verdict.Deny)
            decision = MergeRollbackDecision(decision, rollbackDecision);
        decision = LockoutGuardPlanner.ApplyToDecision(decision, planned, request);
        decision = UnsafeRollbackRule.ApplyToDecision(decision, planned.Number, request);
        var quorum = CombineQuorums(planned.Number, step);
        return planned with
        {
            IsIncludedCheck = request.HasTenthFormat && step is { IsCheck: true, IsPreview: false } && !planned.IsProvenReadOnly,
            Destructive = destructive,
            IsProvenReadOnly = planned.IsProvenReadOnly || (planned is { Rollback: null, Ask: null }
                && ReadOnlyStepAnalyzer.HasNoSideEffects(planned with { Become = null }, request.Profile, request.Policy)),
            EnforceReadOnly = planned.EnforceReadOnly
                || (planned.IsProvenReadOnly && ReadOnlyStepEnforcer.HasAnythingToRestrict(planned)),
            Decision = HideShellValues(planned, _changePlanner.ApplyToDecision(decision, planned.Number)),
            RollbackDecision = planned.Rollback is { Automatic: true }
                ? AutomaticRollbackRule.Evaluate(planned, ChangeKindRegistry.GetForStep(step), request)
                : rollbackDecision is null ? null
                : HideShellValues(planned, rollbackDecision),
            MaxRetries = StepFailureRules.GetMaxRetries(step, planned.Phase, destructive),
            Quorum = (decision.TwoKey ? quorum?.WithTwoKeys() ?? QuorumExpression.TwoKeys : quorum ?? QuorumExpression.OneApprover).Text,
        };
    }

    /// <summary>Policy rules can quote a value from a notebook's earlier blocks, but their reasons are stored unencrypted.</summary>
    private static PolicyDecision HideShellValues(PlannedStep planned, PolicyDecision decision) =>
        planned.Terminal is not { Scope: not null } terminal ? decision : decision with
        {
            Reason = ShellStateFormatter.HideValues(terminal, decision.Reason),
            Rules = [.. decision.Rules.Select(rule => rule with { Reason = ShellStateFormatter.HideValues(terminal, rule.Reason) })],
        };

    /// <summary>Combines the step's own quorum with the quorums that requirements demand.</summary>
    private QuorumExpression? CombineQuorums(int number, RunbookStep step)
    {
        var requiredQuorums = request.Requirements?.GetRequiredQuorums(number) ?? [];
        var stepQuorum = step.Quorum is { } text ? QuorumExpression.Parse(text) : null;
        var combined = QuorumExpression.CombineQuorums([.. requiredQuorums.Prepend(stepQuorum).OfType<QuorumExpression>()], out var isTooLarge);
        HasTooManyQuorums |= isTooLarge;
        return combined;
    }

    /// <summary>
    /// A rollback that needs two approvals, runs as another user, or is unknown or sensitive is approved together with its step, because no
    /// approver may be available when the step fails.
    /// </summary>
    private static PolicyDecision MergeRollbackDecision(PolicyDecision decision, PolicyDecision rollbackDecision)
    {
        var rules = rollbackDecision.Rules.Select(r => r with { Reason = "Its rollback: " + r.Reason });
        return decision with
        {
            Verdict = Verdict.RequireApproval,
            TwoKey = decision.TwoKey || rollbackDecision.TwoKey,
            Rules = decision.Verdict == Verdict.Allow ? [.. rules] : [.. decision.Rules, .. rules],
            Reason = decision.Verdict == Verdict.Allow ? "Its rollback: " + rollbackDecision.Reason : decision.Reason,
        };
    }

    private bool MatchesDestructiveRule(PolicyDecision decision) =>
        decision.Rules.Any(hit => request.Policy.Rules.Any(r => r.Id == hit.Id && r.Effect == RuleEffect.TwoKeys));

    private static int ToWholeSeconds(TimeSpan duration) => (int)Math.Ceiling(duration.TotalSeconds);
}
