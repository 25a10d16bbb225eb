using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>Validates and executes one step command, then reports its result.</summary>
/// <param name="sendHeartbeat">
/// Sends a heartbeat if one is due, to renew the worker's lease or report waiting steps. Completes when the server responds or is
/// unreachable.
/// </param>
internal sealed partial class StepRunner(
    StepJournal journal,
    FrameOutbox outbox,
    IStepExecutor executor,
    StepCommandValidator validator,
    ICredentialSource credentials,
    StepFileTransferService files,
    RedactionRules rules,
    WorkFolderManager folders,
    StepConcurrencyLimiter limiter,
    WorkerStartLease lease,
    Func<CancellationToken, Task> sendHeartbeat,
    TimeProvider time,
    ILogger<StepRunner> logger)
{
    private static readonly TimeSpan LeaseRetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RequestRecordTimeout = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Runs the command when a concurrency slot is free, and reports the result. If the worker's lease has expired, waits for the server to
    /// renew it, and drops the command if the session was reassigned.
    /// </summary>
    internal async Task RunAndReportAsync(AssignFrame assignment, PlannedStep? step, CommandFrame command, ActiveStepExecution execution)
    {
        using var logScope = logger.BeginScope(new StepLogScope(assignment, step, command));
        execution.ReceivedTimestamp = time.GetTimestamp();
        // The limit includes the wait for a slot.
        if (command.Estimate is not null)
            execution.StopSource.CancelAfter(PreviewEstimate.Timeout);
        if (await RunWhenSlotIsFreeAsync(assignment, step, command, execution) is not { } end
            || (execution.IsAbandoned && end.Reason == StepReason.Cancelled))
            return;
        var result = StepFrameFactory.CreateResultFrame(command, execution.Key, step, end);
        // Do not wait for the journal write. The result is durable once the server has it, and a worker that dies before either happens
        // reports the step as unknown. The record matters only while the channel is down, and reporting must still work on a full disk.
        _ = AppendToJournalAsync(new EndedRecord(execution.Key, result with { ShellChanges = end.EncryptedShellChanges }));
        execution.IsReported = true;
        outbox.Enqueue(result);
        // Logged last, because the next step waits for the result.
        LogStepFinished(
            logger,
            end.Outcome == StepOutcome.Succeeded ? LogLevel.Information : LogLevel.Error,
            command.SessionId.Value,
            command.StepNumber,
            command.Attempt,
            end.Outcome,
            end.Reason,
            end.ExitCode,
            end.ExecutionMs,
            step?.SandboxProfile
        );
    }

    /// <summary>Releases the resources that the executor retained for a session's later steps.</summary>
    internal Task ReleaseSessionResourcesAsync(AssignmentId assignment) =>
        executor.ReleaseSessionResourcesAsync(folders.GetWorkFolderPath(assignment));

    /// <summary>
    /// Runs the command in a concurrency slot. The slot is released before the result is reported, so that it is free for the session's
    /// next command.
    /// </summary>
    private async Task<StepExecutionResult?> RunWhenSlotIsFreeAsync(
        AssignFrame assignment, PlannedStep? step, CommandFrame command, ActiveStepExecution execution)
    {
        var hosts = command.Hosts.IsDefaultOrEmpty ? default(ImmutableArray<string>?) : command.Hosts;
        var intentWrite = AppendToJournalAsync(new IntentRecord(execution.Key, command.SessionId, command.Digest) { Hosts = hosts });
        var end = await TryAcquireSlotAsync(command, execution)
            ? await RunInAcquiredSlotAsync(assignment, step, command, execution)
            : StepExecutionResult.CreateNotRun(StepReason.Cancelled, "the step was stopped while waiting in the queue");
        // Finish only after the intent is journaled. A duplicate of the command must find it there, or it would run again.
        await intentWrite;
        return end;
    }

    private async Task<StepExecutionResult?> RunInAcquiredSlotAsync(
        AssignFrame assignment, PlannedStep? step, CommandFrame command, ActiveStepExecution execution)
    {
        try
        {
            // The session expects a result for a step that it stopped, but not for an assignment that it revoked.
            if (!await WaitUntilAllowedToStartAsync(command, execution))
                return execution.IsRevoked ? null : StepExecutionResult.CreateNotRun(StepReason.Cancelled,
                    "the step was stopped while waiting for confirmation from the server");
            using var span = StepTracing.StartStepSpan(command, step?.SandboxProfile);
            var end = await PrepareAndExecuteAsync(assignment, step, command, execution);
            StepTracing.RecordStepOutcome(span, end);
            return end;
        }
        finally
        {
            limiter.ReleaseSlot();
        }
    }

    private async ValueTask<bool> TryAcquireSlotAsync(CommandFrame command, ActiveStepExecution execution)
    {
        var slotTask = limiter.AcquireSlotAsync(execution);
        if (slotTask.IsCompletedSuccessfully)
            return await slotTask;
        LogWaitingForSlot(logger, command.SessionId.Value, command.StepNumber, command.Attempt);
        execution.IsWaiting = true;
        // Fire and forget: the heartbeat lets users see immediately why the session is waiting.
        _ = sendHeartbeat(execution.StopSource.Token);
        var acquired = await slotTask;
        execution.IsWaiting = false;
        return acquired;
    }

    private async Task<StepExecutionResult> PrepareAndExecuteAsync(
        AssignFrame assignment, PlannedStep? step, CommandFrame command, ActiveStepExecution execution)
    {
        var workFolder = step is { Terminal.Scope: { } scope, Hosts.IsDefaultOrEmpty: true }
            ? folders.OpenSharedFolder(assignment, scope)
            : folders.GetWorkFolderPath(assignment.AssignmentId);
        var (prepared, refusal) = validator.ValidateAndPrepare(assignment, step, command, workFolder);
        if (prepared is null)
            return refusal!;
        var (inputFiles, downloadError) = await files.DownloadInputFilesAsync(assignment.TenantId, command, step!, time, execution.StopSource.Token);
        if (downloadError is not null)
            return StepExecutionResult.CreateNotRun(execution.StopSource.IsCancellationRequested
                ? StepReason.Cancelled
                : StepReason.SandboxError, downloadError);
        try
        {
            using var logins = credentials.CreateCertificateProvider(command, DatabaseStepRules.FindTunnelHosts(step!) ?? prepared.Hosts);
            if (logins is not null)
                prepared = prepared with { Certificates = logins, Credentials = [logins.PrivateKeyFile] };
            prepared = prepared with
            {
                Files = inputFiles,
                CopyChunks = files.CreateChunkClient(command, time),
                FilesFolder = folders.GetFilesFolderPath(command.AssignmentId),
                SavedObjects = files.CreateSavedObjectClient(command, step!, time),
                SaveResultPage = files.CreateResultSaver(command, step!, time),
                AcceptedConflictId = command.AcceptedConflictId,
                ChangeScope = command.ChangeScope,
                ApprovalRequestedAt = command.ApprovalRequestedAt,
                ApprovedSessions = command.ApprovedSessions,
                GetServerTime = command.SentAt is { } sentAt ? () => sentAt + time.GetElapsedTime(execution.ReceivedTimestamp) : null,
                Uploader = files.CreateArtifactUploader(command, step!, time),
                EarlierSteps = execution.EarlierSteps,
                // No command has run before an inspection.
                LaterSteps = prepared.PreviewedStep is { } inspected
                    ? [.. execution.EarlierSteps, inspected, .. execution.LaterSteps]
                    : execution.LaterSteps,
                ConnectionDemand = execution.ConnectionDemand,
                IsPauseRequested = () => execution.IsPauseRequested
            };
            return await ExecuteWithCredentialsAsync(prepared, assignment, command, execution);
        }
        catch (SecretMemoryException error)
        {
            return StepExecutionResult.CreateNotRun(StepReason.CredentialError, error.Message);
        }
        finally
        {
            files.ReleaseInputFiles(inputFiles);
        }
    }

    /// <summary>Leases the step's credentials and executes the step. The leases are always released.</summary>
    private async Task<StepExecutionResult> ExecuteWithCredentialsAsync(
        StepExecution prepared, AssignFrame assignment, CommandFrame command, ActiveStepExecution execution)
    {
        using var redactor = new Redactor(rules);
        var step = prepared.Planned!;
        var needsNoKey = step.IsDryRun || step.Terminal is null or { Saves: [], Line.ReceivesState: false };
        var uses = needsNoKey ? step.Credentials : step.Credentials.Add(new CredentialUse(ShellState.KeyId, null, 0));
        var leased = await credentials.LeaseCredentialsAsync(command, uses, redactor, execution.StopSource.Token);
        if (leased.Refusal is { } refusal)
        {
            // The credential may have been revoked, so also close anything that an earlier step opened with it.
            await ReleaseSessionResourcesAsync(assignment.AssignmentId);
            return StepExecutionResult.CreateNotRun(execution.StopSource.IsCancellationRequested
                ? StepReason.Cancelled
                : StepReason.CredentialError, refusal);
        }

        var processesExited = false;
        try
        {
            var (kube, problem) = step.Cluster is { } cluster
                ? KubeAccessFactory.Default.CreateAccess(cluster, assignment, leased, redactor)
                : default;
            if (problem is not null)
            {
                processesExited = true;
                return StepExecutionResult.CreateNotRun(StepReason.CredentialError, problem);
            }

            prepared = prepared with
            {
                Credentials = [.. prepared.Credentials, .. leased.Files.Where(file => file.Id != step.Cluster?.Credential)],
                Kube = kube,
                SecretEnvironment = leased.Variables,
                Redactor = redactor,
                ShellStateKey = leased.ShellStateKey,
                LoginSharing = leased.LoginSharing,
            };
            var end = await RunPreparedStepAsync(prepared, command, execution);
            processesExited = end.AllProcessesExited;
            await leased.ReleaseAsync(processesExited);
            // Explain the credential's expiry, because the step's own output shows only a failed login.
            if (end.Outcome != StepOutcome.Succeeded && leased.DescribeExpiry() is { } expiry)
                end = end with { Detail = end.Detail is null ? expiry : $"{end.Detail}: {expiry}" };
            return end with { CredentialIds = leased.Ids };
        }
        finally
        {
            // Release the leases before the result is reported, so that a reported result implies that they have ended.
            await leased.ReleaseAsync(processesExited);
        }
    }

    private Task<StepExecutionResult> RunPreparedStepAsync(StepExecution prepared, CommandFrame command, ActiveStepExecution execution)
    {
        if (command.Estimate is not null)
            prepared = prepared with { ExtendEstimate = () => ExtendEstimate(execution) };
        prepared = prepared with { KillRequested = execution.KillSource.Token };
        var running = executor.RunStepAsync(prepared, new ReportingStepObserver(this, command, execution), execution.StopSource.Token);
        // Overlaps with the journal write and the start of the command.
        prepared.Redactor.PrepareMatcher();
        return running;
    }

    /// <summary>
    /// Waits for the lease before a step starts. A step on hold is stopped if the lease has lapsed, because another worker may have run it
    /// meanwhile, in commits that the database has lost.
    /// </summary>
    private async Task<bool> WaitUntilAllowedToStartAsync(CommandFrame command, ActiveStepExecution execution)
    {
        if (await WaitForWorkerLeaseAsync(command, execution.StopSource.Token)
            && execution.IsPauseRequested && !lease.IsHeldSince(execution.ReceivedTimestamp))
            await execution.StopSource.CancelAsync();
        return !execution.StopSource.IsCancellationRequested;
    }

    /// <summary>
    /// Waits until the server confirms this worker's lease. Returns false if the step was stopped or revoked in the meantime.
    /// </summary>
    private async Task<bool> WaitForWorkerLeaseAsync(CommandFrame command, CancellationToken cancellationToken)
    {
        for (var hasLogged = false; !lease.IsHeld; hasLogged = true)
        {
            await sendHeartbeat(cancellationToken);
            if (cancellationToken.IsCancellationRequested)
                return false;
            if (lease.IsHeld)
                break;
            if (!hasLogged)
                LogWaitingForLease(logger, command.SessionId.Value, command.StepNumber, command.Attempt);
            await Task.Delay(LeaseRetryDelay, time, cancellationToken)
                .ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        return !cancellationToken.IsCancellationRequested;
    }

    /// <summary>Appends a journal record without forcing an immediate flush. Failures are logged, not thrown.</summary>
    private async Task AppendToJournalAsync(JournalRecord record)
    {
        try
        {
            await journal.AppendRecordAsync(record, isAwaited: false);
        }
        catch (StepJournalException error)
        {
            LogJournalError(logger, error.Message);
        }
    }

    /// <summary>
    /// Records per-host progress. A host's start must be durable before the command runs there; its result is written in the background.
    /// </summary>
    private Task RecordHostProgressAsync(StepKey key, ImmutableArray<HostProgress> hosts)
    {
        var record = new HostsRecord(key, hosts);
        // A report about a host that is already running, such as a lockout, must not abort its command.
        if (hosts.Any(host => host is { State: StepState.Running, Outcome: not StepOutcome.Unknown }))
            return journal.AppendRecordAsync(record);
        _ = AppendToJournalAsync(record);
        return Task.CompletedTask;
    }

    private Task RecordStepStartedAsync(StepKey key) => journal.AppendRecordAsync(new StartedRecord(key));

    private void ExtendEstimate(ActiveStepExecution execution)
    {
        if (time.GetElapsedTime(execution.ReceivedTimestamp) + PreviewEstimate.Timeout <= PreviewEstimate.ClusterTimeout)
            execution.StopSource.CancelAfter(PreviewEstimate.Timeout);
    }

    private void ReportStepStarted(CommandFrame command, StepKey key)
    {
        LogStepStarted(logger, command.SessionId.Value, command.StepNumber, command.Attempt, command.Digest);
        outbox.EnqueueDeferred(StepFrameFactory.CreateStartedFrame(command, key));
    }

    private async ValueTask ReportOutputAsync(CommandFrame command, StepKey key, OutputChunk chunk, CancellationToken cancellationToken)
    {
        // A change is made only after the server has stored its record, so the evidence lists it even if this worker dies.
        var stored = chunk.MustBeStored ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) : null;
        await outbox.EnqueueOutputAsync(key, StepFrameFactory.CreateOutputFrame(command, key, chunk), cancellationToken, stored);
        if (stored is not null)
            await stored.Task.WaitAsync(RequestRecordTimeout, time, cancellationToken);
    }

    /// <summary>Forwards a step's start and output to the journal and the server.</summary>
    private sealed class ReportingStepObserver(StepRunner runner, CommandFrame command, ActiveStepExecution execution) : IStepObserver
    {
        /// <inheritdoc/>
        public async Task OnStartingAsync()
        {
            await runner.RecordStepStartedAsync(execution.Key);
            // The worker may have been frozen since the command was validated. If the assignment was revoked meanwhile, the step is stopped
            // and the sandbox's start barrier stays closed.
            if (!await runner.WaitUntilAllowedToStartAsync(command, execution))
                return;
            runner.ReportStepStarted(command, execution.Key);
        }

        /// <inheritdoc/>
        public Task WaitForLeaseAsync() => runner.WaitForWorkerLeaseAsync(command, execution.StopSource.Token);

        /// <inheritdoc/>
        public async ValueTask OnOutputAsync(OutputChunk chunk, CancellationToken cancellationToken)
        {
            try
            {
                if (!chunk.Hosts.IsDefaultOrEmpty)
                    await runner.RecordHostProgressAsync(execution.Key, chunk.Hosts);
            }
            finally
            {
                // The server accepts no result while a numbered chunk is missing, so send it even if the disk is full.
                await runner.ReportOutputAsync(command, execution.Key, chunk, cancellationToken);
            }
        }
    }

    [LoggerMessage(3211, LogLevel.Information, "run {SessionId} step {StepNumber} attempt {Attempt} started, command_hash {CommandHash}")]
    private static partial void LogStepStarted(ILogger logger, long sessionId, int stepNumber, int attempt, string commandHash);

    [LoggerMessage(
        EventId = 3212,
        Message = "run {SessionId} step {StepNumber} attempt {Attempt} ended: {Outcome}, reason {Reason}, exit code {ExitCode}, after {ExecutionMs} "
            + "ms in sandbox profile {SandboxProfile}"
    )]
    private static partial void LogStepFinished(
        ILogger logger,
        LogLevel level,
        long sessionId,
        int stepNumber,
        int attempt,
        StepOutcome outcome,
        StepReason? reason,
        int? exitCode,
        long executionMs,
        string? sandboxProfile
    );

    [LoggerMessage(
        3213,
        LogLevel.Warning,
        "run {SessionId} step {StepNumber} attempt {Attempt} is waiting: the server is not responding and must confirm the step before it starts"
    )]
    private static partial void LogWaitingForLease(ILogger logger, long sessionId, int stepNumber, int attempt);

    [LoggerMessage(3205, LogLevel.Information,
        "run {SessionId} step {StepNumber} attempt {Attempt} is waiting: the worker is at its concurrency limit")]
    private static partial void LogWaitingForSlot(ILogger logger, long sessionId, int stepNumber, int attempt);

    [LoggerMessage(3204, LogLevel.Error, "journal: {Problem}")]
    private static partial void LogJournalError(ILogger logger, string problem);
}
