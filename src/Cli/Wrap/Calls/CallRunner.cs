using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>Waits for a call's run, and delivers its result. Until then, the call stays in the ledger for a retry to join.</summary>
internal sealed class CallRunner(CallContext context, WrappedCall call, CallAncestry ancestry)
{
    private const int BrokenPipeExitCode = 128 + 13;
    private const string RepeatAdvice = "Repeat exactly the same command to keep waiting. It will not run twice.";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WithdrawalTimeout = TimeSpan.FromSeconds(10);

    private enum Interruption
    {
        None,
        OutputClosed,
        WrapperEnded,
        LateInput,
    }

    private bool IsSignaled => context.Console.CancellationToken.IsCancellationRequested;

    internal async Task<int> RunAsync()
    {
        var (session, record) = await StartOrJoinAsync();
        var run = new WatchedSession(session, 0);
        var isTransfer = !call.RunsModule && (call.Effect != CallEffect.Unknown || call.Result is not null);
        await using var view = new CallOutputView(context, run.Id, call.Ticket, isTransfer)
        {
            Translate = call.TranslateOutput,
            PlansFirst = call.RunsModule,
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.Api.CancellationToken);
        var monitor = MonitorAsync(record, stop);
        try
        {
            var watcher = new SessionEventWatcher(context.Api with { CancellationToken = stop.Token }, run, view, stopWhenPaused: true)
            {
                ShouldReloadCompletedRun = false,
            };
            await watcher.WatchAsync();
        }
        catch (OperationCanceledException)
        {
            return await InterruptAsync(record, run, view, await monitor);
        }
        finally
        {
            await stop.CancelAsync();
            await monitor;
        }

        return await DeliverAsync(record, session, run, view);
    }

    private async Task<(SessionView Run, CallRecord Record)> StartOrJoinAsync()
    {
        try
        {
            return await new CallSubmitter(context, call).StartOrJoinAsync();
        }
        catch (Exception error) when (error is UnknownOutcomeException || (error is OperationCanceledException && !IsSignaled))
        {
            throw new NoResultException($"no result yet, because the server has not confirmed the request. {RepeatAdvice}", "a call had no result");
        }
    }

    /// <summary>Tells the wrapper that a call is waiting, and stops the wait if it has become pointless.</summary>
    private async Task<Interruption> MonitorAsync(CallRecord record, CancellationTokenSource stop)
    {
        var time = context.Console.Time;
        var reportedAt = time.GetUtcNow();
        var found = Interruption.None;
        while (found == Interruption.None)
        {
            await Task.Delay(CheckInterval, time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
                return Interruption.None;
            found = FindInterruption(record);
            if (found == Interruption.None && time.GetUtcNow() - reportedAt >= WrappedRuns.HeartbeatInterval)
            {
                reportedAt = time.GetUtcNow();
                context.Folder.Update(ledger => ledger.NoteWaiting(record.Key, reportedAt));
            }
        }

        await stop.CancelAsync();
        return found;
    }

    private Interruption FindInterruption(CallRecord record)
    {
        if (!context.Folder.IsWrapperRunning())
            return Interruption.WrapperEnded;
        if (HasLateInput())
            return Interruption.LateInput;
        return !record.IsChange && !ancestry.IsOrphaned() && NativeProcess.IsOutputClosed() ? Interruption.OutputClosed : Interruption.None;
    }

    private bool HasLateInput() => call.LateInput is { IsCompletedSuccessfully: true, Result: > 0 };

    private async Task<int> InterruptAsync(CallRecord record, WatchedSession run, CallOutputView view, Interruption interruption)
    {
        // SIGTERM is how an agent's timeout ends a call, so the request stays for the retry. Nobody needs the rest of a running read.
        var isRunningRead = !record.IsChange && view.HasStarted;
        var wantsStop = interruption != Interruption.None || (IsSignaled && (isRunningRead || !ShutdownSignalHandler.IsTerminated));
        if (wantsStop && await TryWithdrawAsync(run.Id, "its call was interrupted"))
        {
            if (interruption != Interruption.WrapperEnded)
                Forget(record);
            return interruption switch
            {
                Interruption.OutputClosed => BrokenPipeExitCode,
                Interruption.LateInput => throw CreateLateInputError(run, "was withdrawn"),
                Interruption.None when isRunningRead => throw new NoResultException($"stopped run {run.Id}.", cause: null),
                _ => throw new NoResultException($"withdrew run {run.Id}, which changed nothing.", $"run {run.Id} was withdrawn"),
            };
        }

        if (interruption == Interruption.OutputClosed)
            return BrokenPipeExitCode;
        if (interruption == Interruption.LateInput)
            throw CreateLateInputError(run, "has started without it");
        var state = run.State == "waiting_for_approval" ? "is waiting for approval" : "has not finished, and any output so far is incomplete";
        throw new NoResultException(
            $"no result yet: run {run.Id} {state} ({context.FormatLink(run.Id)}). {RepeatAdvice}", $"it did not wait for the result of run {run.Id}");
    }

    private static NoResultException CreateLateInputError(WatchedSession run, string outcome) => new(
        $"stdin_not_delivered: standard input arrived too late, and run {run.Id} {outcome}. Save the input to a file first, or add </dev/null.",
        $"run {run.Id} did not get its input");

    private async Task<bool> TryWithdrawAsync(long run, string reason)
    {
        using var timeout = new CancellationTokenSource(WithdrawalTimeout, context.Console.Time);
        try
        {
            return await new WrappedRuns(context.Api with { CancellationToken = timeout.Token }, context.Settings).TryWithdrawAsync(run, reason);
        }
        catch (Exception error) when (error is CliFailureException or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<int> DeliverAsync(CallRecord record, SessionView session, WatchedSession run, CallOutputView view)
    {
        var found = call.Result is null ? FindExitCode(run, view) : await call.Result.PrintAsync(session, run.State, view);
        if (found is not { } exitCode)
            throw await ExplainMissingResultAsync(record, run, view);
        if ((exitCode == 0 || exitCode == call.OtherSuccessCode) && call.FinishAsync is { } finish)
            await finish(run.Id);
        if (HasLateInput())
        {
            Settle(record);
            throw CreateLateInputError(run, "has ended without it");
        }

        if (!call.ToleratesMasks && (call.Result?.Damage ?? view.FindDamage()) is { } damage)
        {
            Settle(record);
            var advice = context.Settings.IsAgent && view.IsMasked
                ? "The masked values are not for AI agents. To change a file, edit it in place, for example with sed -i."
                : call.Result?.DamageAdvice ?? "To get a file, use scp or kubectl cp.";
            throw new NoResultException(
                $"output_not_intact: run {run.Id} has ended with exit code {exitCode}, but {damage}. Do not use it as a copy of the data. {advice}",
                $"the output of run {run.Id} was not intact");
        }

        await context.Console.Out.FlushAsync(CancellationToken.None);
        if (IsSignaled || ancestry.IsOrphaned())
        {
            Settle(record);
            return exitCode;
        }

        // A call that was killed between these two lines would run again if it were repeated, so nothing else may take time here.
        Forget(record);
        if (record.IsChange)
            NativeProcess.ExitNow(exitCode);
        await (call.Result?.ReleaseAsync() ?? Task.CompletedTask);
        return exitCode;
    }

    /// <summary>Returns null unless the program has run to its own end, and its changes have stayed.</summary>
    private int? FindExitCode(WatchedSession run, CallOutputView view)
    {
        if (run.State == "completed")
            return 0;
        if (run.State != "failed" || view is not { HasStarted: true, IsRolledBack: false, Failure: { Outcome: "failed", ExitCode: { } code } failure })
            return null;
        if (failure.Reason != "expectation_failed" || call.Effect != CallEffect.Unknown)
            return failure.Reason == "exit_code" && code > 0 ? (int)code : null;

        // Cavra has noticed more than the real program would have, such as a service that did not stay up.
        context.Notify($"warning: {failure.Detail}");
        return (int)code;
    }

    private async Task<NoResultException> ExplainMissingResultAsync(CallRecord record, WatchedSession run, CallOutputView view)
    {
        if (view.Rejection is { } rejection && !view.HasStarted)
        {
            // A rejected run is only paused, and could be retried when nobody expects it.
            if (run.HasEnded || await TryWithdrawAsync(run.Id, "it was rejected"))
                Forget(record);
            return new($"run {run.Id} was rejected by {rejection}\nNothing was changed. Do not send it again.", $"run {run.Id} was rejected");
        }

        var details = $"For details: {CliExecutable.Name} run show {run.Id}";
        var reason = view.Failure is { } failure ? $"{failure.Reason}: {failure.Detail}".TrimEnd(' ', ':', '.') : run.Detail;
        var change = record.IsChange ? await context.Api.Client.Executions[run.Id].GetAsync(context.Api.CancellationToken) : null;
        if (change is not null && WrappedRuns.HasUnknownOutcome(change))
        {
            return new(
                $"outcome_unknown: run {run.Id} may or may not have made its change ({reason}). Repeating the command does not run it again. {details}",
                $"the outcome of run {run.Id} was unknown");
        }

        if (!run.HasEnded && (record.IsChange || !await TryWithdrawAsync(run.Id, "its call has ended")))
            return new($"no result yet: run {run.Id} is paused until a person decides ({reason}). {RepeatAdvice}", $"run {run.Id} was paused");

        if (change is not null && WrappedRuns.MayHaveChanged(change))
            Settle(record);
        else
            Forget(record);
        var outcome = view.IsRolledBack ? "failed and was rolled back" : StateNameFormatter.FormatSessionState(run.State);
        var preview = view.HasStarted ? "" : view.PreviewTail.TrimEnd();

        // The real ssh also exits with 255 here, and scripts wait for a host in that way.
        var isUnreachable = !record.IsChange && view.Failure?.Reason == "unreachable";
        return new($"run {run.Id} {outcome} ({reason}). {details}\n{preview}".TrimEnd(), isUnreachable ? null : $"run {run.Id} had no result");
    }

    private void Forget(CallRecord record) => context.Folder.Update(ledger => ledger.Forget(record.Key));

    private void Settle(CallRecord record) => context.Folder.Update(ledger => ledger.Settle(record.Key));
}
