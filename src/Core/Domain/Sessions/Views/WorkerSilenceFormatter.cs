using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Describes an unresponsive worker that is running a command, and what happens if it does not reconnect.</summary>
internal static class WorkerSilenceFormatter
{
    /// <summary>Two ping intervals, so that a single missed ping is not reported.</summary>
    private static readonly TimeSpan MinReportedSilence = ChannelPingDefaults.Interval * 2;

    /// <summary>Returns a warning about the unresponsive worker, or null while the worker is responding.</summary>
    public static string? FormatSilenceWarning(Session session, WorkerView worker, DecisionContext context)
    {
        if (worker is not { InProcess: false, LostAt: { } lostAt })
            return null;
        var sinceLastPing = context.Now - worker.HeardAt;
        if (sinceLastPing < MinReportedSilence) return null;
        var status = sinceLastPing is { } silence ? $"not responding (last seen {FormatSeconds(silence)} ago)" : "disconnected";
        var remaining = lostAt - context.Now;
        var consequence = SessionMachine.DescribeWorkerLossEffect(session, context, sinceLastPing is null
            ? WorkerLossEvidence.Gone
            : WorkerLossEvidence.Silent);
        return $", which is {status}; unless it reconnects {(remaining > TimeSpan.Zero ? "within " + FormatSeconds(remaining) : "now")}, {consequence}";
    }

    private static string FormatSeconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{Math.Ceiling(time.TotalSeconds):0} s");
}
