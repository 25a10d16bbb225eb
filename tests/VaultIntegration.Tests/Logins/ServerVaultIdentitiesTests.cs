using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Testing.Vault;
using Cavra.Actors.VaultIntegration.Servers;

namespace Cavra.Actors.VaultIntegration.Tests.Logins;

/// <summary>Tests server token renewal against a real Vault. Only the server's clock is advanced.</summary>
[Trait("Tier", "Slow")]
public sealed class ServerVaultIdentitiesTests(RealVaultFixture vault) : IClassFixture<RealVaultFixture>
{
    private readonly ShiftedClock _clock = new();

    [RealVaultFact]
    public async Task Login_SharedToken_IsRenewedAtHalfTtlUntilLogout()
    {
        using var server = CreateIdentities(VaultAuthMethodFixture.ToServerSettings(await vault.CreateAppRoleAsync("", "1h")));
        var token = (await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => GetTokenAsync(server.Login!)))).Distinct().ShouldHaveSingleItem();

        (await AdvanceClockAndRenewAsync(server.Login!, minutes: 29)).ShouldBeNull();
        (await WasRenewedAsync(token)).ShouldBeFalse();
        (await AdvanceClockAndRenewAsync(server.Login!, minutes: 2)).ShouldBeNull();
        (await WasRenewedAsync(token)).ShouldBeTrue();
        _clock.Shift += TimeSpan.FromMinutes(45);
        (await GetTokenAsync(server.Login!)).ShouldBe(token);

        await server.Login!.LogOutAsync(CancellationToken.None);
        (await vault.SendAsync(HttpMethod.Get, "auth/token/lookup-self", token: token)).Status.ShouldBe(403);
    }

    [RealVaultTheory]
    [InlineData("max-ttl")]
    [InlineData("batch")]
    [InlineData("revoked")]
    public async Task RenewTokenIfDue_TokenNotRenewable_LogsInAgainBeforeExpiry(string reason)
    {
        using var server = CreateIdentities(VaultAuthMethodFixture.ToServerSettings(await vault.CreateAppRoleAsync("", "1h", reason == "batch" ? "batch" : "service")));
        var token = await GetTokenAsync(server.Login!);
        if (reason == "max-ttl") await LimitLifetimeAsync(token);
        if (reason == "revoked") await vault.WriteAsRootAsync("auth/token/revoke", new { token });

        (await AdvanceClockAndRenewAsync(server.Login!, minutes: 31)).ShouldBeNull();

        (await GetTokenAsync(server.Login!)).ShouldNotBe(token);
    }

    [RealVaultFact]
    public async Task CallWithToken_Forbidden_LogsInAgainOnlyIfTokenRevoked()
    {
        await vault.TryEnableEngineAsync("transit", "transit");
        await vault.WriteAsRootAsync("transit/keys/allowed", new { type = "ecdsa-p256" });
        using var server = CreateIdentities(VaultAuthMethodFixture.ToServerSettings(
            await vault.CreateAppRoleAsync(RealVaultFixture.CreatePolicyRule("transit/keys/allowed", "read"))));
        var token = await GetTokenAsync(server.Login!);

        (await Should.ThrowAsync<VaultException>(() => ReadKeyAsync("forbidden"))).Status.ShouldBe(403);
        (await GetTokenAsync(server.Login!)).ShouldBe(token);
        await vault.WriteAsRootAsync("auth/token/revoke", new { token });
        await ReadKeyAsync("allowed");
        (await GetTokenAsync(server.Login!)).ShouldNotBe(token);

        Task ReadKeyAsync(string name) =>
            server.Login!.CallWithTokenAsync(session => session.ReadTransitKeyAsync("transit", name, CancellationToken.None), CancellationToken.None);
    }

    [RealVaultFact]
    public async Task RenewTokenIfDue_VaultSealed_ReportsProblemThenRecovers()
    {
        using var server = CreateIdentities(VaultAuthMethodFixture.ToServerSettings(await vault.CreateAppRoleAsync("", "1h")));
        var token = await GetTokenAsync(server.Login!);

        await vault.SealAsync();
        var problem = await AdvanceClockAndRenewAsync(server.Login!, minutes: 31);
        await vault.UnsealAsync();

        problem.ShouldNotBeNull().ShouldContain("sealed");
        (await AdvanceClockAndRenewAsync(server.Login!, minutes: 1)).ShouldBeNull();
        (await WasRenewedAsync(token)).ShouldBeTrue();
    }

    [RealVaultTheory]
    [InlineData("REVOKER_TOKEN_FILE")]
    [InlineData("SSH_TOKEN_FILE")]
    [InlineData("SERVER:TOKEN_FILE")]
    public async Task TokenFile_Replaced_NewTokenIsUsedAndRenewed(string setting)
    {
        var (first, second) = (await vault.CreateTokenAsync(""), await vault.CreateTokenAsync(""));
        var settings = vault.CreateSettings();
        (settings[setting], settings["SSH_ROLE"]) = (vault.WriteTempFile(first + "\n"), "ssh/cavra");
        if (setting == "SERVER:TOKEN_FILE") settings["SERVER:AUTH"] = "token";
        using var server = CreateIdentities(settings);
        var identity = server.Identities.ShouldHaveSingleItem();

        (await AdvanceClockAndRenewAsync(identity, minutes: 0)).ShouldBeNull();
        (await WasRenewedAsync(first)).ShouldBeTrue();
        File.WriteAllText(settings[setting]!, second);
        (await GetTokenAsync(identity)).ShouldBe(second);
        (await AdvanceClockAndRenewAsync(identity, minutes: 0)).ShouldBeNull();
        await identity.LogOutAsync(CancellationToken.None);
        (await WasRenewedAsync(second)).ShouldBeTrue();
    }

    [RealVaultFact]
    public async Task TokenFile_NearMaxTtlOrRevoked_ProblemNamesSetting()
    {
        using var issuer = CreateIdentities(VaultAuthMethodFixture.ToServerSettings(await vault.CreateAppRoleAsync("", "1h")));
        var token = await GetTokenAsync(issuer.Login!);
        using var server = CreateIdentities(new(vault.CreateSettings(), StringComparer.Ordinal) { ["REVOKER_TOKEN_FILE"] = vault.WriteTempFile(token) });
        (await AdvanceClockAndRenewAsync(server.Revoker!, minutes: 0)).ShouldBeNull();

        await LimitLifetimeAsync(token);
        (await AdvanceClockAndRenewAsync(server.Revoker!, minutes: 31)).ShouldNotBeNull().ShouldContain("REVOKER_TOKEN_FILE reaches its maximum TTL");

        await vault.WriteAsRootAsync("auth/token/revoke", new { token });
        var problem = (await AdvanceClockAndRenewAsync(server.Revoker!, minutes: 6)).ShouldNotBeNull();
        problem.ShouldContain("CAVRA_VAULT__REVOKER_TOKEN_FILE could not be renewed");
        problem.ShouldNotContain(token);
    }

    private static Task<string> GetTokenAsync(IVaultIdentity identity) =>
        identity.CallWithTokenAsync(session => Task.FromResult(session.Token.Value), CancellationToken.None);

    private ServerVaultIdentities CreateIdentities(Dictionary<string, string?> settings) => new(settings.GetValueOrDefault, _clock);

    private Task<string?> AdvanceClockAndRenewAsync(IVaultIdentity identity, int minutes)
    {
        _clock.Shift += TimeSpan.FromMinutes(minutes);
        return identity.RenewTokenIfDueAsync(CancellationToken.None);
    }

    private async Task<bool> WasRenewedAsync(string token) =>
        (await vault.WriteAsRootAsync("auth/token/lookup", new { token }))!["data"]!["last_renewal"] is not null;

    private async Task LimitLifetimeAsync(string token)
    {
        var role = (string?)(await vault.WriteAsRootAsync("auth/token/lookup", new { token }))!["data"]!["meta"]!["role_name"];
        await vault.WriteAsRootAsync("auth/approle/role/" + role, new { token_ttl = "10m", token_max_ttl = "10m" });
    }

    private sealed class ShiftedClock : TimeProvider
    {
        private readonly DateTimeOffset _start = DateTimeOffset.UtcNow;

        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => _start + Shift;
    }
}
