using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Operations;
using static Cavra.Actors.Domain.Tests.Approvals.ApprovalTestData;

namespace Cavra.Actors.Grains.Operations;

public class RecoveryGrainTests
{
    /// <summary>
    /// Found by the simulator: the server crashed after a session ended but before its approval task was voided, and the task stayed open.
    /// </summary>
    [Fact]
    public async Task RunSweep_OpenApprovalOfFinishedSession_NudgesSession()
    {
        await using var host = await GrainTestHost.StartAsync();
        await host.GetApprovalTask("appr-7-1")
            .OpenApprovalAsync(
                CreateApprovalRequest() with { RequestedAt = host.Time.GetUtcNow(), ExpiresAt = host.Time.GetUtcNow().AddMinutes(10) });
        await host.RestartAsync();
        host.Stores.ActiveSessionIds.ShouldBeEmpty("the session is not live, so only its task leads to it");

        await host.Host.GetGrain<IRecovery>("all").RunSweepAsync();

        (await host.Sessions.WaitForNextCallAsync()).ShouldBe("7 nudge");
    }
}
