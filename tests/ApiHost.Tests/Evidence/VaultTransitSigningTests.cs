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
public sealed class VaultTransitSigningTests(RealVaultFixture vault) : IClassFixture<RealVaultFixture>, IDisposable
{
    private const string SessionsPath = "/api/v1/executions";
    private readonly string _archiveDirectory = Directory.CreateTempSubdirectory("cavra-archive-").FullName;
    private readonly string _keyName = "evidence-" + Guid.NewGuid().ToString("N")[..8];

    public void Dispose() => Directory.Delete(_archiveDirectory, recursive: true);

    [RealVaultFact]
    public async Task TransitSigning_AfterSwitchAndRotation_AllEvidenceVerifiesOffline()
    {
        await using var local = await TestApiServer.StartAsync(CreateRetentionSettings());
        var (oldSession, localBundle) = await RunAndDownloadBundleAsync(local);
        await ArchiveSessionAsync(local, oldSession, databaseOwner: local);
        await local.Api.DisposeAsync();
        // The stopped server would remain the retention leader for five minutes.
        await local.ExecuteSqlAsync("DELETE FROM retention_sweeps");
        var settings = await CreateTransitSettingsAsync();
        settings["DATA"] = local.Data.Root;
        await using var transit = await TestApiServer.StartAsync(settings, _ => local.OwnerConnectionString);

        var (firstSession, firstBundle) = await RunAndDownloadBundleAsync(transit);
        await ArchiveSessionAsync(transit, firstSession, databaseOwner: local);
        await vault.WriteAsRootAsync($"transit/keys/{_keyName}/rotate");
        await vault.WriteAsRootAsync($"transit/keys/{_keyName}/config", new { min_decryption_version = 2, min_encryption_version = 2 });
        var (_, secondBundle) = await RunAndDownloadBundleAsync(transit);
        var report = await DownloadAsAuditorAsync(transit, "/api/v1/evidence/archive?since=2020-01-01T00:00:00Z");

        var keys = (await new TestTenant(transit, "demo").Viewer.GetAsync("/api/v1/keys"))["keys"].EnumerateArray().ToList();
        var signers = new[] { localBundle, firstBundle, secondBundle, report }.Select(bundle => VerifyOffline(transit, bundle)).ToList();
        signers.Select(id => keys.Single(key => key.GetProperty("kid").GetString() == id).GetProperty("source").GetString())
            .ShouldBe(["local", "vault", "vault", "vault"]);
        signers.Distinct().Count().ShouldBe(3);
        using var latest = EvidencePublicKey.FromPem((string)(await vault.ReadAsRootAsync($"transit/keys/{_keyName}"))["data"]!["keys"]!["2"]!["public_key"]!);
        (keys[0].GetProperty("kid").GetString(), signers[2]).ShouldBe((latest.KeyId, latest.KeyId));

        // A server without any Vault settings learns the public keys from the database.
        await transit.Api.DisposeAsync();
        await using var withoutVault = await TestApiServer.StartAsync(CreateRetentionSettings(), _ => local.OwnerConnectionString);
        foreach (var sessionId in new[] { oldSession, firstSession })
            (await new TestTenant(withoutVault, "demo").Viewer.GetAsync($"{SessionsPath}/{sessionId}/chain"))["intact"].GetBoolean().ShouldBeTrue();
    }

    [RealVaultFact]
    public async Task TransitSigning_VaultSealed_Returns503WithoutLosingEvidence()
    {
        var settings = await CreateTransitSettingsAsync();
        await vault.SealAsync();
        try
        {
            await using var host = await TestApiServer.StartAsync(settings);
            var tenant = new TestTenant(host, "demo");
            var (requested, other) = (await RunSessionAsync(host), await RunSessionAsync(host));
            await host.ExecuteSqlAsync($"UPDATE execution_sessions SET completed_at = now() - interval '40 days' WHERE session_id = {requested}");

            foreach (var path in new[] { $"{SessionsPath}/{requested}/evidence", "/api/v1/evidence/archive?since=2020-01-01T00:00:00Z" })
            {
                var refused = await tenant.Auditor.GetAsync(path);
                refused.ShouldBeProblem(503, "unavailable");
                refused["detail"].GetString().ShouldNotBeNull().ShouldMatch("CAVRA_VAULT__TRANSIT_KEY.*Vault is sealed");
            }

            (await host.Api.Services.GetRequiredService<RetentionSweeper>().SweepAllTenantsAsync(CancellationToken.None)).ShouldBeTrue();
            (await tenant.Viewer.GetAsync($"{SessionsPath}/{requested}/steps/1/output")).Text.ShouldBe("hello\n");
            ListAnchoredSessions(host).ShouldBeEmpty();
            (await tenant.Admin.GetAsync("/api/v1/diagnostics")).Text.ShouldContain("postponed for");

            await vault.UnsealAsync();
            VerifyOffline(host, await DownloadAsAuditorAsync(host, $"{SessionsPath}/{requested}/evidence"));
            ListAnchoredSessions(host).ShouldContain(other);
            (await tenant.Admin.GetAsync("/api/v1/diagnostics")).Text.ShouldContain("none is postponed");
        }
        finally
        {
            await vault.UnsealAsync();
        }
    }

    [RealVaultFact]
    public async Task VaultLogin_SharedByServices_IsRevokedAfterFinalCheckpoint()
    {
        await vault.EnableSshAsync();
        var before = await vault.ListKeysAsync("auth/token/accessors");
        var settings = await CreateTransitSettingsAsync(
            RealVaultFixture.CreatePolicyRule("ssh/config/ca", "read") + RealVaultFixture.CreatePolicyRule("auth/token/revoke-accessor", "update"));
        settings["VAULT:SSH_ROLE"] = "ssh/cavra";
        await using var host = await TestApiServer.StartAsync(settings);
        var worker = (await vault.WriteAsRootAsync("auth/token/create", new { policies = "default" }))!["auth"]!;

        var authority = await host.Api.Services.GetRequiredService<ISshCertificateSigner>()
            .GetPublicKeysAsync(new TenantId("demo"), CancellationToken.None);
        var (state, _) = await host.Api.Services.GetRequiredService<VaultRevoker>()
            .RevokeAbandonedLeaseAsync(CreateLease((string)worker["accessor"]!), CancellationToken.None);
        var sessionId = await RunSessionAsync(host);

        authority.ShouldHaveSingleItem().ShouldStartWith("ssh-ed25519 ");
        state.ShouldBe(LeaseState.Revoked);
        (await vault.ListKeysAsync("auth/token/accessors")).Except(before).ShouldHaveSingleItem().ShouldNotBe((string)worker["accessor"]!);
        await host.Api.DisposeAsync();
        ListAnchoredSessions(host).ShouldContain(sessionId);
        (await vault.ListKeysAsync("auth/token/accessors")).Except(before).ShouldBeEmpty();
    }

    [RealVaultFact]
    public async Task TransitSigning_UnsupportedKeyType_Returns503WithFix()
    {
        await using var host = await TestApiServer.StartAsync(await CreateTransitSettingsAsync(keyType: "ed25519"));

        var refused = await new TestTenant(host, "demo").Auditor.GetAsync($"{SessionsPath}/{await RunSessionAsync(host)}/evidence");

        refused.ShouldBeProblem(503, "unavailable");
        refused["detail"].GetString().ShouldNotBeNull().ShouldContain("type=ecdsa-p256");
    }

    [Theory]
    [InlineData("transit/evidence", "log in to Vault")]
    [InlineData("transit/../sys", "must be MOUNT/KEY")]
    public async Task Startup_InvalidTransitKeySetting_Throws(string key, string expected) =>
        (await Should.ThrowAsync<VaultSettingException>(() => TestApiServer.StartAsync(new() { ["VAULT:TRANSIT_KEY"] = key }))).Message.ShouldContain(expected);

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
    private static string? VerifyOffline(TestApiServer host, byte[] bundle)
    {
        var keys = EvidencePublicKey.ParseAllFromPem(File.ReadAllText(host.Data.EvidencePublicKeysFile));
        var result = EvidenceVerifier.Verify(new MemoryStream(bundle), keys, [.. AnchorFile.EnumerateFiles(host.Data)]);
        result.Verdict.ShouldBe(EvidenceVerdict.Intact, string.Join("; ", result.Findings));
        return result.KeyId;
    }

    private static List<long> ListAnchoredSessions(TestApiServer host) =>
        [.. AnchorFile.EnumerateFiles(host.Data).SelectMany(File.ReadLines).SelectMany(line => AnchorLine.Parse(line)!.Heads)
            .Select(h => h.Session.Value)];

    private static async Task ArchiveSessionAsync(TestApiServer host, long sessionId, TestApiServer databaseOwner)
    {
        await databaseOwner.ExecuteSqlAsync($"UPDATE execution_sessions SET completed_at = now() - interval '40 days' WHERE session_id = {sessionId}");
        (await host.Api.Services.GetRequiredService<RetentionSweeper>().SweepAllTenantsAsync(CancellationToken.None)).ShouldBeTrue();
        var tenant = new TestTenant(host, "demo");
        (await tenant.Viewer.GetAsync($"{SessionsPath}/{sessionId}/steps/1/output")).Status.ShouldBe(410, (await tenant.Auditor.GetAsync("/api/v1/retention")).Text);
    }

    private static async Task<byte[]> DownloadAsAuditorAsync(TestApiServer host, string path)
    {
        using var response = await new TestTenant(host, "demo").Auditor.Http.GetAsync(new Uri(path, UriKind.Relative));
        ((int)response.StatusCode).ShouldBe(200, await response.Content.ReadAsStringAsync());
        return await response.Content.ReadAsByteArrayAsync();
    }

    private static async Task<(long Run, byte[] Bundle)> RunAndDownloadBundleAsync(TestApiServer host)
    {
        var sessionId = await RunSessionAsync(host);
        return (sessionId, await DownloadAsAuditorAsync(host, $"{SessionsPath}/{sessionId}/evidence"));
    }

    private static async Task<long> RunSessionAsync(TestApiServer host)
    {
        var tenant = new TestTenant(host, "demo");
        await tenant.SaveHarmlessRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync("w-" + Guid.NewGuid().ToString("N")[..8]);
        var sessionId = await tenant.StartSessionAsync("rb-harmless", "INC-" + Guid.NewGuid().ToString("N")[..8]);
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, "hello\n"));
        await worker.SendStepResultAsync(command, lastStreamSeq: 1);
        await tenant.Operator.WaitForStateAsync(sessionId, "completed");
        return sessionId;
    }

    private Dictionary<string, string?> CreateRetentionSettings() => new(StringComparer.Ordinal)
    {
        ["RETENTION:OUTPUT"] = "30d",
        ["RETENTION:ARCHIVE"] = _archiveDirectory,
        ["RETENTION:INTERVAL"] = "7d",
        // Only requests and the shutdown write checkpoints.
        ["EVIDENCE:CHECKPOINT"] = "1h",
    };

    private async Task<Dictionary<string, string?>> CreateTransitSettingsAsync(string moreRules = "", string keyType = "ecdsa-p256")
    {
        await vault.TryEnableEngineAsync("transit", "transit");
        await vault.WriteAsRootAsync($"transit/keys/{_keyName}", new { type = keyType });
        var login = await vault.CreateAppRoleAsync(
            RealVaultFixture.CreatePolicyRule($"transit/keys/{_keyName}", "read") + RealVaultFixture.CreatePolicyRule($"transit/sign/{_keyName}/sha2-256", "update") + moreRules, "1h");
        var settings = CreateRetentionSettings();
        foreach (var (name, value) in login) settings[name is "ADDRESS" or "CA_FILE" ? $"VAULT:{name}" : $"VAULT:SERVER:{name}"] = value;
        settings["VAULT:TRANSIT_KEY"] = $"transit/{_keyName}";
        return settings;
    }
}
