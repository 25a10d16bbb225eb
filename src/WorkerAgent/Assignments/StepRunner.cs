using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>Validates and executes one step command, then reports its result.</summary>
/// <param name="heartbeat">
/// Sends a heartbeat if one is due, to renew the worker's lease or report waiting steps. Completes when the server responds or is
/// unreachable.
/// </param>
internal sealed partial class StepRunner(
    StepJournal journal,
    Outbox outbox,
    IStepExecutor executor,
    CommandCheck check,
    ICredentialSource credentials,
    GivenFiles files,
    RedactionRules rules,
    WorkFolders folders,
    StepTurns turns,
    Lease lease,
    Func<CancellationToken, Task> heartbeat,
    TimeProvider time,
    ILogger<StepRunner> log)
{
    private static readonly TimeSpan LeasePause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Runs the command when a concurrency slot is free, and reports the result. If the worker's lease has expired, waits for the server to
    /// renew it, and drops the command if the session was reassigned.
    /// </summary>
    internal async Task Run(AssignFrame assignment, PlannedStep? step, CommandFrame command, ActiveRun run)
    {
        using var fields = log.BeginScope(new StepFields(assignment, step, command));
        if (await InTurn(assignment, step, command, run) is not { } end || (run.IsAbandoned && end.Reason == StepReason.Cancelled))
            return;
        var result = StepReports.Result(command, run.Key, step, end);
        LogEnded(
            log,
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
        // Do not wait for the journal write. The result is durable once the server has it, and a worker that dies before either happens
        // reports the step as unknown. The record matters only while the channel is down, and reporting must still work on a full disk.
        _ = Note(new EndedRecord(run.Key, result));
        run.IsReported = true;
        outbox.Add(result);
    }

    /// <summary>Releases the resources that the executor retained for a session's later steps.</summary>
    internal Task End(AssignmentId assignment) => executor.End(folders.At(assignment));

    /// <summary>
    /// Runs the command in a concurrency slot. The slot is released before the result is reported, so that it is free for the session's
    /// next command.
    /// </summary>
    private async Task<StepEnd?> InTurn(AssignFrame assignment, PlannedStep? step, CommandFrame command, ActiveRun run)
    {
        var hosts = command.Hosts.IsDefaultOrEmpty ? default(ImmutableArray<string>?) : command.Hosts;
        var intended = Note(new IntentRecord(run.Key, command.SessionId, command.Digest) { Hosts = hosts });
        var end = await HasTurn(command, run)
            ? await Begun(assignment, step, command, run)
            : StepEnd.NotRun(StepReason.Cancelled, "the step was stopped while waiting in the queue");
        // Finish only after the intent is journaled. A duplicate of the command must find it there, or it would run again.
        await intended;
        return end;
    }

    private async Task<StepEnd?> Begun(AssignFrame assignment, PlannedStep? step, CommandFrame command, ActiveRun run)
    {
        try
        {
            // The session expects a result for a step that it stopped, but not for an assignment that it revoked.
            if (!await HoldsLease(command, run.Stop.Token))
                return run.IsRevoked ? null : StepEnd.NotRun(StepReason.Cancelled,
                    "the step was stopped while waiting for confirmation from the server");
            using var span = StepSpans.Begin(command, step?.SandboxProfile);
            var end = await Execute(assignment, step, command, run);
            StepSpans.End(span, end);
            return end;
        }
        finally
        {
            turns.End();
        }
    }

    private async ValueTask<bool> HasTurn(CommandFrame command, ActiveRun run)
    {
        var turn = turns.Begin(run);
        if (turn.IsCompletedSuccessfully)
            return await turn;
        LogWaits(log, command.SessionId.Value, command.StepNumber, command.Attempt);
        run.IsWaiting = true;
        // Fire and forget: the heartbeat lets users see immediately why the session is waiting.
        _ = heartbeat(run.Stop.Token);
        var has = await turn;
        run.IsWaiting = false;
        return has;
    }

    private async Task<StepEnd> Execute(AssignFrame assignment, PlannedStep? step, CommandFrame command, ActiveRun run)
    {
        var (ready, refused) = check.Judge(assignment, step, command, folders.At(assignment.AssignmentId));
        if (ready is null)
            return refused!;
        var (given, lack) = await files.Fetch(command, step!, run.Stop.Token);
        if (lack is not null)
            return StepEnd.NotRun(run.Stop.IsCancellationRequested ? StepReason.Cancelled : StepReason.SandboxError, lack);
        try
        {
            using var logins = credentials.Logins(command, ready.Hosts);
            if (logins is not null)
                ready = ready with { Certificates = logins, Credentials = [logins.Key] };
            ready = ready with { Files = given, Keeper = files.KeeperOf(command, step!, time), Later = run.Later, IsHeld = () => run.IsHeld };
            return await Execute(ready, assignment, command, run);
        }
        catch (SecretMemoryException error)
        {
            return StepEnd.NotRun(StepReason.CredentialError, error.Message);
        }
    }

    /// <summary>Leases the step's credentials and executes the step. The leases are always released.</summary>
    private async Task<StepEnd> Execute(StepRun ready, AssignFrame assignment, CommandFrame command, ActiveRun run)
    {
        using var redactor = new Redactor(rules);
        var leased = await credentials.Lease(command, ready.Planned!.Credentials, redactor, run.Stop.Token);
        if (leased.Refusal is { } none)
        {
            // The credential may have been revoked, so also close anything that an earlier step opened with it.
            await End(assignment.AssignmentId);
            return StepEnd.NotRun(run.Stop.IsCancellationRequested ? StepReason.Cancelled : StepReason.CredentialError, none);
        }

        var treeGone = false;
        try
        {
            ready = ready with
            {
                Credentials = [.. ready.Credentials, .. leased.Files],
                SecretEnvironment = leased.Variables,
                Redactor = redactor,
            };
            var end = await executor.Run(ready, new Observer(this, command, run), run.Stop.Token);
            treeGone = end.TreeGone;
            await leased.End(treeGone);
            // Explain the credential's expiry, because the step's own output shows only a failed login.
            if (end.Outcome != StepOutcome.Succeeded && leased.DescribeExpiry() is { } expiry)
                end = end with { Detail = end.Detail is null ? expiry : $"{end.Detail}: {expiry}" };
            return end with { CredentialIds = leased.Ids };
        }
        finally
        {
            // Release the leases before the result is reported, so that a reported result implies that they have ended.
            await leased.End(treeGone);
        }
    }

    /// <summary>
    /// Waits until the server confirms this worker's lease. Returns false if the step was stopped or revoked in the meantime.
    /// </summary>
    private async Task<bool> HoldsLease(CommandFrame command, CancellationToken cancellationToken)
    {
        for (var said = false; !lease.IsHeld; said = true)
        {
            await heartbeat(cancellationToken);
            if (cancellationToken.IsCancellationRequested)
                return false;
            if (lease.IsHeld)
                break;
            if (!said)
                LogNoLease(log, command.SessionId.Value, command.StepNumber, command.Attempt);
            await Task.Delay(LeasePause, time, cancellationToken)
                .ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        return !cancellationToken.IsCancellationRequested;
    }

    /// <summary>Appends a journal record without forcing an immediate flush. Failures are logged, not thrown.</summary>
    private async Task Note(JournalRecord record)
    {
        try
        {
            await journal.Append(record, isAwaited: false);
        }
        catch (JournalException error)
        {
            LogJournal(log, error.Message);
        }
    }

    /// <summary>
    /// Records per-host progress. A host's start must be durable before the command runs there; its result is written in the background.
    /// </summary>
    private Task Note(StepKey key, ImmutableArray<HostProgress> hosts)
    {
        var record = new HostsRecord(key, hosts);
        if (hosts.Any(host => host.State == StepState.Running))
            return journal.Append(record);
        _ = Note(record);
        return Task.CompletedTask;
    }

    private Task Started(StepKey key) => journal.Append(new StartedRecord(key));

    private void TellStarted(CommandFrame command, StepKey key)
    {
        LogStarted(log, command.SessionId.Value, command.StepNumber, command.Attempt, command.Digest);
        outbox.AddSoon(StepReports.Started(command, key));
    }

    private ValueTask Tell(CommandFrame command, StepKey key, OutputChunk chunk, CancellationToken cancellationToken) =>
        outbox.AddOutput(key, StepReports.Output(command, key, chunk), cancellationToken);

    /// <summary>Forwards a step's start and output to the journal and the server.</summary>
    private sealed class Observer(StepRunner runner, CommandFrame command, ActiveRun run) : IStepObserver
    {
        /// <inheritdoc/>
        public async Task Starting()
        {
            await runner.Started(run.Key);
            // The worker may have been frozen since the command was validated. If the assignment was revoked meanwhile, the step is stopped
            // and the sandbox's start barrier stays closed.
            if (!await runner.HoldsLease(command, run.Stop.Token))
                return;
            runner.TellStarted(command, run.Key);
        }

        /// <inheritdoc/>
        public Task AwaitLease() => runner.HoldsLease(command, run.Stop.Token);

        /// <inheritdoc/>
        public async ValueTask Output(OutputChunk chunk, CancellationToken cancellationToken)
        {
            if (!chunk.Hosts.IsDefaultOrEmpty)
                await runner.Note(run.Key, chunk.Hosts);
            await runner.Tell(command, run.Key, chunk, cancellationToken);
        }
    }

    [LoggerMessage(3211, LogLevel.Information, "run {SessionId} step {StepNumber} attempt {Attempt} started, command_hash {CommandHash}")]
    private static partial void LogStarted(ILogger logger, long sessionId, int stepNumber, int attempt, string commandHash);

    [LoggerMessage(
        EventId = 3212,
        Message = "run {SessionId} step {StepNumber} attempt {Attempt} ended: {Outcome}, reason {Reason}, exit code {ExitCode}, after {ExecutionMs} "
            + "ms in sandbox profile {SandboxProfile}"
    )]
    private static partial void LogEnded(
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
    private static partial void LogNoLease(ILogger logger, long sessionId, int stepNumber, int attempt);

    [LoggerMessage(3205, LogLevel.Information,
        "run {SessionId} step {StepNumber} attempt {Attempt} is waiting: the worker is at its concurrency limit")]
    private static partial void LogWaits(ILogger logger, long sessionId, int stepNumber, int attempt);

    [LoggerMessage(3204, LogLevel.Error, "journal: {Problem}")]
    private static partial void LogJournal(ILogger logger, string problem);
}
