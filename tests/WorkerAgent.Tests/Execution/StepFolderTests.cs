using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Runs commands on the worker in a copy of the step's folder.</summary>
public sealed class StepFolderTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    [Theory]
    [InlineData("", "./run.sh", "/run/cavra/folder\noriginal\n")]
    [InlineData("/chart", "../run.sh", "/run/cavra/folder/chart\noriginal\n")]
    public async Task RunStep_WithFolder_EachCommandGetsAFreshCopy(string subdirectory, string program, string expected)
    {
        var folder = Directory.CreateDirectory(sandbox.CreateWorkFolder() + "-files/source").FullName;
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(folder + "/chart").FullName, "values"), "original\n");
        await File.WriteAllTextAsync(
            folder + "/run.sh", "#!/bin/sh -e\npwd\ncd /run/cavra/folder\ncat chart/values\necho changed >chart/values\nchmod 0 chart\n");
        File.SetUnixFileMode(folder + "/run.sh", UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        var step = HostStepFactory.CreateSshStep([], [program], sandbox.CreateWorkFolder(), []);
        var cwd = StepFolder.CopyPath + subdirectory;
        var planned = step.Planned! with { Connector = null, Hosts = default, Rollout = null, WorkingDirectory = cwd };
        step = HostStepFactory.AddFolder(step with { Planned = planned, Cwd = cwd, Credentials = [] }, folder);

        for (var attempt = 0; attempt < 2; attempt++)
        {
            var result = await sandbox.CreateExecutor().RunStepAsync(step, new RecordingStepObserver(), CancellationToken.None);
            (result.Outcome, result.StdoutTail).ShouldBe((StepOutcome.Succeeded, expected), result.Detail + result.StderrTail);
        }

        Directory.GetDirectories(Path.GetDirectoryName(folder)!).ShouldBe([folder]);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task MountUnpacked_NoMemoryLimitOrInvalidArchive_LeavesUnpackingToTheStep(bool hasCgroups, bool isValidArchive)
    {
        var step = HostStepFactory.AddFolder(HostStepFactory.CreateSshStep([], ["true"], sandbox.CreateWorkFolder(), []), sandbox.CreateWorkFolder());
        if (!isValidArchive)
            await File.WriteAllTextAsync(step.Files[0].SourcePath, "not an archive");
        step = await HostStepFactory.CacheFolderAsync(step);
        var launcher = hasCgroups
            ? sandbox.Launcher
            : new BubblewrapSandboxLauncher(sandbox.Launcher.ProgramPath, sandbox.CreateWorkFolder(), cgroups: null, sandbox.Launcher.User);

        var request = await new StepFolderUnpacker(launcher, TimeProvider.System)
            .TryMountUnpackedAsync(sandbox.CreateRequest("dev-flex", "true"), step, "/tmp/folder", CancellationToken.None);

        request.ShouldBeNull();
        Directory.GetDirectories(step.Files[0].Cached!.Root, "unpacked-*").ShouldBeEmpty();
    }
}
