using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.Testing.Vault;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Credentials;

/// <summary>Tests what operators and auditors see of runs that use a real Vault.</summary>
[Collection(VaultInstallationFixture.Name)]
public sealed class VaultSessionTests(VaultInstallationFixture fixture)
{
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(250));

    [RealVaultFact]
    public async Task LeaseRevocation_Fails_IsReportedUntilServerRevokesLease()
    {
        await fixture.Vault.CreateDatabaseRoleAsync(fixture.Target, "stuck", revocationSql: "DROP TABLE blocker; DROP ROLE \"{{name}}\"");
        await RunCliAsync("credential", "put", "cred-stuck", "--scope", "dev", "--vault-database", "database/stuck");
        var sessionId = await RunStepAsync("rb-stuck", "credentials: [cred-stuck]");
        var bundle = Path.Combine(fixture.Vault.Folder, "stuck.zip");
        await Poller.UntilAsync(async () => (await RunCliAsync("run", "show", sessionId)).Contains("blocker", StringComparison.Ordinal));
        await File.WriteAllBytesAsync(bundle, await fixture.DownloadAsAuditorAsync($"/api/v1/executions/{sessionId}/evidence"));

        string[][] commands = [["run", "watch", sessionId], ["run", "show", sessionId], ["credential", "leases", "--gaps"], ["evidence", "verify", bundle]];
        foreach (var command in commands)
            (await RunCliAsync(command)).ShouldMatch("(?s)cred-stuck.*\"blocker\"", string.Join(' ', command));
        await Poller.UntilAsync(async () =>
            Encoding.UTF8.GetString(await fixture.DownloadAsAuditorAsync("/metrics")).Contains("\ncredential_lease_gaps 1", StringComparison.Ordinal));

        // The server's own attempts report their reason too.
        await fixture.Vault.CreateDatabaseRoleAsync(fixture.Target, "stuck", revocationSql: "DROP TABLE obstacle; DROP ROLE \"{{name}}\"");
        await Poller.UntilAsync(async () => (await RunCliAsync("run", "show", sessionId)).Contains("obstacle", StringComparison.Ordinal));
        await fixture.Target.ExecuteAsync("CREATE TABLE obstacle ()");
        await Poller.UntilAsync(async () => !(await RunCliAsync("run", "show", sessionId)).Contains("warning", StringComparison.Ordinal));
        (await RunCliAsync("credential", "leases", "--run", sessionId)).ShouldMatch("cred-stuck.*revoked");
    }

    [RealVaultFact]
    public async Task Query_VaultDatabaseRole_LogsInAsGeneratedUserAndRevokesIt()
    {
        var target = new Npgsql.NpgsqlConnectionStringBuilder(fixture.Target.OwnerConnectionString);
        using var proxy = new UnixSocketTcpProxy($"{target.Host}/.s.PGSQL.{target.Port}");
        await RunCliAsync("credential", "put", "cred-reads", "--scope", "dev", "--vault-database", "database/" + fixture.DatabaseRole);
        await RunCliAsync("db", "add", "leased", "--env", "dev", "--url", $"postgresql://127.0.0.1:{proxy.Port}/{target.Database}", "--read-credential", "cred-reads", "--auto-approve-reads");

        (await RunCliAsync("sql", "leased", "SELECT current_user")).ShouldContain("v-approle-" + fixture.DatabaseRole);

        await Poller.UntilAsync(async () => (await fixture.ListDatabaseUsersAsync()).Count == 0);
    }

    [RealVaultFact]
    public async Task RunPreview_VaultSealed_WarnsOnlyIfRunNeedsVault()
    {
        await PutRunbookAsync("rb-needs-vault", "credentials: [cred-kv]");
        await PutRunbookAsync("rb-no-vault", "credentials: [cred-local]");
        (await RunCliAsync("run", "preview", "rb-needs-vault")).ShouldNotContain("needs Vault");
        await fixture.Vault.SealAsync();
        try
        {
            (await RunCliAsync("run", "preview", "rb-needs-vault")).ShouldMatch("warning: This run needs Vault for cred-kv.*sealed");
            (await RunCliAsync("run", "preview", "rb-no-vault")).ShouldNotContain("needs Vault");
        }
        finally
        {
            await fixture.Vault.UnsealAsync();
        }
    }

    [RealVaultFact]
    public async Task VaultReadsControl_ReadWithCopiedCorrelationId_IsFlagged()
    {
        await fixture.Vault.PutKvSecretAsync("team/shop", "db", "password", "planted-shop-value", version: 1);
        await RunCliAsync("credential", "put", "cred-shop", "--scope", "dev", "--vault-mount", "team/shop", "--vault-kv", "team/shop/db#password");
        var sessionId = await RunStepAsync("rb-shop", "credentials: [cred-shop, cred-db]");
        (await RunVaultReadsControlAsync(0)).Where(item => item["session_id"]!.ToString() == sessionId).Select(item => (string?)item["place"])
            .ShouldBe(["team/shop/db", "database/creds/" + fixture.DatabaseRole]);
        var genuine = fixture.Vault.ReadAuditResponses().Last(entry => (string?)entry["request"]!["path"] == "team/shop/db");

        await fixture.Vault.SendAsync(HttpMethod.Get, "team/shop/db", correlationId: RealVaultFixture.GetCorrelationId(genuine));

        var exception = (await RunVaultReadsControlAsync(1)).Single(item => (string?)item["answer"] == "no");
        ((string)exception["why"]!).ShouldMention($"run {sessionId} ... did not record");
    }

    [RealVaultFact]
    public async Task SshCertificate_SignedByVault_CorrelatesWithAuditLog()
    {
        Assert.SkipWhen(SshHostsFactAttribute.SkipReason.Value is not null, SshHostsFactAttribute.SkipReason.Value ?? "");
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("trusting") { ExtraSshdConfig = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub" });
        await AddTrustingHostAsync(hosts["trusting"]);

        var sessionId = await RunStepAsync("rb-vault-ssh", "hosts: trusting");

        var events = await fixture.Client.WaitForEndAsync(long.Parse(sessionId, CultureInfo.InvariantCulture));
        var requestId = (string?)events.First(e => (string?)e["event"] == "certificate.issued")["payload"]!["vault_request_id"];
        var entry = fixture.Vault.ReadAuditResponses().Single(entry => (string?)entry["request"]!["id"] == requestId);
        RealVaultFixture.GetCorrelationId(entry)!.ShouldMatch($"^cavra run={sessionId} step=1 attempt=1 worker=[^ ]+ host=trusting$");
        (await RunVaultReadsControlAsync(0, "--path", "ssh/")).ShouldContain(item => item["session_id"]!.ToString() == sessionId);
    }

    private async Task AddTrustingHostAsync(SshHost host)
    {
        using var admin = fixture.Installation.CreateClient("admin");
        var authority = await admin.GetFromJsonAsync<JsonNode>(new Uri("/api/v1/host-ca", UriKind.Relative));
        await File.WriteAllTextAsync(Path.Combine(host.Root, "etc/ssh/cavra_ca.pub"), authority!["keys"]![0]!["public_key"] + "\n");
        var entry = new { address = host.Address, user = host.User, environment = "dev", certificate = true, host_keys = new[] { host.HostKey } };
        using var added = await admin.PutAsJsonAsync(new Uri("/api/v1/hosts/" + host.Name, UriKind.Relative), entry);
        added.EnsureSuccessStatusCode();
    }

    private Task PutRunbookAsync(string id, string stepField) => fixture.Client.PutRunbookAsync(id, $$"""
        runbook_id: {{id}}
        title: Uses Vault
        owner: sre
        environments: [dev]
        steps:
          - {name: Step, command: ["/bin/true"], confidence_score: 0.99, {{stepField}}}
        """);

    private async Task<string> RunStepAsync(string runbook, string stepField)
    {
        await PutRunbookAsync(runbook, stepField);
        var session = await fixture.Client.StartSessionAsync("INC-" + runbook, runbook, "dev-flex");
        var events = await fixture.Client.WaitForEndAsync(session);
        ((string?)events[^1]["event"]).ShouldBe("session.completed", string.Join('\n', events.TakeLast(3)));
        return session.ToString(CultureInfo.InvariantCulture);
    }

    private async Task<string> RunCliAsync(params string[] arguments)
    {
        var (code, output) = await SystemTestCliRunner.RunCommandAsync(fixture.Installation, fixture.Vault.Folder, arguments);
        code.ShouldBe(0, output);
        return output;
    }

    /// <summary>Runs the <c>vault-reads</c> control on all runs so far and returns its items.</summary>
    private async Task<List<JsonNode>> RunVaultReadsControlAsync(int exitCode, params string[] options)
    {
        var archive = $"{Guid.NewGuid():N}.zip";
        await RunCliAsync("evidence", "archive", "--since", "1h", "--output", archive);
        // Copy only the complete lines, because Vault may be writing one.
        var text = await File.ReadAllTextAsync(fixture.Vault.AuditLogFile);
        var log = fixture.Vault.WriteTempFile(text[..(text.LastIndexOf('\n') + 1)]);
        var (code, output) = await SystemTestCliRunner.RunCommandAsync(
            fixture.Installation, fixture.Vault.Folder, ["evidence", "control", "vault-reads", archive, log, .. options, "-o", "json"]);
        code.ShouldBe(exitCode, output);
        return [.. JsonNode.Parse(output)!["items"]!.AsArray().OfType<JsonNode>()];
    }
}
