using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

public class OwnerMapsTests
{
    // An owner ID that nothing else on this machine uses, so that the helper processes can be identified by their arguments.
    private const int RareOwner = 54_321;

    [RootFact("a worker that is not root maps nobody")]
    public async Task OwnersNamespaceIsMade_ItsProcessesAreGone()
    {
        var maps = new IdMapNamespaceCache(MachineSandboxSupport.FindProgram("bwrap", null)!, StepUser.CreateIfRoot(StepUser.DefaultId)!, "cavra-owner-map");

        using var made = await maps.GetOrCreateNamespaceAsync(RareOwner, RareOwner);

        made.IsInvalid.ShouldBeFalse();
        Directory.EnumerateDirectories("/proc").Where(IsMaker).ShouldBeEmpty();
    }

    private static bool IsMaker(string process)
    {
        try
        {
            var line = File.ReadAllText(Path.Combine(process, "cmdline"));
            return line.StartsWith("cavra-owner-map", StringComparison.Ordinal) && line.Contains($"--uid\0{RareOwner}\0", StringComparison.Ordinal);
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
