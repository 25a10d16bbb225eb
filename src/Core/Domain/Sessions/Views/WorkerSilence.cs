using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Describes an unresponsive worker that is running a command, and what happens if it does not reconnect.</summary>
internal static class WorkerSilence
{
    /// <summary>Two ping intervals, so that a single missed ping is not reported.</summary>
    private static readonly TimeSpan Least = ChannelPing.Interval * 2;

    /// <summary>Returns a warning about the unresponsive worker, or null while the worker is responding.</summary>
    public static string? Of(Session session, WorkerView worker, DecisionContext context)
    {
        if (worker is not { InProcess: false, LostAt: { } lostAt }) return null;
        var heard = context.Now - worker.HeardAt;
        if (heard < Least) return null;
        var since = heard is { } silence ? $"not responding (last seen {Seconds(silence)} ago)" : "disconnected";
        var left = lostAt - context.Now;
        var consequence = SessionMachine.AfterLoss(session, context, heard is null ? LossEvidence.Gone : LossEvidence.Silent);
        return $", which is {since}; unless it reconnects {(left > TimeSpan.Zero ? "within " + Seconds(left) : "now")}, {consequence}";
    }

    private static string Seconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{Math.Ceiling(time.TotalSeconds):0} s");
}
