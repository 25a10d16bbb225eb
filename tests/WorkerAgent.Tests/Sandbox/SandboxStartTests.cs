using System.Diagnostics;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Tests failures and attacks that can occur between a sandbox request and the start of its command.</summary>
public sealed class SandboxStartTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    [Fact]
    public async Task StartSandbox_OptionInjectionInRequest_Throws()
    {
        var request = sandbox.CreateRequest("dev-flex", "true");
        SandboxRequest[] hostileRequests =
        [
            request with { Environment = request.Environment.Add("X", "a\0--bind\0/\0/host") },
            request with { Environment = request.Environment.Add("X=Y", "a") },
            request with { Environment = request.Environment.Add("", "a") },
            request with { Argv = ["true", "a\0b"] },
            request with { Argv = [] },
            request with { Cwd = "/work\0--bind\0/\0/host" },
            request with { Cwd = "work" },
            request with { Writable = ["/tmp\0--bind\0/\0/host"] },
            request with { Credentials = [new CredentialFile("../../etc/passwd", default)] },
            request with { Credentials = [new CredentialFile("a\0b", default)] },
        ];
        foreach (var hostileRequest in hostileRequests)
            (await Should.ThrowAsync<SandboxException>(
                () => sandbox.Launcher.StartSandboxAsync(hostileRequest, CancellationToken.None))).Control.ShouldBe("start");
    }

    [Fact]
    public async Task StartSandbox_PathReplacedBySymlinkAfterValidation_Throws()
    {
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder.Path + "/inner");
        var path = folder.Path + "/given";
        Directory.CreateDirectory(path);
        new WritablePathValidator([]).ValidatePath(path).ShouldBeNull();
        // Anyone who can write to the parent folder can replace the path after it was validated.
        Directory.Delete(path);
        Directory.CreateSymbolicLink(path, "/etc");
        var error = await Should.ThrowAsync<SandboxException>(() =>
            sandbox.Launcher.StartSandboxAsync(sandbox.CreateRequest("dev-flex", "true") with { Writable = [path] }, CancellationToken.None)
        );
        error.Control.ShouldBe("files");
    }

    [Fact]
    public async Task StartSandbox_Cancelled_LeavesNoProcesses()
    {
        var label = "cavra-test-cancel-" + Guid.NewGuid().ToString("N");
        using var cancellation = new CancellationTokenSource();
        await cancellation.CancelAsync();
        await Should.ThrowAsync<SandboxException>(() =>
            sandbox.Launcher.StartSandboxAsync(sandbox.CreateRequest("dev-flex", "sleep", "60") with { Label = label }, cancellation.Token)
        );
        CountProcessesWithLabel(label).ShouldBe(0);
    }

    [Fact]
    public async Task KillAndRelease_AfterExit_HaveNoEffect()
    {
        var process = await sandbox.Launcher.StartSandboxAsync(sandbox.CreateRequest("dev-flex", "true"), CancellationToken.None);
        process.Kill();
        (await process.Completion.WaitAsync(SandboxFixture.WaitTimeout)).AllProcessesExited.ShouldBeTrue();
        // Reuse the descriptor numbers of the exited sandbox for other files.
        var otherFiles = Enumerable.Range(0, 64).Select(_ => File.OpenRead("/dev/null")).ToList();
        process.Release();
        process.Kill();
        otherFiles.ForEach(file => file.Dispose());
        await process.Output.DisposeAsync();
        await process.Error.DisposeAsync();
    }

    [Fact]
    public void SpawnProcess_NulInArgument_Throws() =>
        Should.Throw<ArgumentException>(() => PosixSpawnInvoker.SpawnProcess("/bin/true", ["true", "a\0b"], [], [], new ThreadIdentityScope()));

    [Fact]
    public async Task StartSandbox_RootWorker_RunsStepAsUnprivilegedUser()
    {
        var process = await sandbox.Launcher.StartSandboxAsync(sandbox.CreateRequest("prod-critical", "sleep", "30"), CancellationToken.None);
        process.Release();
        var status = File.ReadAllLines($"/proc/{process.InitPid}/status");
        foreach (var field in new[] { "Uid:", "Gid:" })
            status.Single(line => line.StartsWith(field, StringComparison.Ordinal)).Split('\t')[1..].ShouldAllBe(id => id != "0");
        status.Single(line => line.StartsWith("Groups:", StringComparison.Ordinal)).ShouldNotContain(" 0 ");
        process.Kill();
        await process.Completion.WaitAsync(SandboxFixture.WaitTimeout);
        await process.Output.DisposeAsync();
        await process.Error.DisposeAsync();
    }

    [Fact]
    public async Task Sandbox_WritableFolder_HasOnlyFolderOwnersAccess()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root: it creates files of other users");
        foreach (var owner in new[] { 0, 12345 })
        {
            using var folder = new TemporaryFolder();
            var otherUsersFile = folder.Path + "/others";
            File.WriteAllText(otherUsersFile, "theirs");
            File.SetUnixFileMode(otherUsersFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            LibC.ChangeOwner(otherUsersFile, 4711, 4711).ShouldBe(0);
            LibC.ChangeOwner(folder.Path, owner, owner).ShouldBe(0);
            var script =
                $"id -u; echo x >{folder.Path}/made && echo made; cat {folder.Path}/others 2>/dev/null || echo closed; chmod 4755 {folder.Path}/made 2>/dev/null || echo no setuid";
            var result = await sandbox.RunInSandboxAsync(sandbox.CreateRequest("prod-standard", "/bin/sh", "-c", script) with { Writable = [folder.Path] });
            result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .ShouldBe([$"{BubblewrapArgumentBuilder.SandboxUserId}", "made", "closed", "no setuid"]);
            LinuxFileStatus.FromPath(folder.Path + "/made").UserId.ShouldBe(owner);
            File.GetUnixFileMode(folder.Path + "/made").ShouldNotBe(UnixFileMode.SetUser);
        }
    }

    [Theory]
    [InlineData("touch /work/f; chmod 4755 /work/f")]
    [InlineData("touch /work/f; chmod g+s /work/f")]
    [InlineData("perl -e 'use Fcntl; sysopen(F, \"/work/f\", O_CREAT|O_WRONLY, 04755) or exit 1'")]
    [InlineData("perl -e '$p = \"/work/f\"; syscall(85, $p, 04755) == -1 and exit 1'")]
    [InlineData("perl -e '$p = \"/work\"; syscall(452, -100, $p, 06755, 0) == -1 and exit 1'")]
    public async Task E08_Sandbox_CreatingSetuidFile_IsDenied(string script)
    {
        var request = sandbox.CreateRequest("prod-critical", "/bin/sh", "-c", script);
        (await sandbox.RunInSandboxAsync(request)).ExitCode.ShouldBe(1);
        foreach (var path in Directory.EnumerateFileSystemEntries(request.WorkFolder))
            (File.GetUnixFileMode(path) & (UnixFileMode.SetUser | UnixFileMode.SetGroup)).ShouldBe(UnixFileMode.None);
    }

    /// <summary>Language runtimes read their settings from /etc, and a step sees only part of /etc.</summary>
    [Fact]
    public async Task Sandbox_InstalledLanguageRuntimes_StartSuccessfully()
    {
        List<string[]> programs =
        [
            ["/usr/bin/perl", "-MNet::Config", "-e", "print 'here'"],
            ["/usr/bin/python3", "-c", "import ssl; ssl.create_default_context(); print('here')"],
        ];
        programs = [.. programs.Where(program => File.Exists(program[0]))];
        if (Directory.Exists("/usr/lib/jvm"))
            programs.AddRange(Directory.EnumerateDirectories("/usr/lib/jvm").Select(home => home + "/bin/java").Where(File.Exists)
                .Select(java => new[] { java, "-Xshare:auto", "-XshowSettings:security:properties", "-version" }));
        programs.ShouldNotBeEmpty();
        foreach (var program in programs)
        {
            var result = await sandbox.RunInSandboxAsync("dev-flex", program);
            result.ExitCode.ShouldBe(0, $"{program[0]}: {result.Output}{result.Error}");
        }
    }

    [Fact]
    public async Task E03_Sandbox_CoreLimit_IsPinnedToOne()
    {
        // With a limit of 0, the kernel would still pipe the dump to the `core_pattern` handler. A step must not be able to change the
        // limit from 1 to 0.
        var result = await sandbox.RunInSandboxAsync("dev-flex", "/bin/sh", "-c", "ulimit -c 0; grep core /proc/self/limits | tr -s ' '");
        result.Output.ShouldStartWith("Max core file size 1 1 ");
    }

    [Fact]
    public async Task E03_Sandbox_SecretsOfOtherSteps_AreNotVisibleInProc()
    {
        var marker = "hidden-" + Guid.NewGuid().ToString("N");
        var request = sandbox.CreateRequest("dev-flex", "sleep", "30");
        var holder = await sandbox.Launcher.StartSandboxAsync(
            request with { Environment = request.Environment.Add("SECRET", marker) }, CancellationToken.None);
        holder.Release();
        // The brackets prevent grep from matching its own arguments.
        var result = await sandbox.RunInSandboxAsync(
            "dev-flex",
            "/bin/sh",
            "-c",
            $"cat /proc/*/environ /proc/*/cmdline 2>/dev/null | tr '\\0' '\\n' | grep -c SECRET[=]{marker}"
        );
        holder.Kill();
        await holder.Completion.WaitAsync(SandboxFixture.WaitTimeout);
        result.Output.ShouldBe("0\n");
        await holder.Output.DisposeAsync();
        await holder.Error.DisposeAsync();
    }

    [Fact]
    public async Task E10_Sandbox_DaemonHoldsPipes_IsKilledWhenCommandExits()
    {
        var result = await sandbox.RunInSandboxAsync(
            "prod-critical",
            "/bin/sh",
            "-c",
            "for i in 1 2 3; do (setsid sh -c 'setsid sleep 600 & exec sleep 600' &) ; done; echo main"
        );
        (result.ExitCode, result.Output).ShouldBe((0, "main\n"));
    }

    private static int CountProcessesWithLabel(string label) => Process.GetProcesses().Count(process =>
    {
        try
        {
            return File.ReadAllText($"/proc/{process.Id}/cmdline").StartsWith(label + "\0", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    });

    private sealed class TemporaryFolder : IDisposable
    {
        internal string Path { get; } = Directory.CreateTempSubdirectory("cavra-start-").FullName;

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }
}
