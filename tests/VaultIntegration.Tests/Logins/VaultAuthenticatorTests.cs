using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Testing.Vault;
using Cavra.Actors.VaultIntegration.Logins;

namespace Cavra.Actors.VaultIntegration.Tests.Logins;

/// <summary>Tests each auth method against a real Vault, for workers and for servers.</summary>
[Trait("Tier", "Slow")]
public sealed class VaultAuthenticatorTests(RealVaultFixture vault) : IClassFixture<RealVaultFixture>, IAsyncDisposable
{
    private readonly VaultAuthMethodFixture _methods = new(vault);

    public static MatrixTheoryData<string, bool> Logins { get; } = new(["approle", "jwt", "kubernetes", "cert", "endpoint"], [false, true]);

    public ValueTask DisposeAsync() => _methods.DisposeAsync();

    [RealVaultTheory]
    [MemberData(nameof(Logins))]
    public async Task LogIn_EachAuthMethod_ReturnsRenewableRevocableToken(string method, bool isServer)
    {
        using var authenticator = CreateAuthenticator(await _methods.EnableAuthMethodAsync(method), isServer);
        using var correlation = VaultCorrelation.BeginPurposeScope($"{method}-{isServer}");

        var session = await authenticator.LogInAsync(CancellationToken.None);
        session.Token.TtlSeconds.ShouldBe(300);
        (await session.RenewTokenAsync(120, CancellationToken.None)).ShouldBe(120);
        await session.RevokeTokenAsync(CancellationToken.None);

        (await vault.ListKeysAsync("auth/token/accessors")).ShouldNotContain(session.Token.Accessor);
        var calls = vault.ReadAuditResponses().Where(entry => RealVaultFixture.GetCorrelationId(entry) == VaultCorrelation.Current).ToList();
        calls.Select(entry => ((string)entry["request"]!["path"]!).Split('/')[^1]).ShouldBe(["login", "renew-self", "revoke-self"]);
        ((string?)calls[0]["request"]!["id"]).ShouldBe(session.Token.RequestId);
    }

    [RealVaultFact]
    public async Task LogIn_CertificateReplaced_UsesNewOneWhileOldTokensStillRenew()
    {
        var settings = await _methods.EnableAuthMethodAsync("cert");
        using var authenticator = CreateAuthenticator(settings, isServer: false);
        var before = await authenticator.LogInAsync(CancellationToken.None);

        _methods.IssueCertificate(settings);
        var after = await authenticator.LogInAsync(CancellationToken.None);

        (await ReadSerialAsync(after)).ShouldNotBe(await ReadSerialAsync(before));
        (await before.RenewTokenAsync(120, CancellationToken.None)).ShouldBe(120);
    }

    [RealVaultTheory]
    [InlineData("cert", "CLIENT_KEY_FILE", "planted-text", "PEM certificate")]
    [InlineData("cert", "CLIENT_CERT_FILE", " \n", "(CAVRA_VAULT__SERVER__CLIENT_CERT_FILE) is empty")]
    [InlineData("jwt", "JWT_FILE", "planted-text", "Vault refused the login")]
    [InlineData("approle", "SECRET_ID_FILE", "planted-text", "Vault refused the login")]
    public async Task LogIn_WrongSecret_ErrorOmitsSecret(string method, string file, string content, string expected)
    {
        var settings = await _methods.EnableAuthMethodAsync(method);
        File.WriteAllText(settings[file]!, content);
        using var authenticator = CreateAuthenticator(settings, isServer: true);

        var error = await Should.ThrowAsync<VaultException>(() => authenticator.LogInAsync(CancellationToken.None));

        error.Message.ShouldContain(expected);
        error.Message.ShouldNotContain("planted");
    }

    [RealVaultFact]
    public async Task LogIn_RepeatedWithRejectedSecretId_DoesNotLockOutRole()
    {
        var settings = await _methods.EnableAuthMethodAsync("approle");
        var validSecretId = File.ReadAllText(settings["SECRET_ID_FILE"]!);
        File.WriteAllText(settings["SECRET_ID_FILE"]!, "expired");
        using var authenticator = CreateAuthenticator(settings, isServer: true);
        for (var attempt = 0; attempt < 6; attempt++) await Should.ThrowAsync<VaultException>(() => authenticator.LogInAsync(CancellationToken.None));

        File.WriteAllText(settings["SECRET_ID_FILE"]!, validSecretId);

        (await authenticator.LogInAsync(CancellationToken.None)).Token.TtlSeconds.ShouldBe(300);
    }

    [RealVaultFact]
    public async Task LogIn_WorkerReceivesBatchToken_Throws()
    {
        var settings = await _methods.EnableAuthMethodAsync("cert");
        await vault.WriteAsRootAsync($"sys/auth/{settings["AUTH_MOUNT"]}/tune", new { token_type = "batch" });
        using var authenticator = CreateAuthenticator(settings, isServer: false);

        (await Should.ThrowAsync<VaultException>(() => authenticator.LogInAsync(CancellationToken.None))).Message.ShouldContain("token_type=service");
    }

    private static VaultAuthenticator CreateAuthenticator(Dictionary<string, string?> settings, bool isServer) => new(
        isServer ? VaultOptions.ReadServerLogin(VaultAuthMethodFixture.ToServerSettings(settings).GetValueOrDefault)!
            : VaultOptions.FromSettings(settings.GetValueOrDefault)!,
        TimeProvider.System);

    private async Task<string?> ReadSerialAsync(VaultSession session) =>
        (string?)(await vault.WriteAsRootAsync("auth/token/lookup", new { token = session.Token.Value }))!["data"]!["meta"]!["serial_number"];
}
