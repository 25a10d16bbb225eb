using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts.Guards;

/// <summary>What became of a guarded change, according to its host.</summary>
internal enum GuardVerdict
{
    /// <summary>No new login has succeeded.</summary>
    Unknown,

    /// <summary>The host has no record of the guard.</summary>
    None,

    Confirmed,
    Reverted,

    /// <summary>The host tried to revert the change, without success.</summary>
    Failed,
}

/// <summary>Ends the lockout guard on one host, and reads its verdict.</summary>
internal sealed class GuardClient(HostScriptClient client, TimeProvider time)
{
    private readonly PlannedStep _step = client.Invocation.Step.Planned!;

    internal TimeSpan ConfirmTimeout => TimeSpan.FromSeconds(_step.Guard!.TimeoutSeconds);

    internal static GuardVerdict ReadVerdict(HostReport report) =>
        !report.HasFailed && report.GetValue("verdict") is { } text ? Enum.Parse<GuardVerdict>(text, ignoreCase: true) : GuardVerdict.Unknown;

    /// <summary>Returns whether the host has no guard, or refuses the root access that one needs.</summary>
    internal static bool IsUnavailable(HostReport report) => report.GetValue("verdict") == "none" || report.Result.Reason == StepReason.BecomeRefused;

    internal static StepExecutionResult CreateUnknown(string cause) => new()
    {
        Outcome = StepOutcome.Unknown,
        Reason = StepReason.ConnectionLost,
        Detail = $"the host should roll back the change automatically, but the outcome is unknown until a login succeeds: {cause}",
    };

    /// <summary>Ends the guard of an interrupted step or unit. Returns the rollback's result, or null if the rollback must still run.</summary>
    internal async Task<StepExecutionResult?> PrepareRollbackAsync(CancellationToken cancellationToken)
    {
        if (_step.Guard is not { } guard)
            return null;
        var mayBeRunning = client.Invocation.Step.ChangeScope!.UnconfirmedHosts.Contains(client.Invocation.Host!.Name);
        if (!mayBeRunning && !guard.IsHeld)
            return null;
        if (guard.IsOptional && IsUnavailable(await client.SendToGuardAsync("revert", needsNewLogin: false, cancellationToken)))
            return null;
        var remaining = TimeSpan.FromSeconds((mayBeRunning ? _step.TimeoutSeconds : 0) + (guard.Unit?.HoldSeconds ?? 0));
        var (verdict, report) = await RevertAsync(time.GetTimestamp(), remaining, cancellationToken);
        return verdict switch
        {
            GuardVerdict.Unknown => CreateUnknown($"{report.Result.Detail}"),
            // A command such as `iptables -D` must not run twice.
            GuardVerdict.Reverted when !_step.Rollback!.Automatic => report.Result,
            _ => null,
        };
    }

    /// <summary>Starts the revert if a connection still works. Otherwise, waits for the guard's timeout to trigger it.</summary>
    /// <param name="endedAt">The timestamp at which the command was last known to run.</param>
    /// <param name="remaining">How much longer it may have run.</param>
    internal async Task<(GuardVerdict Verdict, HostReport Report)> RevertAsync(long endedAt, TimeSpan remaining, CancellationToken cancellationToken)
    {
        var report = await TryRevertAsync();
        if (report.HasFailed && !cancellationToken.IsCancellationRequested)
        {
            await ReportWaitAsync();
            // Refused logins before the deadline would only get the worker banned.
            await PauseAsync(ConfirmTimeout - time.GetElapsedTime(endedAt), cancellationToken);
        }

        var limit = remaining + (ConfirmTimeout * 3);
        while (report.HasFailed && await PauseAsync(ConfirmTimeout / 6, cancellationToken))
        {
            var isLast = time.GetElapsedTime(endedAt) > limit;
            report = await TryRevertAsync();
            if (isLast)
                break;
        }

        var verdict = ReadVerdict(report);
        if (verdict is GuardVerdict.Reverted or GuardVerdict.Failed)
            await ReportRevertAsync(report, verdict);
        if (verdict is not (GuardVerdict.Unknown or GuardVerdict.None))
            await ForgetAsync();
        return (verdict, report);
    }

    /// <summary>Removes the verdict from the host. If that fails, it expires like a saved copy.</summary>
    internal Task ForgetAsync() => client.SendToGuardAsync("forget", needsNewLogin: false, CancellationToken.None);

    /// <summary>Returns false if the step was stopped.</summary>
    internal async Task<bool> PauseAsync(TimeSpan delay, CancellationToken cancellationToken)
    {
        if (delay > TimeSpan.Zero)
            await Task.Delay(delay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !cancellationToken.IsCancellationRequested;
    }

    /// <summary>An open connection outlasts most lockouts. It can start the revert, but does not show that logins work again.</summary>
    private async Task<HostReport> TryRevertAsync()
    {
        var report = await client.SendToGuardAsync("revert", needsNewLogin: false, CancellationToken.None);
        return report.HasFailed ? report : await client.SendToGuardAsync("revert", needsNewLogin: true, CancellationToken.None);
    }

    private async Task ReportWaitAsync()
    {
        const string Detail = "locked out, so the outcome is unknown. Waiting for the host to roll back the change";
        var host = client.Invocation.Host!.Name;
        var progress = new HostProgress { Host = host, State = StepState.Running, Outcome = StepOutcome.Unknown, Detail = Detail };
        await client.Invocation.Pump.ReportHostProgressAsync([progress]);
        await client.Invocation.Pump.WriteStatusAsync($"{host}: {Detail}\n");
    }

    private async Task ReportRevertAsync(HostReport report, GuardVerdict verdict)
    {
        if (report.Has("unchanged"))
            return;
        await client.ReportChangesAsync(report, report);
        var heading = verdict == GuardVerdict.Reverted ? "the lockout guard rolled back the change" : "the lockout guard's rollback failed";
        await client.WriteAsync($"{heading}\n{RestoreReportFormatter.FormatResult(report)}");
    }
}
