using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Up;

/// <summary>The whole instance runs in its own network namespace, where the sample addresses lead to a listener of the test.</summary>
public sealed class SampleDataConnectionTests
{
    [SshHostsFact]
    public async Task SampleData_ApprovedRetriedOrTargeted_OpensNoConnection()
    {
        TestPrerequisites.RequireSandbox();
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var script = Path.Combine(WorkingCopy.Root, "tests/System/Up/sample-connections.sh");
        var folder = Directory.CreateTempSubdirectory("cavra-samples-");
        folder.UnixFileMode |= UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        try
        {
            var contacted = await SetupProgramRunner.RunAsync(
                folder.FullName, "unshare", "--net", "env", $"CAVRA_HOME={WorkingCopy.Root}", "bash", script, cli);

            contacted.Trim().ShouldBe("192.0.2.200");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
