using Cavra.Actors.Domain.Workers;
using static Cavra.Actors.Domain.Tests.Workers.WorkerTestData;

namespace Cavra.Actors.Domain.Tests.Workers;

/// <summary>Asserts the invariants that hold for every worker after any command.</summary>
internal static class WorkerInvariants
{
    public static void AssertAllInvariants(WorkerStatus status, string context)
    {
        status.RunningCount.ShouldBe(status.Slots.Values.Count(p => p.IsRunning), context);
        status.WaitingCount.ShouldBe(status.Slots.Values.Count(p => p.IsWaiting), context);
        status.Slots.Values.Any(p => p is { IsWaiting: true, IsRunning: true }).ShouldBeFalse(context);
        status.Slots.Values.Select(p => p.Session).Distinct().Count().ShouldBe(status.Slots.Count, $"one place per session: {context}");
        if (!status.Registered)
            status.Channel.ShouldBeNull(context);
        if (status.GraceEndsAt is not null)
            (status.Channel is null && status.Slots.Count > 0 && !status.IsLossAnnounced).ShouldBeTrue(context);
        if (status is { Registered: true, Channel: null, Slots.Count: > 0 })
            (status.GraceEndsAt is not null || status.IsLossAnnounced || status.IsSilent).ShouldBeTrue($"nobody would fail over: {context}");
        if (status.Registration is null)
            status.Slots.Values.All(p => p.IsUsed).ShouldBeTrue(context);
    }

    /// <summary>Asserts that no deadline is still due after a tick, which would make the timer fire in a busy loop.</summary>
    public static void AssertNothingDueAfterTick(WorkerStatus status, DateTimeOffset now, string context)
    {
        var due = WorkerMachine.GetNextDeadline(status, Timing);
        (due is null || due > now).ShouldBeTrue($"due {due:O} at {now:O}: {context}");
    }
}
