using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Reads stand-ins for the kernel's files. The package tests use real containers, but only with the machine's version of cgroups.</summary>
public sealed class ContainerLimitsTests : IDisposable
{
    private readonly string _mount = Directory.CreateTempSubdirectory("cavra-").FullName;

    public void Dispose() => Directory.Delete(_mount, recursive: true);

    [Theory]
    [InlineData("cgroup.controllers= memory.max=4294967296 pids.max=2048", "4096 MiB of memory, 2048 processes")]
    [InlineData("cgroup.controllers= pod/memory.max=1073741824 pod/worker/memory.max=max pod/worker/pids.max=max", "1024 MiB of memory")]
    [InlineData("cgroup.controllers= memory.max=max pids.max=2048", null)]
    [InlineData("memory/memory.limit_in_bytes=2147483648 pids/pids.max=100", "2048 MiB of memory, 100 processes")]
    [InlineData("memory/pod/worker/memory.limit_in_bytes=9223372036854771712", null)]
    public void Read_FindsTheLowestLimitAboveTheWorker(string files, string? expected)
    {
        foreach (var file in files.Split(' ').Select(entry => entry.Split('=')))
        {
            var path = Path.Combine(_mount, file[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, file[1] + "\n");
        }

        var limits = ContainerLimits.Read(_mount, new() { [""] = "/pod/worker", ["memory"] = "/pod/worker", ["pids"] = "/pod/worker" });

        (limits?.Description).ShouldBe(expected);
    }

    [Fact]
    public void ContainerLimits_ReplaceTheControlGroup_OnlyInProdStandard()
    {
        var controls = ImmutableDictionary<string, (bool, string)>.Empty.Add("cgroup", (false, "read-only"));

        new MachineSandboxSupport(controls).SupportedProfiles.ShouldBe(["staging-standard", "dev-flex"]);
        new MachineSandboxSupport(controls.Add("container_limits", (true, "4 GiB"))).SupportedProfiles
            .ShouldBe(["prod-standard", "staging-standard", "dev-flex"]);
    }
}
