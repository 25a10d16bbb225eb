using Cavra.Actors.BreakGlass;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Journal;
using static Cavra.Actors.Domain.Tests.BreakGlass.BreakGlassTestData;

namespace Cavra.Actors.Grains.BreakGlass;

public class BreakGlassGrainTests
{
    [Fact]
    public async Task ConfirmGrant_AcrossRestart_IsActiveForItsTicketUntilExpiry()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.BreakGlass.RequestGrantAsync(Ada, Id, "INC-1", "nobody is there", 2, null);
        (await host.BreakGlass.FindActiveGrantIdAsync("INC-1")).ShouldBeNull("nobody confirmed");
        (await host.BreakGlass.ConfirmGrantAsync(Ada, Id, null)).Refusal!.Code.ShouldBe("self_confirm");
        (await host.BreakGlass.ConfirmGrantAsync(Adam, Id, null)).Refusal.ShouldBeNull();
        (await host.BreakGlass.FindActiveGrantIdAsync("INC-1")).ShouldBe(Id);
        (await host.BreakGlass.FindActiveGrantIdAsync("INC-2")).ShouldBeNull();
        (await host.BreakGlass.FindActiveGrantIdAsync(null)).ShouldBe(Id);

        await host.RestartAsync();
        (await host.BreakGlass.FindActiveGrantIdAsync("INC-1")).ShouldBe(Id);
        host.Time.Advance(TimeSpan.FromHours(2));
        (await host.BreakGlass.FindActiveGrantIdAsync("INC-1")).ShouldBeNull("the clock decides, not the reminder");
        await GrainTestHost.Poller.UntilAsync(() => host.Stores.Audit.Any(a => a.Action == "break_glass.expire"));
        // This call returns only after the grain has handled its reminder and scheduled the next one.
        (await host.BreakGlass.ReviewGrantAsync(Audrey, "bg-none", "x", null)).Refusal!.Code.ShouldBe("not_found");
        host.Time.Advance(TimeSpan.FromHours(22));
        await GrainTestHost.Poller.UntilAsync(() => host.Stores.Audit.Any(a => a.Action == "break_glass.review_due"));
        (await host.BreakGlass.RequestGrantAsync(Adam, "bg-2", "INC-2", "r", 1, null)).Refusal!.Code.ShouldBe("review_open");
        (await host.BreakGlass.ReviewGrantAsync(Audrey, Id, "fine", null)).Refusal.ShouldBeNull();
        (await host.BreakGlass.RequestGrantAsync(Adam, "bg-2", "INC-2", "r", 1, null)).Refusal.ShouldBeNull();
        host.Stores.Outbox.Select(o => o.EventType).ShouldBe(
            ["break_glass.requested", "break_glass.activated", "break_glass.expired", "break_glass.review_due", "incident.resolved", "break_glass.requested"]);
        host.Stores.Audit.ShouldContain(a => a.Action == "break_glass.confirm" && a.Outcome == "self_confirm" && a.Actor == "ada");
    }

    [Fact]
    public async Task ReviewedGrant_AfterRestart_StaysClosed()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.BreakGlass.RequestGrantAsync(Ada, Id, "INC-1", "r", 1, null);
        await host.BreakGlass.ConfirmGrantAsync(Adam, Id, null);
        await host.BreakGlass.ReviewGrantAsync(Audrey, Id, "fine", null);
        await host.RestartAsync();

        (await host.BreakGlass.ConfirmGrantAsync(Adam, Id, null)).Refusal!.Code.ShouldBe("break_glass_over");
        (await host.BreakGlass.ReviewGrantAsync(Audrey, Id, "fine", null)).Item!.State.ShouldBe(BreakGlassState.Reviewed, "the same words again are a repeat");
        (await host.BreakGlass.RequestGrantAsync(Ada, Id, "INC-1", "r", 1, null)).Item!.State.ShouldBe(
            BreakGlassState.Reviewed,
            "asked for again under its id it answers for itself"
        );
        (await host.BreakGlass.ReviewGrantAsync(Audrey, Id, "again", null)).Refusal!.Code.ShouldBe("already_reviewed");
        (await host.BreakGlass.ReviewGrantAsync(Audrey, "bg-none", "x", null)).Refusal!.Code.ShouldBe("not_found");
    }

    [Fact]
    public async Task ConfirmGrant_StoreUnavailable_DoesNotActivate()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.BreakGlass.RequestGrantAsync(Ada, Id, "INC-1", "r", 1, null);
        host.Stores.Faults.Enqueue(AppendOutcome.Unavailable);
        (await host.BreakGlass.ConfirmGrantAsync(Adam, Id, null)).Refusal!.Code.ShouldBe("unavailable");
        (await host.BreakGlass.FindActiveGrantIdAsync("INC-1")).ShouldBeNull();
        (await host.BreakGlass.ConfirmGrantAsync(Adam, Id, null)).Refusal.ShouldBeNull();
    }
}
