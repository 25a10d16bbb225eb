using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

public class IdMapNamespaceCacheTests
{
    // An owner ID that nothing else on this machine uses, so that the helper processes can be identified by their arguments.
    private const int UniqueOwnerId = 54_321;

    [RootFact("a worker that is not root maps nobody")]
    public async Task GetOrCreateNamespace_NewOwner_LeavesNoHelperProcesses()
    {
        TestPrerequisites.RequireSandbox();
        var cache = new IdMapNamespaceCache(MachineSandboxSupport.FindProgram("bwrap", null)!, StepUser.CreateIfRoot(StepUser.DefaultId)!, "cavra-owner-map");

        using var handle = await cache.GetOrCreateNamespaceAsync(UniqueOwnerId, UniqueOwnerId);

        handle.IsInvalid.ShouldBeFalse();
        Directory.EnumerateDirectories("/proc").Where(IsHelperProcess).ShouldBeEmpty();
    }

    private static bool IsHelperProcess(string processFolder)
    {
        try
        {
            var commandLine = File.ReadAllText(Path.Combine(processFolder, "cmdline"));
            return commandLine.StartsWith("cavra-owner-map", StringComparison.Ordinal) && commandLine.Contains($"--uid\0{UniqueOwnerId}\0", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }
}
