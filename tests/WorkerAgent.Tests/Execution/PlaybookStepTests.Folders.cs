using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed partial class PlaybookStepTests
{
    [SshHostsFact]
    public async Task SshStep_WithFolder_RunsInACopyOnTheHost()
    {
        var step = HostStepFactory.CreateSshStep(
            [hostFixture.CreatePlannedWebHosts()[0]], ["sh", "show.sh"], sandbox.CreateWorkFolder(), await File.ReadAllBytesAsync(hostFixture.Hosts.KeyFile));
        step = HostStepFactory.AddFolder(
            step with { Planned = step.Planned! with { WorkingDirectory = StepFolder.CopyPath + "/bin" } },
            CreateFolder(("bin/show.sh", "cat ../conf/a.conf; pwd >/tmp/copy-path"), ("conf/a.conf", "from the folder\n")));
        var observer = new RecordingStepObserver();

        var result = await sandbox.CreateExecutor().RunStepAsync(step, observer, CancellationToken.None);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail + result.StderrTail);
        observer.GetText("stdout").ShouldBe("from the folder\n");
        (await hostFixture.Hosts.RunCommandAsync("web-1", "test -s /tmp/copy-path && ! test -e $(cat /tmp/copy-path)")).ExitCode.ShouldBe(0);
    }
}
