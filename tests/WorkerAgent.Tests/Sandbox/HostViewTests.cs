using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>A step with <c>connector: host</c> can read the worker's machine but cannot modify it.</summary>
public sealed class HostViewTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    [Fact]
    public async Task HostView_ShowsTheRealRootAndItsDisk()
    {
        var seen = await Run("stat -f -c %i / && ls /var/log && cat /etc/machine-id /etc/hostname 2>/dev/null; true");

        seen.Output.ShouldContain(Directory.EnumerateFileSystemEntries("/var/log").Select(Path.GetFileName).First()!);
        (await Run("df --output=size / | tail -n 1"))
            .Output.Trim()
            .ShouldBe((new DriveInfo("/").TotalSize / 1024).ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    [Theory]
    [InlineData("touch /etc/cavra-test")]
    [InlineData("touch /var/cavra-test")]
    [InlineData("echo x > /proc/sys/kernel/hostname")]
    [InlineData("mount -o remount,rw /")]
    [InlineData("kill -0 WORKER")]
    public async Task HostView_ChangesNothing(string attempt) =>
        (await Run(attempt.Replace("WORKER", $"{Environment.ProcessId}", StringComparison.Ordinal))).ExitCode.ShouldNotBe(0);

    [Fact]
    public async Task HostView_HidesSocketsAndTheWorkersOwnFiles()
    {
        var hidden = Directory.CreateDirectory(Path.Combine(sandbox.Folder, "private")).FullName;
        await File.WriteAllTextAsync(Path.Combine(hidden, "key"), "secret");

        (await Run($"cat {hidden}/key")).ExitCode.ShouldNotBe(0);
        (await Run("find /run /tmp /var/tmp -type s 2>/dev/null")).Output.ShouldBeEmpty();
    }

    /// <summary>
    /// Uses the same permissions as the data directory of <c>cavra up</c>. The folder is outside /tmp, because steps never see /tmp.
    /// </summary>
    [RootFact("only root makes a folder beside the machine's own")]
    public async Task HostView_PrivateFilesBelowAFolderThatCannotBeListed_StartsAndHidesThem()
    {
        var data = Directory.CreateDirectory($"/var/lib/cavra-test-{Guid.NewGuid():N}", (UnixFileMode)0b111_001_001).FullName;
        try
        {
            var (key, shared) = (Path.Combine(data, "key"), Directory.CreateDirectory(Path.Combine(data, "shared")).FullName);
            await File.WriteAllTextAsync(key, "secret");
            var launcher = new BubblewrapSandboxLauncher(sandbox.Launcher.ProgramPath, sandbox.NewWorkFolder(), null, sandbox.Launcher.User, [key]);

            var ran = await SandboxFixture.Run(
                launcher, Request($"cat {key}; touch {data}/new || echo closed; echo kept >{shared}/note") with { Writable = [shared] });

            (ran.ExitCode, ran.Output).ShouldBe((0, "closed\n"), ran.Error);
            (await File.ReadAllTextAsync(Path.Combine(shared, "note"))).ShouldBe("kept\n");
        }
        finally
        {
            Directory.Delete(data, recursive: true);
        }
    }

    [RootFact("only root makes a folder beside the machine's own")]
    public async Task HostView_PrivateFolderNamedByALinkBelowTmp_IsHiddenWhereItLies()
    {
        var data = Directory.CreateDirectory($"/var/lib/cavra-test-{Guid.NewGuid():N}").FullName;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(data, "key"), "secret");
            var link = Directory.CreateSymbolicLink($"/tmp/{Path.GetFileName(data)}", data).FullName;
            var launcher = new BubblewrapSandboxLauncher(sandbox.Launcher.ProgramPath, sandbox.NewWorkFolder(), null, sandbox.Launcher.User, [link]);

            var ran = await SandboxFixture.Run(launcher, Request($"cat {data}/key || echo hidden"));

            ran.Output.ShouldBe("hidden\n", ran.Error);
        }
        finally
        {
            File.Delete($"/tmp/{Path.GetFileName(data)}");
            Directory.Delete(data, recursive: true);
        }
    }

    [Fact]
    public async Task HostView_GivesTheStepItsOwnFolder() =>
        (await Run("pwd; echo kept > here && cat $HOME/here")).Output.ShouldBe("/run/cavra/work\nkept\n");

    /// <summary>Concurrent steps must not read each other's environment, because it contains credentials.</summary>
    [RootFact("steps of a worker of root have users of their own")]
    public async Task HostView_OfTwoSteps_HasTwoUsers()
    {
        var first = await sandbox.Launcher.StartSandboxAsync(Request("sleep 60"), CancellationToken.None);
        first.Release();
        try
        {
            var other = await Run($"ls /proc/{first.InitPid} >/dev/null && cat /proc/{first.InitPid}/environ");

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

    private Task<SandboxFixture.Ran> Run(string script) => sandbox.Run(Request(script));

    private SandboxRequest Request(string script) => sandbox.Request("dev-flex", "/bin/sh", "-c", script) with { View = MachineView.Host };
}
