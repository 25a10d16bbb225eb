using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>
/// Stops an ad hoc command, such as <c>cp new.conf app.conf</c>, if its source changed after approval was requested. It compares times, because
/// nothing runs on the host before the approval.
/// </summary>
internal sealed class InstalledSourceChecker(StepCommandRunner commands)
{
    /// <summary>Returns null if the command may run, or else the result for the host.</summary>
    internal async Task<StepExecutionResult?> CheckAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (invocation is not { Host: { } host, Step: { ApprovalRequestedAt: { } requestedAt, GetServerTime: { } now, Planned: { } planned } step })
            return null;
        var earlier = step.EarlierSteps.Where(other => !other.Hosts.IsDefault && other.Hosts.Any(target => target.Name == host.Name));
        var sources = InstalledSourceFinder.Find(planned, ConnectorCallFactory.CreateCall(step, host, null).Command, earlier);
        if (sources.IsEmpty)
            return null;
        var sentAt = now();
        var report = await new HostScriptClient(commands, invocation).InspectSourcesAsync(sources, cancellationToken);
        if (report.Result.Reason is StepReason.Unreachable or StepReason.HostKeyChanged or StepReason.Cancelled or StepReason.ConnectionLost
            or StepReason.Timeout)
            return report.Result with { Outcome = StepOutcome.NotRun };
        var offset = report.HasFailed ? null : EstimateClockOffset(report.GetValue("clock") ?? "", sentAt, now());
        if (offset is null || report.Has("warning"))
            await invocation.Pump.WriteStatusAsync($"warning: cannot check whether the source files on {host.Name} changed during the approval\n");
        if (report.GetLines("changed").FirstOrDefault(line => ParseTime(line[1]) - requestedAt > offset) is not [var path, _])
            return null;
        return StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, step.Redactor.MaskText(
            $"not started, because {path} changed after approval was requested. Check the file and submit the command again. "
                + "To copy a file that is in use, give the copy a name that ends in .bak"));
    }

    private static DateTimeOffset? ParseTime(string text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var parsed) ? parsed : null;

    /// <summary>Returns the smallest offset of the host's clock that explains its reading, which is zero for synchronized clocks.</summary>
    private static TimeSpan? EstimateClockOffset(string reading, DateTimeOffset sentAt, DateTimeOffset receivedAt)
    {
        if (ParseTime(reading) is not { } hostTime)
            return null;
        var minOffset = hostTime - receivedAt;
        if (minOffset > TimeSpan.Zero)
            return minOffset;
        var precision = reading.Contains('.', StringComparison.Ordinal) ? TimeSpan.Zero : TimeSpan.FromSeconds(1);
        var maxOffset = hostTime - sentAt + precision;
        return maxOffset < TimeSpan.Zero ? maxOffset : TimeSpan.Zero;
    }
}
