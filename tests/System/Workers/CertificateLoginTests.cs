using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Uses a host that trusts the installation's SSH CA and has no authorized key. See docs/guides/hosts.md.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class CertificateLoginTests(DefaultInstallationFixture fixture)
{
    private const string SshdConfig = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u";

    private const string Runbook = """
        runbook_id: rb-system-certificate
        title: Steps by certificate
        owner: sre
        environments: [dev]
        steps:
          - {name: Find, id: find, hosts: trusting, command: [hostname], outputs: [{name: host, pattern: '[a-z]+'}], confidence_score: 0.99}
          - {name: Root, hosts: trusting, become: root, command: [id, -un], confidence_score: 0.99}
          - name: Shown
            hosts: trusting
            preview: {command: [echo, three]}
            command: [touch, /tmp/three]
            confidence_score: 0.99
        """;

    [SshHostsFact]
    public async Task CertificateLogin_IssuedCertificates_AppearInHostAuthLog()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("trusting") { ExtraSshdConfig = SshdConfig, Sudoers = "deploy ALL=(root) NOPASSWD: ALL" });
        var (installation, client) = (fixture.Processes, fixture.Client);
        await using var trustingHost = await CaTrustingHost.AddToInventoryAsync(installation, hosts["trusting"]);
        await client.PutRunbookAsync("rb-system-certificate", Runbook);

        var events = await client.WaitForEndAsync(await client.StartSessionAsync("INC-7", "rb-system-certificate", "dev-flex"));

        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", string.Join('\n', events.TakeLast(4).Select(e => e.ToJsonString())));
        var issued = events.Where(e => e["event"]!.GetValue<string>() == "certificate.issued").Select(e => e["payload"]!).ToList();
        // A preview runs again right before its step, and saving the change for an undo takes two more calls.
        issued.Count.ShouldBe(7);
        var log = await File.ReadAllTextAsync(Path.Combine(hosts["trusting"].Root, "var/log/auth.log"));
        foreach (var payload in issued)
        {
            log.ShouldContain($"{payload["fingerprint"]} ID cavra run=");
            log.ShouldContain($"ticket=INC-7 (serial {payload["serial"]})");
        }
    }

    [SshHostsFact]
    public async Task HostAudit_KeyLoginOutsideCavra_IsTheOnlyUnexplainedLogin()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("trusting") { ExtraSshdConfig = SshdConfig, Sudoers = "deploy ALL=(root) NOPASSWD: ALL" });
        var (installation, client) = (fixture.Processes, fixture.Client);
        await using var trustingHost = await CaTrustingHost.AddToInventoryAsync(installation, hosts["trusting"]);
        await client.PutRunbookAsync("rb-host-logins", await File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, "runbooks/rb-host-logins.yaml")));

        await client.WaitForEndAsync(await client.StartSessionAsync("AUDIT-1", "rb-host-logins", "dev-flex", new() { ["hosts"] = "trusting" }));
        (await hosts.RunCommandAsync("trusting", "sudo id -un")).Output.ShouldBe("root\n");
        await client.WaitForEndAsync(await client.StartSessionAsync("AUDIT-2", "rb-host-logins", "dev-flex", new() { ["hosts"] = "trusting" }));

        var (exitCode, output) = await SystemTestCliRunner.RunCommandAsync(installation, installation.Data.Root, "host", "audit", "--since", "1h", "-o", "json");
        exitCode.ShouldBe(1, output);
        var itemsByAnswer = JsonNode.Parse(output)!["items"]!.AsArray().ToLookup(i => i!["answer"]!.GetValue<string>());
        itemsByAnswer["yes"].Select(i => i!["ticket_id"]!.GetValue<string>()).ShouldContain("AUDIT-1");
        var unexplained = itemsByAnswer["no"].ShouldHaveSingleItem()!;
        (unexplained["place"]!.GetValue<string>(), unexplained["requested_by"]!.GetValue<string>()).ShouldBe(("trusting", "deploy"));
        unexplained["why"]!.GetValue<string>().ShouldContain("as root: /usr/bin/id -un");
    }
}
