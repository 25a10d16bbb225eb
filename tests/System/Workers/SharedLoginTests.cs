using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Runs <c>cavra do</c> against a real SSH server and checks which commands share a login. See docs/adr/0039.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class SharedLoginTests(DefaultInstallationFixture fixture)
{
    private const string SshdConfig = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u";

    private readonly SharedLoginDriver _driver = new(fixture.Processes.Data);

    [SshHostsFact]
    public async Task RepeatedCommands_ShareLoginOnlyWithinLimits_AndAuditListsAllOfThem()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("shared") { ExtraSshdConfig = SshdConfig });
        var machine = hosts["shared"];
        await _driver.PutKeyAsync("cred-shared", hosts.KeyFile);
        await _driver.PutKeyAsync("cred-replaced", hosts.KeyFile);
        await _driver.AddHostAsync("shared", machine, "cred-shared");
        await _driver.AddHostAsync("shared.moved", machine, "cred-shared");
        await _driver.AddHostAsync("shared.rekeyed", machine, "cred-replaced");
        await _driver.RunCliAsync("investigate", "SHARE-1", "--env", "dev");
        await _driver.RunCliAsync("investigate", "SHARE-2", "--env", "dev");

        var first = await _driver.GetPortAsync("SHARE-1", "shared");
        (await _driver.GetPortAsync("SHARE-1", "shared")).ShouldBe(first);
        var otherUser = await _driver.GetPortAsync("SHARE-1", "shared", "operator2");
        int[] ending = await Task.WhenAll(
            _driver.GetPortAsync("SHARE-2", "shared"),
            _driver.GetPortAsync("SHARE-1", "shared.moved"),
            _driver.GetPortAsync("SHARE-1", "shared.rekeyed"));
        int[] open = [first, otherUser, .. ending];
        SshConnectionProbe.ListClientPorts(machine.Address).ShouldBe(open, ignoreOrder: true);

        await _driver.RunCliAsync("investigate", "SHARE-2", "--close", "done");
        await _driver.AddHostAsync("shared.moved", machine, "cred-shared", "--replace", "--port", "2222");
        await _driver.PutKeyAsync("cred-replaced", hosts.KeyFile);
        await SshConnectionProbe.WaitUntilClosedAsync(machine.Address, ending);
        (await _driver.GetPortAsync("SHARE-1", "shared")).ShouldBe(first);

        var sharedRunCounts = (await AuditLoginsAsync(machine))
            .Where(login => login!["ticket_id"]!.GetValue<string>().StartsWith("SHARE-", StringComparison.Ordinal))
            .Select(login => login!["shared_by"]!.AsArray().Count);
        sharedRunCounts.ShouldBe([3, 0, 0, 0, 0], ignoreOrder: true);

        await using (await CaTrustingHost.AddToInventoryAsync(fixture.Processes, machine with { Name = "trusting" }))
            (await _driver.GetPortAsync("SHARE-1", "trusting")).ShouldNotBe(await _driver.GetPortAsync("SHARE-1", "trusting"));

        foreach (var name in new[] { "shared", "shared.moved", "shared.rekeyed" }) await _driver.RunCliAsync("host", "remove", name, "--as", "admin");
        await _driver.RunCliAsync("investigate", "SHARE-1", "--close", "done");
        await StoredHistoryChecker.AssertHistoryValidAsync(fixture.Processes.Dev.Database);
    }

    [SshHostsFact]
    public async Task SharedLogin_CredentialReplacedOrRemoved_IsClosedAndNotUsedAgain()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("revoked"));
        var machine = hosts["revoked"];
        await _driver.PutKeyAsync("cred-revoked", hosts.KeyFile);
        await _driver.AddHostAsync("revoked", machine, "cred-revoked");
        await _driver.RunCliAsync("investigate", "REVOKE-1", "--env", "dev");
        var beforeReplacement = await _driver.OpenSharedLoginAsync("REVOKE-1", "revoked");

        // The key stays the same, so only the credential's version prevents reuse until a heartbeat closes the login.
        await _driver.PutKeyAsync("cred-revoked", hosts.KeyFile);
        var beforeRemoval = await _driver.OpenSharedLoginAsync("REVOKE-1", "revoked");
        beforeRemoval.ShouldNotBe(beforeReplacement);
        await SshConnectionProbe.WaitUntilClosedAsync(machine.Address, beforeReplacement);
        SshConnectionProbe.ListClientPorts(machine.Address).ShouldBe([beforeRemoval]);

        await _driver.RunCliAsync("credential", "remove", "cred-revoked");
        (await _driver.RunFailingCommandAsync("REVOKE-1", "revoked")).ShouldContain("cred-revoked");
        await SshConnectionProbe.WaitUntilClosedAsync(machine.Address, beforeRemoval);

        await _driver.RunCliAsync("host", "remove", "revoked", "--as", "admin");
        await _driver.RunCliAsync("investigate", "REVOKE-1", "--close", "done");
    }

    private async Task<JsonArray> AuditLoginsAsync(SshHost machine)
    {
        // Ignore the exit code: other tests of this installation make logins that no run explains.
        var (_, report) = await SystemTestCliRunner.RunCommandAsync(
            fixture.Processes, fixture.Processes.Data.Root, "host", "audit", "--since", "1h", "-o", "json", machine.Root + "/var/log/secure");
        return JsonNode.Parse(report)!["items"]!.AsArray();
    }
}
