using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Binding;

/// <summary>Binds a step to its inputs, target, credentials and shell state, and collects what cannot be resolved.</summary>
internal sealed class StepBinder(CompileRequest request, InputValidationResult checkedInputs)
{
    private readonly IReadOnlyDictionary<string, string> _inputs = checkedInputs.Values;
    private readonly ProfileRules _profile = EnvironmentProfileCatalog.GetRules(request.Profile);
    private readonly StepDataPlanner _dataPlanner = new(request.Runbook, checkedInputs.Values);
    private readonly TerminalPlanner _terminalPlanner = CreateTerminalPlanner(request, checkedInputs);
    private readonly SecretInputBinder _secretBinder = new(request, checkedInputs.Secrets);

    /// <summary>Errors from evaluating step conditions.</summary>
    public IEnumerable<Refusal> ConditionProblems => _dataPlanner.Problems.Select(problem => Refusal.Create(
        _dataPlanner.TooCostlySteps.Contains(problem.Key) ? ApiError.ConditionTooCostly : ApiError.ConditionInvalid,
        $"The condition of step {problem.Key} cannot be evaluated: {problem.Value}"));

    public PlanningContext Context { get; } = new(request, checkedInputs.Values);

    /// <summary>Errors for template values that are not allowed at their position in a command, by step number.</summary>
    public Dictionary<int, string> ValueProblems { get; } = [];

    public RunbookStep AddInputTypes(RunbookStep step)
    {
        step = StepConnectorRegistry.FindByName(step.Connector)?.AddInputTypes(step, request.Runbook) ?? step;
        return TargetKinds.ListAll<IStepDefaults>().Aggregate(step, (typed, defaults) => defaults.AddInputTypes(typed, Context));
    }

    /// <summary>Binds the steps in order. Binding the latest step again replaces it.</summary>
    /// <param name="rollsBackEarlier">Whether a failure rolls back any earlier step.</param>
    public PlannedStep Bind(int number, StepPhase phase, RunbookStep step, bool rollsBackEarlier)
    {
        var (omitted, template) = _dataPlanner.PlanStepData(number, step);
        // Resolve values even for an omitted step, because its command is still displayed.
        var names = InputTemplateParser.GetReferencedNames(
            ListCommandAndRollback(step).SelectMany(command => command.Argv).Concat(step.ForEach).Append(step.Cwd));
        var values = StepOutputSubstitution.AddOutputPlaceholders(
            _inputs, names.Where(name => StepOutputSubstitution.IsStepOutputReference(name) || name == StepLoop.Item));
        var connector = StepConnectorRegistry.FindByName(step.Connector) ?? throw new NotSupportedException(
            $"this version does not support the connector {step.Connector}");
        var valueProblem = ListCommandAndRollback(step).Select(c => StepLoop.Validate(connector, c, values, step.ForEach))
            .FirstOrDefault(p => p is not null) ?? StepLoop.ValidateDirectory(step.Cwd, values, step.ForEach);
        if (valueProblem is not null)
            ValueProblems[number] = valueProblem;
        var planned = CreatePlannedStep(number, phase, step, connector, values);
        planned = planned with
        {
            Template = template is not null && StepNameFormatter.ReferencesStepOutputs(planned.Name)
                ? template with { Name = planned.Name }
                : template,
            Omitted = omitted,
            IsCleanup = step.IsCleanup,
            Loop = step.ForEach.IsEmpty ? null : _dataPlanner.PlanLoop(step),
            OnFailure = ResolveFailureAction(phase, step, rollsBackEarlier),
            IsUnattended = request.IsUnattended && step is { OnFailure: not OnFailure.Pause, Ask: null },
        };
        planned = PlannedStepFields.CopyToPlannedStep(planned, step, _inputs);
        planned = TargetKinds.Bind(planned, step, Context);
        planned = AddShellState(planned, step);
        if (_secretBinder.FindProblem(planned, step, connector, values) is { } secretProblem)
            ValueProblems.TryAdd(number, secretProblem);
        return request.IsReadOnly ? planned : DeferredReadChecker.AssumeRead(planned, request.Profile, request.Policy);
    }

    /// <summary>Adds the names that later steps need from the step's shell. Call it after all steps are bound.</summary>
    public PlannedStep AddSavedNames(PlannedStep planned) => request.SharedTerminal is null ? _terminalPlanner.AddSavedNames(planned) : planned;

    private static TerminalPlanner CreateTerminalPlanner(CompileRequest request, InputValidationResult inputs)
    {
        var finder = new OmittedInputFinder(request.Runbook, inputs);

        // A read-only run omits the steps whose state comes from a change.
        return new(request.HasDefaultProtection && !request.IsReadOnly, step => finder.HasOmittedInputs && finder.Find(step).Any());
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
        int number, StepPhase phase, RunbookStep step, StepConnector connector, IReadOnlyDictionary<string, string> values) =>
        new()
        {
            Number = number,
            Name = StepNameFormatter.SubstituteInputs(step.Name, checkedInputs),
            Phase = phase,
            Command = step.RollbackOf is null ? StepLoop.Substitute(connector, step.Command, values, step.ForEach) : step.Command,
            TimeoutSeconds = ToWholeSeconds(step.Timeout),
            WorkingDirectory = StepDirectory.Fill(step.Cwd, values, connector.RequiresHosts),
            BlastRadius = step.BlastRadius,
            Critical = step.Critical,
            Destructive = step.Destructive,
            Idempotent = step.Idempotent,
            Irreversible = step.Irreversible,
            Rollback = step.Rollback is { } rollback
                ? PlanRollback(rollback, StepLoop.Substitute(connector, rollback.Command, values, step.ForEach))
                : null,
            RetryBackoffSeconds = ToWholeSeconds(step.RetryBackoff),
            Credentials = [.. step.Credentials.Select(PlanCredential), .. _secretBinder.ListCredentials(step, connector, values)],
            Expect = step.Expect,
            Writable = InputSubstitution.SubstituteInputs(step.Writable, _inputs),
            Network = CollectNetworkDestinations(step, connector, values),
            Targets = InputSubstitution.SubstituteInputs(step.Targets, _inputs),
            Connector = step.Connector == StepConnectorRegistry.Default ? null : step.Connector,
            Become = step.Become,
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
            Login = step.Login,
            TypedFolder = step.TypedFolder,
            GraceSeconds = ToWholeSeconds(step.Grace),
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

    private static CredentialUse PlanCredential(StepCredential credential) =>
        new(credential.Id, credential.Env, ToWholeSeconds(credential.Ttl)) { PathEnv = credential.PathEnv, SealedValue = credential.SealedValue };

    private RollbackAction PlanRollback(RollbackCommand rollback, StepCommand command) =>
        new(command, ToWholeSeconds(rollback.Timeout), rollback.Conditions)
        {
            Become = rollback.Become,
            Ask = rollback.Ask,
            Automatic = rollback.IsAutomatic,
            LifetimeSeconds = rollback.IsAutomatic ? ToWholeSeconds(request.SavedCopyLifetime) : 0,
        };

    private OnFailure ResolveFailureAction(StepPhase phase, RunbookStep step, bool rollsBackEarlier)
    {
        if (request.FollowsAuthor && step is { OnFailure: OnFailure.Fail or OnFailure.Continue, RequiresRollback: false })
            return step.OnFailure.Value;
        var resolved = StepFailureRules.ResolveFailureAction(step, phase, rollsBackEarlier, _profile);
        return resolved == OnFailure.Pause && request.Intent.EndsOnFailure ? OnFailure.Fail : resolved;
    }

    /// <summary>Returns the input files that the step's command or rollback refers to, plus the step's folder and standard input.</summary>
    private ImmutableArray<InputFile> CollectInputFiles(RunbookStep step)
    {
        if (checkedInputs.Files.IsEmpty && step is { Folder: null, Input: null })
            return default;
        var referencedNames = InputTemplateParser.GetReferencedNames(step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []))
            .ToHashSet(StringComparer.Ordinal);
        ImmutableArray<InputFile> files = [.. checkedInputs.Files.Where(f => referencedNames.Contains(f.Input))];
        if (step.Folder is { Sha256: not null } folder)
            files = files.Add(folder.ToInputFile() with { UploadId = step.TypedFolder?.UploadId });
        if (step.Input is { } input)
            files = files.Add(input.ToFile());
        return files.IsEmpty ? default : files;
    }

    /// <summary>Returns the step's declared network destinations plus those that its connector connects to.</summary>
    private ImmutableArray<string> CollectNetworkDestinations(RunbookStep step, StepConnector connector, IReadOnlyDictionary<string, string> values)
    {
        var implied = ListCommandAndRollback(step).SelectMany(c => connector.GetNetworkDestinations(connector.SubstituteInputs(c, values)));
        return [.. InputSubstitution.SubstituteInputs(step.Network, _inputs).Concat(implied).Distinct(StringComparer.Ordinal)];
    }

    private static IEnumerable<StepCommand> ListCommandAndRollback(RunbookStep step) =>
        new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>();

    private PolicyDecision PlaceholderDecision => new() { Verdict = Verdict.Deny, Reason = "", Revision = request.PolicyRevision };

    private static int ToWholeSeconds(TimeSpan duration) => (int)Math.Ceiling(duration.TotalSeconds);
}
