using System.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Common system hardening settings must not prevent a worker from running steps.</summary>
[Trait("Tier", "Slow")]
public sealed class HardenedMachineTests
{
    [Fact]
    public async Task CheckSandbox_HardCoreLimitZero_VerifiesEveryProfile()
    {
        TestPrerequisites.RequireSandbox();
        // Simulates `* hard core 0` in limits.conf. Only root can then raise the limit to 1, the value at which the kernel does not pipe
        // core dumps to a handler.
        using var worker = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", "ulimit -c 0; exec dotnet \"$0\" --check-sandbox", Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.WorkerAgent.dll")])
            {
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;

        var output = await worker.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(3));

        SandboxProfile.Names.Where(name => !output.Contains($"{name}: verified", StringComparison.Ordinal)).ShouldBeEmpty(output);
    }
}
