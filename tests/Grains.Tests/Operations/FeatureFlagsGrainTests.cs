using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;

namespace Cavra.Actors.Grains.Operations;

public class FeatureFlagsGrainTests
{
    private static readonly Actor Admin = new() { Subject = "ada", Tenant = new("demo"), Roles = ["admin"] };

    [Fact]
    public async Task ChangeStoredButItsAnswerLost_WhatTheRowSaysCounts()
    {
        await using var host = await GrainsHost.StartAsync();
        var flags = host.Host.GetGrain<IFeatureFlags>("all");
        host.Stores.LostAnswers = 1;

        (await flags.SetFlagAsync(Admin, FeatureFlagNames.WorkerOrchestration, false, true, "x", null)).Refusal!.Code.ShouldBe("unavailable");

        (await flags.IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, Admin.Tenant)).ShouldBeFalse();
    }
}
