using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Imports an AWX job template as the authoring guide describes, and runs it on a host that accepts only certificates.</summary>
[Collection(UsualCollection.Name)]
public sealed class ImportedPlaybookTests(UsualInstallation usual) : IDisposable
{
    private const string Export = """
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

    private const string Play = """
        - hosts: all
          tasks:
            - {name: The list, copy: {content: "{{ names | join('+') }} at {{ inventory_hostname }}\n", dest: /etc/imported}}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-awx-").FullName;

    [SshHostsFact]
    public async Task TemplateOfAwx_RunsOnAHostThatTakesCertificatesOnly_AndTheApprovalSaysWhatTheseAllow()
    {
        const string Sshd = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub";
        await using var hosts = await SshHosts.Start(new SshHostSetup("awx-web") { Sshd = Sshd, Sudoers = "deploy ALL=(ALL) NOPASSWD: ALL" });
        var (installation, client) = (usual.Processes, usual.Client);
        await using var trusting = await TrustingHost.Add(installation, hosts["awx-web"], "inventory_prod");
        await File.WriteAllTextAsync(Path.Combine(_folder, "awx.json"), Export);

        await TypedClient.Type(installation, _folder, "runbook", "import", "awx.json", "--out", "made");
        var playbooks = Directory.CreateDirectory(Path.Combine(_folder, "made", "p"));
        await File.WriteAllTextAsync(Path.Combine(playbooks.FullName, "site.yml"), Play);
        await TypedClient.Type(installation, _folder, "runbook", "apply", "made/rb-t.yaml", "--as", "admin");
        var run = await client.Start("AWX-1", "rb-t", "dev-flex", new JsonObject { ["names"] = new JsonArray("a", "c") });
        var asked = (await client.FollowTo(run, "approval.requested"))[^1];
        await client.Approve(run, 1);
        var events = await client.FollowToEnd(run);

        asked["payload"]!["step_numbers"]!.ToJsonString().ShouldBe("[1]");
        (await client.Get(run)).ToJsonString().ShouldContain("with certificates that allow any command as deploy");
        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", string.Join('\n', events.TakeLast(6).Select(e => e.ToJsonString())));
        (await File.ReadAllTextAsync(Path.Combine(hosts["awx-web"].Root, "etc/imported"))).ShouldBe("a+c at awx-web\n");
        (await File.ReadAllTextAsync(Path.Combine(hosts["awx-web"].Root, "var/log/auth.log"))).ShouldContain("ticket=AWX-1 (serial ");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
