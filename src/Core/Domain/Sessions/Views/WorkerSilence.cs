using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>In plain words, that the worker of a running command is silent, and what happens when it stays so.</summary>
internal static class WorkerSilence
{
    /// <summary>One missed ping is no silence yet.</summary>
    private static readonly TimeSpan Least = ChannelPing.Interval * 2;

    /// <summary>Null while the worker is heard.</summary>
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
