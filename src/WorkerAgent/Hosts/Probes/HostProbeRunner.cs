using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Compose;
using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>Lists what a step matches on one host. When the preview is repeated before the step, it returns the approved lists.</summary>
internal sealed class HostProbeRunner(StepCommandRunner commands, CommandInvocation invocation)
{
    private const int MaxOutputBytes = 32 * 1024 * 1024;
    private const string PrivateText = "Not everyone can read these paths, so only approvers see the list (cavra run matches).\n";
    private static readonly TimeSpan ListTimeout = TimeSpan.FromMinutes(2);
    private static readonly HostMatches Unstored = new([], ["no list is available, because the server could not store it"]);
    private static readonly StepExecutionResult Success = new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 };
    private readonly StepExecution _step = invocation.Step;
    private readonly PlannedProbe _probe = invocation.Step.Planned!.HostChange!.Probe!;
    private readonly ProbedCommand _command = HostCommandAnalyzer.ReadMatches(invocation.Step.Planned!.HostChange!.Probe!);
    private readonly MatchListClient _store = new(invocation.Step, invocation.Host!.Name);
    private bool _hasPrivateGap;

    /// <summary>How the inspection failed to get an answer. The list would take as long to fail.</summary>
    internal StepExecutionResult? Failure { get; init; }

    /// <summary>Whether the inspection found that the step cannot be undone.</summary>
    internal bool IsUnsaved { get; init; }

    /// <inheritdoc cref="MatchPage.Diff"/>
    internal string Diff { get; init; } = "";

    internal QueuedEdits? Edits { get; init; }

    internal async Task<StepExecutionResult> PreviewAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await (_step.IsPreview ? RepeatAsync(cancellationToken) : ListAndStoreAsync(cancellationToken));
        }
        catch (OrchestratorClientException error)
        {
            return StepExecutionResult.CreateNotRun(StepReason.ExpectationFailed, $"cannot access the list on the server: {error.Message}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return StepExecutionResult.CreateNotRun(StepReason.Cancelled, "the step was stopped");
        }
    }

    private async Task<StepExecutionResult> ListAndStoreAsync(CancellationToken cancellationToken)
    {
        var result = Failure ?? await ListAsync(cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        var matches = result.Preview as HostMatches ?? new([], [$"no list is available: {result.Detail}".ReplaceLineEndings(" ")]);
        if (await UndoChecker.FindRefusalAsync(new(commands, invocation), cancellationToken) is { } refusal)
        {
            matches = matches with { Warnings = [refusal, .. matches.Warnings] };
            result = result with { IsUndoRefused = true };
            if (_probe.IsPrivileged)
                await invocation.WriteOutputAsync(refusal + "\n");
        }
        else if (!IsUnsaved && SavedSpaceNote.AppliesToList(_step.Planned!))
        {
            await invocation.WriteOutputAsync(SavedSpaceNote.Format(_step.Planned!));
        }

        if (_probe.IsPrivileged)
            matches = matches with { Salt = await _store.GetSaltAsync(cancellationToken) };
        try
        {
            await _store.SaveAsync(matches, Diff, cancellationToken);
        }
        // In a later attempt, approvers would see the list of an earlier one.
        catch (OrchestratorClientException error) when (_step.CopyChunks!.IsFirstAttempt
            && ApiError.IsAnyOf(error.Code, ApiError.FilesFull, ApiError.FileTooLarge, ApiError.CredentialError))
        {
            matches = Unstored;
        }

        return await CompleteAsync(result with { Outcome = StepOutcome.Succeeded, Reason = null, Detail = null, ExitCode = 0 }, matches);
    }

    /// <summary>The caller compares the result's digest with the approved one, which also verifies the stored lists.</summary>
    private async Task<StepExecutionResult> RepeatAsync(CancellationToken cancellationToken)
    {
        HostMatches approved;
        try
        {
            approved = await _store.LoadAsync(cancellationToken);
        }
        catch (OrchestratorClientException error) when (error.Code == ApiError.NoResult)
        {
            approved = Unstored;
        }

        var checker = new MatchChecker(_probe, _command, approved);
        if (checker is { HasCheckedLists: false, HasLateLists: false })
            return await CompleteAsync(Success, approved);
        var result = await ListAsync(cancellationToken);
        if (result.Preview is not HostMatches current)
            return checker.HasCheckedLists || result.Reason != StepReason.Timeout ? result : await CompleteAsync(Success, approved);
        if (!checker.Covers(current))
            return await CompleteAsync(result, current with { Salt = ConnectorCallFactory.CreateNonce() });
        var enforced = AddLateLists(approved, checker.SelectLateLists(current)) with { CheckedSignals = checker.ListCheckedSignals() };
        return await CompleteAsync(result, approved) with { Preview = enforced };
    }

    private HostMatches AddLateLists(HostMatches approved, ImmutableArray<MatchList> late)
    {
        if (late.IsEmpty)
            return approved;

        // The server has only the approved lists, so the run's output is the record of these.
        var lines = late.SelectMany(list => list.Entries.Select(entry => $"  {entry.Detail}  {entry.Name}").Prepend(list.Summary));
        return approved with
        {
            Lists = [.. late.UnionBy(approved.Lists, list => list.Call)],
            LateText = _probe.IsPrivileged ? null : $"now known on {invocation.Host!.Name}:\n{string.Join('\n', lines)}\n",
        };
    }

    /// <summary>Returns a result whose preview is set if the probe ran.</summary>
    /// <exception cref="StepStartException">The probe found that the command must not run.</exception>
    private async Task<StepExecutionResult> ListAsync(CancellationToken cancellationToken)
    {
        var pending = new PendingChanges(_step, invocation.Host!.Name);
        var projects = _probe.ListsContainers ? ComposePreviewer.Create(_command, new(pending, Edits), _step.IsPreview) : [];
        var (result, outputs) = await AskHostAsync(ListChecks().Concat(projects.SelectMany(each => each.ListFirstRequests())), cancellationToken);
        projects.ForEach(project => project.AddAnswer(outputs));
        await AskAgainAsync([.. projects.SelectMany(project => project.ListDigestRequests())]);
        await AskAgainAsync([.. projects.SelectMany(project => project.ListDiffRequests())]);
        if (result.Outcome != StepOutcome.Succeeded)
            return result;
        projects.ForEach(project => project.Complete(outputs));
        if (!_step.Files.IsDefaultOrEmpty)
            outputs.ForEach(SentFileNormalizer.Normalize);
        _hasPrivateGap = projects.Exists(project => project.HasPrivateGap);
        if (outputs.SelectMany(found => found.GetMessages("refuse")).FirstOrDefault() is { } refusal)
            throw new StepStartException(StepReason.ExpectationFailed, refusal);
        var builder = new MatchListBuilder(_probe, _command, _step.Redactor)
        {
            HasDependents = call => !_step.IsPreview && call.HasDependents(pending.Change, ListStepsAfterCommand(), invocation.Host!.Name),
            ExplainEstimate = call => EstimateCause.ForList(call, pending),
            IsEstimate = _step.Planned!.Inspection is { IsEstimate: true },
            EarlierLines = pending is { AreApprovedTogether: true, Change.Inspection: not null } ? pending.Earlier : [],
        };
        return result with { Preview = builder.Build(outputs) };

        async Task AskAgainAsync(List<string> requests)
        {
            if (requests.Count == 0 || result.Outcome != StepOutcome.Succeeded)
                return;
            (result, var answers) = await AskHostAsync(requests, cancellationToken);
            projects.ForEach(project => project.AddAnswer(answers));
        }
    }

    /// <param name="requests">The lines for <c>$approved</c>, each after the position of its call.</param>
    private async Task<(StepExecutionResult, List<ProbeOutput>)> AskHostAsync(IEnumerable<string> requests, CancellationToken cancellationToken)
    {
        using var output = new MemoryStream();
        var call = invocation with
        {
            Step = HostScriptClient.ReplaceStep(_step, ProbeScript.CreateListStep(_step.Planned!)) with
            {
                Files = _step.Files,
                SecretEnvironment = [new(ProbeScript.ApprovedVariable, Encoding.UTF8.GetBytes(string.Join('\n', requests.Prepend("-"))))],
                Timeout = _step.Timeout < ListTimeout ? _step.Timeout : ListTimeout,
            },
            CaptureOutput = source => source.CopyWithLimitAsync(output, MaxOutputBytes),
            KeepsConnection = true,
        };
        var result = await commands.RunAsync(call, cancellationToken);
        return (result, ProbeOutputReader.Read(output.GetBuffer().AsSpan(0, (int)output.Length), _command.Calls.Length));
    }

    /// <summary>The check before the step does not search the directories that are changed whole.</summary>
    private IEnumerable<string> ListChecks() =>
        Enumerable.Range(0, _step.IsPreview ? _command.Calls.Length : 0).Select(call => FormattableString.Invariant($"{call} check"));

    /// <summary>A rolling update has the command once for each wave.</summary>
    private IEnumerable<PlannedStep> ListStepsAfterCommand()
    {
        return _step.LaterSteps.SkipWhile(IsOtherStep).Where(IsOtherStep);

        bool IsOtherStep(PlannedStep step) => step.HostChange?.Probe?.PreviewStep != _probe.PreviewStep;
    }

    /// <summary>The digest omits the sample, which the step may mask differently than its preview, because it has more credentials.</summary>
    private async Task<StepExecutionResult> CompleteAsync(StepExecutionResult result, HostMatches matches)
    {
        var shown = await invocation.WriteOutputAsync(_probe.IsPrivileged && matches != Unstored ? PrivateText : matches.FormatSample());
        return result with
        {
            Preview = matches,
            HasPreviewGap = _hasPrivateGap ? !matches.Warnings.IsEmpty : matches.HasGap,
            Outputs = StepOutputExtractor.ExtractOutputs(_step, matches.ComputeDigest, out _),
            StdoutTail = shown[^Math.Min(shown.Length, SandboxStepExecutor.ResultTailCharacters)..],
        };
    }
}
