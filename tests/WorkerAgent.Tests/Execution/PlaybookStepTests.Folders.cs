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
    public async Task Playbook_CachedFolder_EachRunGetsAWritableFreshCopy()
    {
        const string Play = """
            - hosts: localhost
              gather_facts: false
              tasks:
                - raw: cat files/note; ls; grep -c ' /tmp/cavra-playbook/folder overlay ' /proc/mounts; echo new >files/note && mv files moved && rm ballast
                  register: found
                - debug: {msg: "{{ playbook_dir }} {{ found.stdout_lines | join(' ') }}"}
            """;
        Assert.SkipUnless(sandbox.SupportsOverlays, "overlays need control groups and bubblewrap 0.11 or later");
        var folder = CreateFolder(("site.yml", Play), ("files/note", "original\n"), ("ballast", new string('x', 2 << 20)));
        var step = await HostStepFactory.CacheFolderAsync(HostStepFactory.ConvertToPlaybook(
            HostStepFactory.CreateSshStep([hostFixture.CreatePlannedWebHosts()[0]], ["site.yml"], sandbox.CreateWorkFolder(), []), folder));

        for (var run = 0; run < 2; run++)
        {
            var observer = new RecordingStepObserver();
            var result = await sandbox.CreateExecutor().RunStepAsync(step, observer, CancellationToken.None);

            result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail + observer.GetText("stdout"));
            observer.GetText("stdout").ShouldContain("/tmp/cavra-playbook/folder original ballast files site.yml 1\n");
        }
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
