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

    [SshHostsFact]
    public async Task RepeatedCommands_ShareLoginOnlyWithinLimits_AndAuditListsAllOfThem()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("shared") { ExtraSshdConfig = SshdConfig });
        var machine = hosts["shared"];
        await PutKeyAsync("cred-shared", hosts.KeyFile);
        await PutKeyAsync("cred-replaced", hosts.KeyFile);
        await AddHostAsync("shared", machine, "cred-shared");
        await AddHostAsync("shared.moved", machine, "cred-shared");
        await AddHostAsync("shared.rekeyed", machine, "cred-replaced");
        await RunCliAsync("investigate", "SHARE-1", "--env", "dev");
        await RunCliAsync("investigate", "SHARE-2", "--env", "dev");

        var first = await GetPortAsync("SHARE-1", "shared");
        (await GetPortAsync("SHARE-1", "shared")).ShouldBe(first);
        var otherUser = await GetPortAsync("SHARE-1", "shared", "operator2");
        int[] ending = await Task.WhenAll(
            GetPortAsync("SHARE-2", "shared"), GetPortAsync("SHARE-1", "shared.moved"), GetPortAsync("SHARE-1", "shared.rekeyed"));
        int[] open = [first, otherUser, .. ending];
        SshConnectionProbe.ListClientPorts(machine.Address).ShouldBe(open, ignoreOrder: true);

        await RunCliAsync("investigate", "SHARE-2", "--close", "done");
        await AddHostAsync("shared.moved", machine, "cred-shared", "--replace", "--port", "2222");
        await PutKeyAsync("cred-replaced", hosts.KeyFile);
        await SshConnectionProbe.WaitUntilClosedAsync(machine.Address, ending);
        (await GetPortAsync("SHARE-1", "shared")).ShouldBe(first);

        var sharedRunCounts = (await AuditLoginsAsync(machine))
            .Where(login => login!["ticket_id"]!.GetValue<string>().StartsWith("SHARE-", StringComparison.Ordinal))
            .Select(login => login!["shared_by"]!.AsArray().Count);
        sharedRunCounts.ShouldBe([3, 0, 0, 0, 0], ignoreOrder: true);

        await using (await CaTrustingHost.AddToInventoryAsync(fixture.Processes, machine with { Name = "trusting" }))
            (await GetPortAsync("SHARE-1", "trusting")).ShouldNotBe(await GetPortAsync("SHARE-1", "trusting"));

        foreach (var name in new[] { "shared", "shared.moved", "shared.rekeyed" }) await RunCliAsync("host", "remove", name, "--as", "admin");
        await RunCliAsync("investigate", "SHARE-1", "--close", "done");
        await StoredHistoryChecker.AssertHistoryValidAsync(fixture.Processes.Dev.Database);
    }

    private async Task<JsonArray> AuditLoginsAsync(SshHost machine)
    {
        // Ignore the exit code: other tests of this installation make logins that no run explains.
        var (_, report) = await SystemTestCliRunner.RunCommandAsync(
            fixture.Processes, fixture.Processes.Data.Root, "host", "audit", "--since", "1h", "-o", "json", machine.Root + "/var/log/secure");
        return JsonNode.Parse(report)!["items"]!.AsArray();
    }

    private async Task<int> GetPortAsync(string ticket, string host, string user = "operator") =>
        int.Parse(await RunCliAsync("do", "--as", user, "--ticket", ticket, "--hosts", host, "-n", "--", "printenv SSH_CLIENT | cut -d ' ' -f 2"));

    private async Task PutKeyAsync(string credential, string keyFile)
    {
        using var admin = fixture.Processes.CreateClient("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(keyFile));
        key.Headers.ContentType = new("application/octet-stream");
        using var response = await admin.PutAsync(new Uri($"/api/v1/credentials/{credential}?scope=dev", UriKind.Relative), key);
        response.EnsureSuccessStatusCode();
    }

    private Task<string> AddHostAsync(string name, SshHost machine, string credential, params string[] options) => RunCliAsync(
    [
        "host", "add", name, "--as", "admin", "--address", machine.Address, "--user", machine.User, "--env", "dev", "--key", credential,
        "--host-key", machine.HostKey, .. options,
    ]);

    private Task<string> RunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(fixture.Processes, fixture.Processes.Data.Root, arguments);
}
