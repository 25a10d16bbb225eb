using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.Testing.Vault;

namespace Cavra.Actors.SystemTests.Credentials;

/// <summary>Tests what operators and auditors see of runs that use a real Vault.</summary>
[Collection(CredentialInstallation.Name)]
public sealed class VaultRunTests(CredentialInstallation given)
{
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(250));

    [RealVaultFact]
    public async Task FailedRevocation_IsShownByWatchShowLeasesAndEvidence_UntilTheServerRevokesIt()
    {
        await given.Vault.CreateDatabaseRoleAsync(given.Target, "stuck", revocation: "DROP TABLE blocker; DROP ROLE \"{{name}}\"");
        await RunCliAsync("credential", "put", "cred-stuck", "--scope", "dev", "--vault-database", "database/stuck");
        var run = await RunStepAsync("rb-stuck", "credentials: [cred-stuck]");
        var bundle = Path.Combine(given.Vault.Folder, "stuck.zip");
        await Poller.UntilAsync(async () => (await RunCliAsync("run", "show", run)).Contains("blocker", StringComparison.Ordinal));
        await File.WriteAllBytesAsync(bundle, await given.DownloadAsync($"/api/v1/executions/{run}/evidence"));

        string[][] commands = [["run", "watch", run], ["run", "show", run], ["credential", "leases", "--gaps"], ["evidence", "verify", bundle]];
        foreach (var command in commands)
            (await RunCliAsync(command)).ShouldMatch("(?s)cred-stuck.*\"blocker\"", string.Join(' ', command));
        await Poller.UntilAsync(async () =>
            Encoding.UTF8.GetString(await given.DownloadAsync("/metrics")).Contains("\ncredential_lease_gaps 1", StringComparison.Ordinal));

        // The server's own attempts report their reason too.
        await given.Vault.CreateDatabaseRoleAsync(given.Target, "stuck", revocation: "DROP TABLE obstacle; DROP ROLE \"{{name}}\"");
        await Poller.UntilAsync(async () => (await RunCliAsync("run", "show", run)).Contains("obstacle", StringComparison.Ordinal));
        await given.Target.ExecuteAsync("CREATE TABLE obstacle ()");
        await Poller.UntilAsync(async () => !(await RunCliAsync("run", "show", run)).Contains("warning", StringComparison.Ordinal));
        (await RunCliAsync("credential", "leases", "--run", run)).ShouldMatch("cred-stuck.*revoked");
    }

    [RealVaultFact]
    public async Task SealedVault_IsAWarningInThePreview_OnlyForRunsThatNeedIt()
    {
        await PutRunbookAsync("rb-needs-vault", "credentials: [cred-kv]");
        await PutRunbookAsync("rb-no-vault", "credentials: [cred-local]");
        (await RunCliAsync("run", "preview", "rb-needs-vault")).ShouldNotContain("needs Vault");
        await given.Vault.SealAsync();
        try
        {
            (await RunCliAsync("run", "preview", "rb-needs-vault")).ShouldMatch("warning +This run needs Vault for cred-kv.*sealed");
            (await RunCliAsync("run", "preview", "rb-no-vault")).ShouldNotContain("needs Vault");
        }
        finally
        {
            await given.Vault.UnsealAsync();
        }
    }

    [RealVaultFact]
    public async Task VaultReads_ExplainsARunsReads_ButNotAReadThatCopiesItsCorrelationId()
    {
        await given.Vault.PutKvAsync("team/shop", "db", "password", "planted-shop-value", version: 1);
        await RunCliAsync("credential", "put", "cred-shop", "--scope", "dev", "--vault-mount", "team/shop", "--vault-kv", "team/shop/db#password");
        var run = await RunStepAsync("rb-shop", "credentials: [cred-shop, cred-db]");
        (await AuditAsync(0)).Where(item => item["session_id"]!.ToString() == run).Select(item => (string?)item["place"])
            .ShouldBe(["team/shop/db", "database/creds/" + given.DatabaseRole]);
        var genuine = given.Vault.ReadAuditResponses().Last(entry => (string?)entry["request"]!["path"] == "team/shop/db");

        await given.Vault.SendAsync(HttpMethod.Get, "team/shop/db", correlationId: RealVault.GetCorrelationId(genuine));

        var exception = (await AuditAsync(1)).Single(item => (string?)item["answer"] == "no");
        ((string)exception["why"]!).ShouldContain($"refers to run {run}, but that run did not record this request");
    }

    [RealVaultFact]
    public async Task CertificateFromVault_LogsIn_AndItsEventAndVaultsLogNameEachOther()
    {
        Assert.SkipWhen(SshHostsFactAttribute.Obstacle.Value is not null, SshHostsFactAttribute.Obstacle.Value ?? "");
        await using var hosts = await SshHosts.Start(new SshHostSetup("trusting") { Sshd = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub" });
        await AddTrustingHostAsync(hosts["trusting"]);

        var run = await RunStepAsync("rb-vault-ssh", "hosts: trusting");

        var events = await given.Client.FollowToEnd(long.Parse(run, CultureInfo.InvariantCulture));
        var requestId = (string?)events.First(e => (string?)e["event"] == "certificate.issued")["payload"]!["vault_request_id"];
        var entry = given.Vault.ReadAuditResponses().Single(entry => (string?)entry["request"]!["id"] == requestId);
        RealVault.GetCorrelationId(entry)!.ShouldMatch($"^cavra run={run} step=1 attempt=1 worker=[^ ]+ host=trusting$");
        (await AuditAsync(0, "--path", "ssh/")).ShouldContain(item => item["session_id"]!.ToString() == run);
    }

    private async Task AddTrustingHostAsync(SshHost host)
    {
        using var admin = given.Installation.Client("admin");
        var authority = await admin.GetFromJsonAsync<JsonNode>(new Uri("/api/v1/host-ca", UriKind.Relative));
        await File.WriteAllTextAsync(Path.Combine(host.Root, "etc/ssh/cavra_ca.pub"), authority!["keys"]![0]!["public_key"] + "\n");
        var entry = new { address = host.Address, user = host.User, environment = "dev", certificate = true, host_keys = new[] { host.HostKey } };
        using var added = await admin.PutAsJsonAsync(new Uri("/api/v1/hosts/" + host.Name, UriKind.Relative), entry);
        added.EnsureSuccessStatusCode();
    }

    private Task PutRunbookAsync(string id, string stepField) => given.Client.Put(id, $$"""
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
        var run = await given.Client.Start("INC-" + runbook, runbook, "dev-flex");
        var events = await given.Client.FollowToEnd(run);
        ((string?)events[^1]["event"]).ShouldBe("session.completed", string.Join('\n', events.TakeLast(3)));
        return run.ToString(CultureInfo.InvariantCulture);
    }

    private async Task<string> RunCliAsync(params string[] words)
    {
        var (code, output) = await TypedClient.Run(given.Installation, given.Vault.Folder, words);
        code.ShouldBe(0, output);
        return output;
    }

    /// <summary>Runs the <c>vault-reads</c> control on all runs so far and returns its items.</summary>
    private async Task<List<JsonNode>> AuditAsync(int exitCode, params string[] options)
    {
        var archive = $"{Guid.NewGuid():N}.zip";
        await RunCliAsync("evidence", "archive", "--since", "1h", "--output", archive);
        // Copy only the complete lines, because Vault may be writing one.
        var text = await File.ReadAllTextAsync(given.Vault.AuditLogFile);
        var log = given.Vault.WriteFile(text[..(text.LastIndexOf('\n') + 1)]);
        var (code, output) = await TypedClient.Run(
            given.Installation, given.Vault.Folder, ["evidence", "control", "vault-reads", archive, log, .. options, "-o", "json"]);
        code.ShouldBe(exitCode, output);
        return [.. JsonNode.Parse(output)!["items"]!.AsArray().OfType<JsonNode>()];
    }
}
