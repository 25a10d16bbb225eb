using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>A step with <c>connector: host</c> can read the worker's machine but cannot modify it.</summary>
public sealed class HostViewTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    [Fact]
    public async Task HostView_ReadingRoot_ShowsRealFileSystem()
    {
        var result = await RunScriptAsync("stat -f -c %i / && ls /var/log && cat /etc/machine-id /etc/hostname 2>/dev/null; true");

        result.Output.ShouldContain(Directory.EnumerateFileSystemEntries("/var/log").Select(Path.GetFileName).First()!);
        (await RunScriptAsync("df --output=size / | tail -n 1"))
            .Output.Trim()
            .ShouldBe((new DriveInfo("/").TotalSize / 1024).ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    [Theory]
    [InlineData("touch /etc/cavra-test")]
    [InlineData("touch /var/cavra-test")]
    [InlineData("echo x > /proc/sys/kernel/hostname")]
    [InlineData("mount -o remount,rw /")]
    [InlineData("kill -0 WORKER")]
    public async Task HostView_ModificationAttempt_Fails(string attempt) =>
        (await RunScriptAsync(attempt.Replace("WORKER", $"{Environment.ProcessId}", StringComparison.Ordinal))).ExitCode.ShouldNotBe(0);

    [Fact]
    public async Task HostView_SocketsAndWorkerFiles_AreHidden()
    {
        var hidden = Directory.CreateDirectory(Path.Combine(sandbox.Folder, "private")).FullName;
        await File.WriteAllTextAsync(Path.Combine(hidden, "key"), "secret");

        (await RunScriptAsync($"cat {hidden}/key")).ExitCode.ShouldNotBe(0);
        (await RunScriptAsync("find /run /tmp /var/tmp -type s 2>/dev/null")).Output.ShouldBeEmpty();
    }

    /// <summary>
    /// Uses the same permissions as the data directory of <c>cavra up</c>. The folder is outside /tmp, because steps never see /tmp.
    /// </summary>
    [RootFact("only root makes a folder beside the machine's own")]
    public async Task HostView_PrivateFileInUnlistableFolder_IsHidden()
    {
        var data = Directory.CreateDirectory($"/var/lib/cavra-test-{Guid.NewGuid():N}", (UnixFileMode)0b111_001_001).FullName;
        try
        {
            var (key, shared) = (Path.Combine(data, "key"), Directory.CreateDirectory(Path.Combine(data, "shared")).FullName);
            await File.WriteAllTextAsync(key, "secret");
            var launcher = new BubblewrapSandboxLauncher(
                sandbox.Launcher.ProgramPath, sandbox.CreateWorkFolder(), null, sandbox.Launcher.User, [key]);

            var result = await SandboxFixture.RunInSandboxAsync(
                launcher, CreateRequest($"cat {key}; touch {data}/new || echo closed; echo kept >{shared}/note") with { Writable = [shared] });

            (result.ExitCode, result.Output).ShouldBe((0, "closed\n"), result.Error);
            (await File.ReadAllTextAsync(Path.Combine(shared, "note"))).ShouldBe("kept\n");
        }
        finally
        {
            Directory.Delete(data, recursive: true);
        }
    }

    [RootFact("only root stages mounts")]
    [Trait("Tier", "Slow")]
    public Task HostView_OtherSandboxesStartAtTheSameTime_StartsAndSeesNoneOfTheirMounts() =>
        Parallel.ForAsync(0, 120, new ParallelOptions { MaxDegreeOfParallelism = 12 }, async (_, _) =>
        {
            var result = await SandboxFixture.RunInSandboxAsync(sandbox.Launcher, CreateRequest("test -e /run/cavra-sandbox || echo hidden"));

            result.Output.ShouldBe("hidden\n", result.Error);
        });

    [RootFact("only root makes a folder beside the machine's own")]
    public async Task HostView_PrivatePathIsSymlinkInTmp_HidesLinkTarget()
    {
        var data = Directory.CreateDirectory($"/var/lib/cavra-test-{Guid.NewGuid():N}").FullName;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(data, "key"), "secret");
            var link = Directory.CreateSymbolicLink($"/tmp/{Path.GetFileName(data)}", data).FullName;
            var launcher = new BubblewrapSandboxLauncher(
                sandbox.Launcher.ProgramPath, sandbox.CreateWorkFolder(), null, sandbox.Launcher.User, [link]);

            var result = await SandboxFixture.RunInSandboxAsync(launcher, CreateRequest($"cat {data}/key || echo hidden"));

            result.Output.ShouldBe("hidden\n", result.Error);
        }
        finally
        {
            File.Delete($"/tmp/{Path.GetFileName(data)}");
            Directory.Delete(data, recursive: true);
        }
    }

    [Fact]
    public async Task HostView_WorkFolder_IsWritableHomeDirectory() =>
        (await RunScriptAsync("pwd; echo kept > here && cat $HOME/here")).Output.ShouldBe("/run/cavra/work\nkept\n");

    /// <summary>Concurrent steps must not read each other's environment, because it contains credentials.</summary>
    [RootFact("steps of a worker of root have users of their own")]
    public async Task HostView_ConcurrentSteps_CannotReadEachOthersEnvironment()
    {
        var first = await sandbox.Launcher.StartSandboxAsync(CreateRequest("sleep 60"), CancellationToken.None);
        first.Release();
        try
        {
            var other = await RunScriptAsync($"ls /proc/{first.InitPid} >/dev/null && cat /proc/{first.InitPid}/environ");

            other.ExitCode.ShouldNotBe(0);
            other.Output.ShouldBeEmpty();
        }
        finally
        {
            first.Kill();
            await first.Completion;
            await first.Output.DisposeAsync();
            await first.Error.DisposeAsync();
        }
    }

    private Task<SandboxFixture.SandboxTestResult> RunScriptAsync(string script) => sandbox.RunInSandboxAsync(CreateRequest(script));

    private SandboxRequest CreateRequest(string script) => sandbox.CreateRequest("dev-flex", "/bin/sh", "-c", script) with { View = MachineView.Host };
}
