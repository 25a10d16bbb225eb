using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.SystemTests.Cluster;

public sealed class ClusterUpWarningTests
{
    [Fact]
    public async Task ClusterUp_WorkerLacksAControl_WarnsWithTheFix()
    {
        Assert.SkipWhen(AppArmorProfileManager.IsEnabled, "needs a kernel without AppArmor");
        var settings = new Dictionary<string, string> { ["CAVRA_SANDBOX__MAC"] = "none", ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };

        await using var cluster = await RunningCluster.StartAsync(settings, "--silos", "1", "--apis", "1", "--workers", "1");

        cluster.GetSupervisorOutput().ShouldContain("warning: apparmor");
        cluster.GetSupervisorOutput().ShouldContain("CAVRA_SANDBOX__MAC=available  #");
    }
}
