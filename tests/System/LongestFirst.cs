using Cavra.Actors.SystemTests;
using Cavra.Actors.SystemTests.Chaos;
using Cavra.Actors.SystemTests.Cluster;
using Cavra.Actors.SystemTests.DailyWork;
using Cavra.Actors.SystemTests.Databases;
using Cavra.Actors.SystemTests.Faults;
using Cavra.Actors.SystemTests.Guides;
using Cavra.Actors.SystemTests.Hosts;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.SystemTests.Up;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(LongestFirst))]

namespace Cavra.Actors.SystemTests;

/// <summary>
/// Starts the longest test collections first. Collections run in parallel but their tests run sequentially, so a long collection that
/// starts last would leave cores idle.
/// </summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] SlowestCollections =
    [
        nameof(HostAccessSystemTests), nameof(HostRollbackSystemTests), nameof(Compose.ComposeRollbackSystemTests),
        nameof(Compose.ComposeApprovalSystemTests), nameof(HostApprovalSystemTests), DefaultInstallationCollection.Name, ClusterCollection.Name,
        Clouds.CloudInstallationFixture.Name,
        DatabaseInstallationFixture.Name, NginxHostCollection.Name, FaultCollection.Name, EngineClusterCollection.Name, nameof(TaskGuideTests),
        Kubernetes.KubeInstallationCollection.Name, nameof(GitDeploymentSystemTests), nameof(Kubernetes.TeamClusterTests),
        nameof(RoutineRunbookTests), nameof(TutorialTests), nameof(Approvals.ApprovalRealityTests), nameof(Privacy.PlantedSecretTests),
        nameof(Callers.DoorTests), nameof(ReadGrantSystemTests), Credentials.VaultInstallationFixture.Name,
        nameof(Compatibility.InterfaceCompatibilityTests), nameof(ServerRestartUnderLoadTests), nameof(Notifications.SlackPrivateEditTests),
        nameof(PolicyExampleTests), nameof(Backups.ColdBackupTests), nameof(KilledProcessesTests), nameof(SiloProgramTests),
        nameof(Backups.RestoredInstallationTests), nameof(DatabaseFailoverTests), nameof(Login.ProviderOutageTests),
        nameof(Notifications.NotificationRedeliveryTests), nameof(SupervisorTests), nameof(InterruptedStartTests),
    ];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection => [.. testCollections.OrderBy(c => GetRank(c.TestCollectionDisplayName))];

    private static int GetRank(string name)
    {
        var index = Array.FindIndex(SlowestCollections, name.Contains);
        return index < 0 ? SlowestCollections.Length : index;
    }
}
