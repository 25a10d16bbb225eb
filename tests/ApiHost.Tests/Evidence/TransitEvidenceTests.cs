using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Identity;
using Cavra.Actors.Silo.Retention;
using Cavra.Actors.Testing.Vault;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Evidence;

/// <summary>Tests evidence signing with the transit engine of a real Vault server. See docs/guides/vault.md.</summary>
[Trait("Tier", "Slow")]
public sealed class TransitEvidenceTests(RealVault vault) : IClassFixture<RealVault>, IDisposable
{
    private const string Runs = "/api/v1/executions";
    private readonly string _archive = Directory.CreateTempSubdirectory("cavra-archive-").FullName;
    private readonly string _key = "evidence-" + Guid.NewGuid().ToString("N")[..8];

    public void Dispose() => Directory.Delete(_archive, recursive: true);

    [RealVaultFact]
    public async Task SwitchingToTransitAndRotating_KeepsAllEvidenceVerifiableWithoutVault()
    {
        await using var local = await TestHost.Start(CreateRetentionSettings());
        var (oldRun, localBundle) = await RunAndDownloadAsync(local);
        await ArchiveAsync(local, oldRun, databaseOwner: local);
        await local.Api.DisposeAsync();
        // The stopped server would remain the retention leader for five minutes.
        await local.Execute("DELETE FROM retention_sweeps");
        var settings = await CreateTransitSettingsAsync();
        settings["DATA"] = local.Data.Root;
        await using var transit = await TestHost.Start(settings, _ => local.Database);

        var (firstRun, firstBundle) = await RunAndDownloadAsync(transit);
        await ArchiveAsync(transit, firstRun, databaseOwner: local);
        await vault.WriteAsync($"transit/keys/{_key}/rotate");
        await vault.WriteAsync($"transit/keys/{_key}/config", new { min_decryption_version = 2, min_encryption_version = 2 });
        var (_, secondBundle) = await RunAndDownloadAsync(transit);
        var report = await DownloadAsync(transit, "/api/v1/evidence/archive?since=2020-01-01T00:00:00Z");

        var keys = (await new Tenant(transit, "demo").Viewer.Get("/api/v1/keys"))["keys"].EnumerateArray().ToList();
        var signers = new[] { localBundle, firstBundle, secondBundle, report }.Select(bundle => VerifyOffline(transit, bundle)).ToList();
        signers.Select(id => keys.Single(key => key.GetProperty("kid").GetString() == id).GetProperty("source").GetString())
            .ShouldBe(["local", "vault", "vault", "vault"]);
        signers.Distinct().Count().ShouldBe(3);
        using var latest = EvidencePublicKey.FromPem((string)(await vault.ReadAsync($"transit/keys/{_key}"))["data"]!["keys"]!["2"]!["public_key"]!);
        (keys[0].GetProperty("kid").GetString(), signers[2]).ShouldBe((latest.KeyId, latest.KeyId));

        // A server without any Vault settings learns the public keys from the database.
        await transit.Api.DisposeAsync();
        await using var withoutVault = await TestHost.Start(CreateRetentionSettings(), _ => local.Database);
        foreach (var run in new[] { oldRun, firstRun })
            (await new Tenant(withoutVault, "demo").Viewer.Get($"{Runs}/{run}/chain"))["intact"].GetBoolean().ShouldBeTrue();
    }

    [RealVaultFact]
    public async Task SealedVault_RunsContinue_EvidenceIsRefusedClearly_AndNothingIsLost()
    {
        var settings = await CreateTransitSettingsAsync();
        await vault.SealAsync();
        try
        {
            await using var host = await TestHost.Start(settings);
            var tenant = new Tenant(host, "demo");
            var (requested, other) = (await RunAsync(host), await RunAsync(host));
            await host.Execute($"UPDATE execution_sessions SET completed_at = now() - interval '40 days' WHERE session_id = {requested}");

            foreach (var path in new[] { $"{Runs}/{requested}/evidence", "/api/v1/evidence/archive?since=2020-01-01T00:00:00Z" })
            {
                var refused = await tenant.Auditor.Get(path);
                refused.ShouldBeProblem(503, "unavailable");
                refused["detail"].GetString().ShouldNotBeNull().ShouldMatch("CAVRA_VAULT__TRANSIT_KEY.*Vault is sealed");
            }

            (await host.Api.Services.GetRequiredService<RetentionSweeper>().SweepAllTenantsAsync(CancellationToken.None)).ShouldBeTrue();
            (await tenant.Viewer.Get($"{Runs}/{requested}/steps/1/output")).Text.ShouldBe("hello\n");
            ListAnchoredRuns(host).ShouldBeEmpty();

            await vault.UnsealAsync();
            VerifyOffline(host, await DownloadAsync(host, $"{Runs}/{requested}/evidence"));
            ListAnchoredRuns(host).ShouldContain(other);
        }
        finally
        {
            await vault.UnsealAsync();
        }
    }

    [RealVaultFact]
    public async Task OneServerLogin_ServesTheSshSignerAndTheRevoker_AndIsRevokedAfterTheLastCheckpoint()
    {
        await vault.EnableSshAsync();
        var before = await vault.ListAsync("auth/token/accessors");
        var settings = await CreateTransitSettingsAsync(
            RealVault.Allow("ssh/config/ca", "read") + RealVault.Allow("auth/token/revoke-accessor", "update"));
        settings["VAULT:SSH_ROLE"] = "ssh/cavra";
        await using var host = await TestHost.Start(settings);
        var worker = (await vault.WriteAsync("auth/token/create", new { policies = "default" }))!["auth"]!;

        var authority = await host.Api.Services.GetRequiredService<ISshCertificateSigner>()
            .GetPublicKeysAsync(new TenantId("demo"), CancellationToken.None);
        var (state, _) = await host.Api.Services.GetRequiredService<VaultRevoker>()
            .RevokeAbandonedLeaseAsync(CreateLease((string)worker["accessor"]!), CancellationToken.None);
        var run = await RunAsync(host);

        authority.ShouldHaveSingleItem().ShouldStartWith("ssh-ed25519 ");
        state.ShouldBe(LeaseState.Revoked);
        (await vault.ListAsync("auth/token/accessors")).Except(before).ShouldHaveSingleItem().ShouldNotBe((string)worker["accessor"]!);
        await host.Api.DisposeAsync();
        ListAnchoredRuns(host).ShouldContain(run);
        (await vault.ListAsync("auth/token/accessors")).Except(before).ShouldBeEmpty();
    }

    [RealVaultFact]
    public async Task KeyOfAnotherType_IsRefusedWithTheFix()
    {
        await using var host = await TestHost.Start(await CreateTransitSettingsAsync(keyType: "ed25519"));

        var refused = await new Tenant(host, "demo").Auditor.Get($"{Runs}/{await RunAsync(host)}/evidence");

        refused.ShouldBeProblem(503, "unavailable");
        refused["detail"].GetString().ShouldNotBeNull().ShouldContain("type=ecdsa-p256");
    }

    [Theory]
    [InlineData("transit/evidence", "requires a server login")]
    [InlineData("transit/../sys", "must be MOUNT/KEY")]
    public async Task InvalidSetting_StopsTheStart(string key, string expected) =>
        (await Should.ThrowAsync<VaultSettingException>(() => TestHost.Start(new() { ["VAULT:TRANSIT_KEY"] = key }))).Message.ShouldContain(expected);

    private static CredentialLease CreateLease(string accessor) => new()
    {
        LeaseId = "lease-1",
        CredentialId = "db",
        CredentialVersion = 1,
        Source = CredentialSource.VaultKv,
        SessionId = new(1),
        StepNumber = 1,
        Attempt = 1,
        IsRollback = false,
        AssignmentId = new("asg-1-1"),
        WorkerId = new("w-lost"),
        State = LeaseState.Leased,
        TtlS = 300,
        GrantedAt = DateTimeOffset.UtcNow,
        ExpiresAt = DateTimeOffset.UtcNow.AddMinutes(5),
        VaultAccessor = accessor,
    };

    /// <summary>Verifies the bundle as the CLI does, using the files in the data directory. Returns the ID of the signing key.</summary>
    private static string? VerifyOffline(TestHost host, byte[] bundle)
    {
        var keys = EvidencePublicKey.ParseAllFromPem(File.ReadAllText(host.Data.EvidencePublicKeysFile));
        var result = EvidenceVerifier.Verify(new MemoryStream(bundle), keys, [.. AnchorFile.EnumerateFiles(host.Data)]);
        result.Verdict.ShouldBe(EvidenceVerdict.Intact, string.Join("; ", result.Findings));
        return result.KeyId;
    }

    private static List<long> ListAnchoredRuns(TestHost host) =>
        [.. AnchorFile.EnumerateFiles(host.Data).SelectMany(File.ReadLines).SelectMany(line => AnchorLine.Parse(line)!.Heads)
            .Select(h => h.Session.Value)];

    private static async Task ArchiveAsync(TestHost host, long run, TestHost databaseOwner)
    {
        await databaseOwner.Execute($"UPDATE execution_sessions SET completed_at = now() - interval '40 days' WHERE session_id = {run}");
        (await host.Api.Services.GetRequiredService<RetentionSweeper>().SweepAllTenantsAsync(CancellationToken.None)).ShouldBeTrue();
        var tenant = new Tenant(host, "demo");
        (await tenant.Viewer.Get($"{Runs}/{run}/steps/1/output")).Status.ShouldBe(410, (await tenant.Auditor.Get("/api/v1/retention")).Text);
    }

    private static async Task<byte[]> DownloadAsync(TestHost host, string path)
    {
        using var response = await new Tenant(host, "demo").Auditor.Http.GetAsync(new Uri(path, UriKind.Relative));
        ((int)response.StatusCode).ShouldBe(200, await response.Content.ReadAsStringAsync());
        return await response.Content.ReadAsByteArrayAsync();
    }

    private static async Task<(long Run, byte[] Bundle)> RunAndDownloadAsync(TestHost host)
    {
        var run = await RunAsync(host);
        return (run, await DownloadAsync(host, $"{Runs}/{run}/evidence"));
    }

    private static async Task<long> RunAsync(TestHost host)
    {
        var tenant = new Tenant(host, "demo");
        await tenant.HarmlessRunbook();
        await using var worker = await tenant.Worker("w-" + Guid.NewGuid().ToString("N")[..8]);
        var run = await tenant.Start("rb-harmless", "INC-" + Guid.NewGuid().ToString("N")[..8]);
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(TestWorker.Output(command, 1, "hello\n"));
        await worker.Finish(command, lastStreamSeq: 1);
        await tenant.Operator.Until(run, "completed");
        return run;
    }

    private Dictionary<string, string?> CreateRetentionSettings() => new(StringComparer.Ordinal)
    {
        ["RETENTION:OUTPUT"] = "30d",
        ["RETENTION:ARCHIVE"] = _archive,
        ["RETENTION:INTERVAL"] = "7d",
        // Only requests and the shutdown write checkpoints.
        ["EVIDENCE:CHECKPOINT"] = "1h",
    };

    private async Task<Dictionary<string, string?>> CreateTransitSettingsAsync(string moreRules = "", string keyType = "ecdsa-p256")
    {
        await vault.MountAsync("transit", "transit");
        await vault.WriteAsync($"transit/keys/{_key}", new { type = keyType });
        var login = await vault.CreateAppRoleAsync(
            RealVault.Allow($"transit/keys/{_key}", "read") + RealVault.Allow($"transit/sign/{_key}/sha2-256", "update") + moreRules, "1h");
        var settings = CreateRetentionSettings();
        foreach (var (name, value) in login) settings[name is "ADDRESS" or "CA_FILE" ? $"VAULT:{name}" : $"VAULT:SERVER:{name}"] = value;
        settings["VAULT:TRANSIT_KEY"] = $"transit/{_key}";
        return settings;
    }
}
