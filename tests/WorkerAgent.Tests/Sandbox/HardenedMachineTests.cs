using System.Diagnostics;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>What administrators commonly forbid everybody must not keep a worker from its steps.</summary>
[Trait("Tier", "Slow")]
public sealed class HardenedMachineTests
{
    [Fact]
    public async Task CoreDumpsForbiddenForGood_EveryProfileIsStillProven()
    {
        // As `* hard core 0` in limits.conf: nobody but root can go back to 1, at which the kernel asks no program to take the dump.
        using var worker = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", "ulimit -c 0; exec dotnet \"$0\" --check-sandbox", Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.WorkerAgent.dll")])
            {
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;

        var said = await worker.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(3));

        SandboxProfile.Names.Where(name => !said.Contains($"{name}: proven", StringComparison.Ordinal)).ShouldBeEmpty(said);
    }
}
