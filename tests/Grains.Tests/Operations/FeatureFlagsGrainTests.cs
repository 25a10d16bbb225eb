using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;

namespace Cavra.Actors.Grains.Operations;

public class FeatureFlagsGrainTests
{
    private static readonly Actor Admin = new() { Subject = "ada", Tenant = new("demo"), Roles = ["admin"] };

    [Fact]
    public async Task SetFlag_CommittedButResponseLost_UsesStoredValue()
    {
        await using var host = await GrainTestHost.StartAsync();
        var flags = host.Host.GetGrain<IFeatureFlags>("all");
        host.Stores.ResponsesToLose = 1;

        (await flags.SetFlagAsync(Admin, FeatureFlagNames.WorkerOrchestration, false, true, "x", null)).Refusal!.Code.ShouldBe("unavailable");

        (await flags.IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, Admin.Tenant)).ShouldBeFalse();
    }
}
