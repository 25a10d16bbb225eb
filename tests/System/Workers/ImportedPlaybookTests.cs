using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Imports an AWX job template as the authoring guide describes, and runs it on a host that accepts only certificates.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class ImportedPlaybookTests(DefaultInstallationFixture fixture) : IDisposable
{
    private const string AwxExport = """
        {
          "projects": [{"name": "P", "scm_type": "git", "scm_url": "https://git.example.org/p.git", "scm_branch": ""}],
          "inventory": [{"name": "Prod", "kind": "", "variables": "", "related": {"hosts": [{"name": "awx-web", "variables": ""}], "groups": []}}],
          "job_templates": [{
            "name": "T", "project": {"name": "P", "type": "project"}, "playbook": "site.yml", "inventory": {"name": "Prod", "type": "inventory"},
            "become_enabled": true, "timeout": 600, "survey_enabled": true,
            "related": {"survey_spec": {"spec": [{"variable": "names", "type": "multiselect", "required": true, "choices": ["a", "b", "c"], "default": ""}]}}
          }]
        }
        """;

    private const string Playbook = """
        - hosts: all
          tasks:
            - {name: The list, copy: {content: "{{ names | join('+') }} at {{ inventory_hostname }}\n", dest: /etc/imported}}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-awx-").FullName;

    [SshHostsFact]
    public async Task RunbookImport_AwxTemplate_RunsOnCertificateOnlyHost()
    {
        const string SshdConfig = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub";
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("awx-web") { ExtraSshdConfig = SshdConfig, Sudoers = "deploy ALL=(ALL) NOPASSWD: ALL" });
        var (installation, client) = (fixture.Processes, fixture.Client);
        await using var trustingHost = await CaTrustingHost.AddToInventoryAsync(installation, hosts["awx-web"], "inventory_prod");
        await File.WriteAllTextAsync(Path.Combine(_folder, "awx.json"), AwxExport);

        await SystemTestCliRunner.RunSuccessfulCommandAsync(installation, _folder, "runbook", "import", "awx.json", "--out", "made");
        var playbooks = Directory.CreateDirectory(Path.Combine(_folder, "made", "p"));
        await File.WriteAllTextAsync(Path.Combine(playbooks.FullName, "site.yml"), Playbook);
        await SystemTestCliRunner.RunSuccessfulCommandAsync(installation, _folder, "runbook", "apply", "made/rb-t.yaml", "--as", "admin");
        var sessionId = await client.StartSessionAsync("AWX-1", "rb-t", "dev-flex", new JsonObject { ["names"] = new JsonArray("a", "c") });
        var approvalRequest = (await client.WaitForEventAsync(sessionId, "approval.requested"))[^1];
        await client.ApproveStepAsync(sessionId, 1);
        var events = await client.WaitForEndAsync(sessionId);

        approvalRequest["payload"]!["step_numbers"]!.ToJsonString().ShouldBe("[1]");
        (await client.GetSessionAsync(sessionId)).ToJsonString().ShouldMention("any command as deploy");
        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", string.Join('\n', events.TakeLast(6).Select(e => e.ToJsonString())));
        (await File.ReadAllTextAsync(Path.Combine(hosts["awx-web"].Root, "etc/imported"))).ShouldBe("a+c at awx-web\n");
        (await File.ReadAllTextAsync(Path.Combine(hosts["awx-web"].Root, "var/log/auth.log"))).ShouldContain("ticket=AWX-1 (serial ");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
