using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Hazard E08: tests resource exhaustion attacks and the paths that a step may write to.</summary>
public sealed class SandboxLimitTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    [Fact]
    public async Task E08_Sandbox_ForkBomb_HitsProcessLimit()
    {
        var request = sandbox.CreateRequest(
            "prod-critical",
            "/bin/sh",
            "-c",
            "i=0; while [ $i -lt 400 ]; do sleep 30 & i=$((i+1)); done 2>/work/errors; echo survived"
        );
        var result = await sandbox.RunInSandboxAsync(request);
        // dash exits at the first failed fork. The process count never exceeded the profile's limit.
        result.ExitCode.ShouldNotBe(0);
        (await File.ReadAllTextAsync(Path.Combine(request.WorkFolder, "errors"))).ShouldContain("fork");
    }

    [Fact]
    public async Task E08_Sandbox_MemoryBomb_IsKilled()
    {
        var result = await sandbox.RunInSandboxAsync("prod-critical", "perl", "-e", "my @a; for (1..3000) { push @a, 'x' x (1024*1024) } print 'survived'");
        result.Output.ShouldNotContain("survived");
        result.ExitCode.ShouldNotBe(0);
    }

    [Fact]
    public async Task E08_Sandbox_OversizedTempFile_HitsSizeLimit()
    {
        var result = await sandbox.RunInSandboxAsync("prod-critical", "/bin/sh", "-c", "head -c 400M /dev/zero >/tmp/big; stat -c %s /tmp/big");
        long.Parse(result.Output).ShouldBeLessThanOrEqualTo(SandboxProfile.FindByName("prod-critical")!.Limits.TemporaryBytes);
    }

    [Fact]
    public async Task Sandbox_ResourceLimits_MatchProfile()
    {
        var limits = SandboxProfile.FindByName("prod-critical")!.Limits;
        var result = await sandbox.RunInSandboxAsync("prod-critical", "/bin/sh", "-c", "ulimit -n; ulimit -c");
        result.Output.Split('\n')[..2].ShouldBe([limits.OpenFiles.ToString(), "0"]);
    }

    [Fact]
    public async Task Sandbox_WritablePath_PersistsWritesOnMachine()
    {
        using var folder = new TempWritableFolder();
        var result = await sandbox.RunInSandboxAsync(
            sandbox.CreateRequest(
                "prod-critical",
                "/bin/sh",
                "-c",
                $"echo hello >{folder.Path}/note; echo no >{folder.Path}/../other; cat {folder.Path}/note"
            ) with
            {
                Writable = [folder.Path],
            }
        );
        result.Output.ShouldBe("hello\n");
        File.ReadAllText(folder.Path + "/note").ShouldBe("hello\n");
        File.Exists(Path.Combine(Path.GetDirectoryName(folder.Path)!, "other")).ShouldBeFalse();
    }

    [Fact]
    public async Task Sandbox_WritablePathUnderVarTmp_PersistsWritesOnMachine()
    {
        var folder = Directory.CreateDirectory($"/var/tmp/cavra-writable-{Guid.NewGuid():N}").FullName;
        try
        {
            var request = sandbox.CreateRequest("prod-standard", "/bin/sh", "-c", $"touch /var/tmp/scratch && echo hello >{folder}/note");

            var result = await sandbox.RunInSandboxAsync(request with { Writable = [folder] });

            result.ExitCode.ShouldBe(0, result.Error);
            File.ReadAllText(folder + "/note").ShouldBe("hello\n");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task Sandbox_CredentialFile_IsVisibleOnlyToItsStep()
    {
        var request = sandbox.CreateRequest(
            "prod-critical",
            "/bin/sh",
            "-c",
            "cat /run/cavra/credentials/cred-x; stat -c ' %a' /run/cavra/credentials/cred-x"
        );
        var result = await sandbox.RunInSandboxAsync(request with { Credentials = [new CredentialFile("cred-x", "top secret"u8.ToArray())] });
        result.Output.ShouldBe("top secret 400\n");
        (await sandbox.RunInSandboxAsync("prod-critical", "ls", "/run/cavra/credentials")).ExitCode.ShouldNotBe(0);
    }

    [Fact]
    public async Task E03_Sandbox_CredentialVariable_IsNotInLauncherProcesses()
    {
        var request = sandbox.CreateRequest("prod-critical", "sleep", "20");
        var process = await sandbox.Launcher.StartSandboxAsync(
            request with
            {
                Environment = request.Environment.Add("PGPASSWORD", "hidden-value"),
            },
            CancellationToken.None
        );
        var initPid = process.InitPid!.Value;
        var launcherPid = int.Parse(File.ReadAllLines($"/proc/{initPid}/status").First(line => line.StartsWith("PPid:", StringComparison.Ordinal))[5..]);
        foreach (var pid in new[] { initPid, launcherPid })
            foreach (var file in new[] { "environ", "cmdline" })
                File.ReadAllText($"/proc/{pid}/{file}").ShouldNotContain("hidden-value");
        process.Kill();
        (await process.Completion.WaitAsync(SandboxFixture.WaitTimeout)).AllProcessesExited.ShouldBeTrue();
        await process.Output.DisposeAsync();
        await process.Error.DisposeAsync();
    }

    [Theory]
    [InlineData("relative")]
    [InlineData("/")]
    [InlineData("/etc")]
    [InlineData("/usr/local")]
    [InlineData("/proc/sys")]
    [InlineData("/tmp/../etc")]
    [InlineData("/tmp//x")]
    [InlineData("/tmp/")]
    [InlineData("/tmp")]
    [InlineData("/var/tmp")]
    [InlineData("/work")]
    [InlineData("/no/such/folder")]
    [InlineData("/home")]
    [InlineData("/var")]
    [InlineData("/var/lib/docker/volumes")]
    [InlineData("/var/spool/cron")]
    [InlineData("/run/systemd/private")]
    [InlineData("/srv/app/.ssh")]
    [InlineData("/dev/null")]
    public void ValidatePath_InvalidOrSystemPath_RejectsIt(string path) => new WritablePathValidator([]).ValidatePath(path).ShouldNotBeNull();

    [Fact]
    public void ValidatePath_SymlinkOrWorkerData_RejectsIt()
    {
        using var folder = new TempWritableFolder();
        Directory.CreateDirectory(folder.Path + "/real/inner");
        Directory.CreateSymbolicLink(folder.Path + "/link", folder.Path + "/real");
        var validator = new WritablePathValidator([folder.Path + "/real"]);
        validator.ValidatePath(folder.Path + "/link/inner").ShouldNotBeNull().ShouldContain("symbolic link");
        validator.ValidatePath(folder.Path + "/real").ShouldNotBeNull();
        validator.ValidatePath(folder.Path + "/real/inner").ShouldNotBeNull();
        validator.ValidatePath(folder.Path).ShouldNotBeNull();
        new WritablePathValidator([]).ValidatePath(folder.Path + "/real/inner").ShouldBeNull();
    }

    [Fact]
    public void ValidatePath_FolderContainsSshKeys_RejectsIt()
    {
        using var home = new TempWritableFolder();
        new WritablePathValidator([]).ValidatePath(home.Path).ShouldBeNull();
        Directory.CreateDirectory(home.Path + "/.ssh");
        new WritablePathValidator([]).ValidatePath(home.Path).ShouldNotBeNull().ShouldContain("keys");
    }

    [Fact]
    public void ValidatePath_UnixSocket_RejectsIt()
    {
        using var folder = new TempWritableFolder();
        using var socket = new System.Net.Sockets.Socket(
            System.Net.Sockets.AddressFamily.Unix,
            System.Net.Sockets.SocketType.Stream,
            System.Net.Sockets.ProtocolType.Unspecified
        );
        socket.Bind(new System.Net.Sockets.UnixDomainSocketEndPoint(folder.Path + "/door"));
        new WritablePathValidator([]).ValidatePath(folder.Path + "/door").ShouldNotBeNull().ShouldContain("neither a directory nor a file");
    }

    [Fact]
    public async Task KillByLabel_OrphanedSandbox_KillsIt()
    {
        var label = "cavra-test-orphan-" + Guid.NewGuid().ToString("N");
        var process = await sandbox.Launcher.StartSandboxAsync(sandbox.CreateRequest("dev-flex", "sleep", "60") with { Label = label }, CancellationToken.None);
        process.Release();
        OrphanedSandboxKiller.KillByLabel(label).ShouldBeGreaterThan(0);
        (await process.Completion.WaitAsync(SandboxFixture.WaitTimeout)).ShouldBe(new SandboxExitStatus(null, true));
        OrphanedSandboxKiller.KillByLabel(label).ShouldBe(0);
        await process.Output.DisposeAsync();
        await process.Error.DisposeAsync();
    }

    [Fact]
    public async Task Sandbox_KilledBeforeRelease_NeverRunsCommand()
    {
        var request = sandbox.CreateRequest("dev-flex", "touch", "/work/ran");
        var process = await sandbox.Launcher.StartSandboxAsync(request, CancellationToken.None);
        process.Kill();
        await process.Completion.WaitAsync(SandboxFixture.WaitTimeout);
        File.Exists(Path.Combine(request.WorkFolder, "ran")).ShouldBeFalse();
        await process.Output.DisposeAsync();
        await process.Error.DisposeAsync();
    }

    private sealed class TempWritableFolder : IDisposable
    {
        internal string Path { get; } = Directory.CreateTempSubdirectory("cavra-writable-").FullName;

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }
}
