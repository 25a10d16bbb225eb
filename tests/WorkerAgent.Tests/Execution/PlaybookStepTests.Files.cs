using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

// Playbooks that copy files from and to their hosts.
public sealed partial class PlaybookStepTests
{
    /// <summary>The command that the synchronize module builds. The module itself is not part of ansible-core.</summary>
    private const string RsyncPlay = """
        - hosts: web-1
          gather_facts: false
          vars: {target: "{{ hostvars[inventory_hostname] }}"}
          tasks:
            - delegate_to: localhost
              command:
                argv: [rsync, --archive, "--out-format=%i %n",
                       "--rsh=ssh -S none -o Port={{ target.ansible_port }} -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null",
                       "{{ playbook_dir }}/app/", "{{ target.ansible_user }}@{{ target.ansible_host }}:/tmp/release/"]
              register: copied
            - debug: {msg: "copied {{ copied.stdout_lines | select('search', 'version') | list | length }}"}
        """;

    [SshHostsFact]
    public async Task Playbook_FetchesAndDeletesFile_SavesItAsArtifact()
    {
        const string Play = """
            - hosts: web
              gather_facts: false
              tasks:
                - raw: "{ hostname; seq 100000; } >/tmp/export.csv; echo key >/tmp/private"
                - fetch: {src: /tmp/export.csv, dest: saved/}
                - {fetch: {src: /tmp/private, dest: saved/}, no_log: true}
                - file: {path: /tmp/export.csv, state: absent}
            """;
        var orchestrator = new OrchestratorStandIn();

        // A credential in the environment must not reach the pipe on which the worker answers.
        var (result, observer) = await RunPlaybookAsync(Play, ["site.yml"], configureStep: step =>
            AddUploader(UseProdSandbox(step), orchestrator) with { SecretEnvironment = [new SecretVariable("TOKEN", "unused"u8.ToArray())] });

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        foreach (var host in new[] { "web-1", "web-2" })
        {
            var file = GetResult(observer, host).KeptFiles.ShouldHaveSingleItem();
            file.Name.ShouldBe($"saved/{host}/tmp/export.csv");
            Encoding.UTF8.GetString(orchestrator.Artifacts[file.Sha256].ToArray()).ShouldBe($"{host}\n{string.Join('\n', Enumerable.Range(1, 100000))}\n");
        }

        observer.GetText("stderr").ShouldMention("no_log ... not saved");
    }

    [SshHostsTheory]
    [InlineData(1, 3, "the available space is 3 bytes")]
    [InlineData(KeptFile.MaxFiles + 1, 100, "at most 20 files for each host")]
    public async Task Playbook_FetchedFileCannotBeSaved_StopsBeforeTheOriginalIsDeleted(int copies, long maxBytes, string expectedError)
    {
        const string Play = """
            - hosts: web-1
              gather_facts: false
              tasks:
                - raw: echo only copy >/tmp/original
                - block:
                    - {fetch: {src: /tmp/original, dest: "copy-{{ item }}", flat: true}, loop: "{{ range(copies | int) | list }}", ignore_errors: true}
                  always:
                    - raw: rm /tmp/original
            """;

        var (result, _) = await RunPlaybookAsync(Play, ["site.yml", "-e", $"copies={copies}"], [hostFixture.CreatePlannedWebHosts()[0]],
            configureStep: step => AddUploader(step, new OrchestratorStandIn { MaxArtifactBytes = maxBytes }));

        result.Detail.ShouldNotBeNull().ShouldContain(expectedError);
        result.Outcome.ShouldBe(StepOutcome.Failed);
        (await hostFixture.Hosts.RunCommandAsync("web-1", "cat /tmp/original")).Output.ShouldBe("only copy\n");
    }

    [SshHostsFact]
    public async Task Playbook_Rsync_UsesTheHostsKeysAndCopiesChangedFilesOfTheSameSize()
    {
        TestPrograms.RequireInUsr("/usr/bin/rsync");
        var web = hostFixture.CreatePlannedWebHosts()[0];

        foreach (var (version, expectedOutput) in new[] { ("1.0", "copied 1"), ("1.1", "copied 1"), ("1.1", "copied 0") })
        {
            var (result, observer) = await RunPlaybookAsync(
                RsyncPlay, ["site.yml"], [web], folder: CreateFolder(("app/version", version)), configureStep: UseProdSandbox);

            result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
            observer.GetText("stdout").ShouldContain(expectedOutput);
            (await hostFixture.Hosts.RunCommandAsync("web-1", "cat /tmp/release/version")).Output.ShouldBe(version);
        }

        var (refused, output) = await RunPlaybookAsync(
            RsyncPlay, ["site.yml"], [web with { HostKeys = [hostFixture.OtherHostKey] }], folder: CreateFolder(("app/version", "2.0")));

        refused.Outcome.ShouldBe(StepOutcome.Failed);
        output.GetText("stdout").ShouldContain("Host key verification failed");
    }

    /// <summary>Uses the sandbox of prod, unless this machine lacks the control groups for it.</summary>
    private StepExecution UseProdSandbox(StepExecution step) =>
        sandbox.HasCgroups ? step with { Profile = SandboxProfile.FindByName("prod-standard")! } : step;

    private static StepExecution AddUploader(StepExecution step, OrchestratorStandIn orchestrator) => step with
    {
        Uploader = new ArtifactUploader(new InMemoryOrchestratorClient(orchestrator), new SessionId(1), [], step.WorkFolder + "-kept", TimeProvider.System),
    };
}
