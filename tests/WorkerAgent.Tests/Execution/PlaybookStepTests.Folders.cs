using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed partial class PlaybookStepTests
{
    [SshHostsFact]
    public async Task Playbook_InstalledRequirements_AreFoundDespiteConfiguredSearchPaths()
    {
        var folder = CreateFolder(("ansible.cfg", "[defaults]\nroles_path = ./own ; local roles\n"), ("own/base/tasks/main.yml", "- debug: {msg: own}"));
        var installed = CreateFolder(("requirements/roles/web/tasks/main.yml", "- debug: {msg: from a role}"),
            ("requirements/collections/ansible_collections/example/tools/roles/db/tasks/main.yml", "- debug: {msg: from a collection}"));

        var (result, observer) = await RunPlaybookAsync(
            "[{hosts: web-1, gather_facts: false, roles: [base, web, example.tools.db]}]", ["site.yml"], folder: folder,
            configureStep: step => HostStepFactory.AddFolder(step, folder, installed));

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        observer.GetText("stdout").ShouldContain("from a collection");
    }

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
