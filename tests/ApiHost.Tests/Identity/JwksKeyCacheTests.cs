using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.ApiHost.Tests.Identity;

/// <summary>Tests key rotation against a stand-in issuer that serves its keys over HTTP.</summary>
public sealed class JwksKeyCacheTests : IAsyncLifetime, IDisposable
{
    private readonly ManualTimeProvider _time = new();
    private readonly List<string> _folders = [];
    private OidcIssuerStandIn _issuer = null!;
    private JwksKeyCache _keys = null!;

    public async ValueTask InitializeAsync()
    {
        _issuer = await OidcIssuerStandIn.StartAsync();
        _keys = new JwksKeyCache(_issuer.Address + "/jwks", new HttpClient(), _time, NullLogger<JwksKeyCache>.Instance);
    }

    public void Dispose() => _keys.Dispose();

    public async ValueTask DisposeAsync()
    {
        await _issuer.DisposeAsync();
        foreach (var folder in _folders) Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task KeyCache_IssuerRotatesKey_AcceptsNewTokensWithoutRestart()
    {
        using var first = PublishNewKey();
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        (await VerifyAndGetSubjectAsync(first)).ShouldBe("s");

        // Rotate twice, because the second refresh can fail in different ways than the first.
        for (var rotation = 0; rotation < 2; rotation++)
        {
            using var next = PublishNewKey();
            _time.Advance(TimeSpan.FromSeconds(31));
            (await VerifyAndGetSubjectAsync(next)).ShouldBe("s");
        }

        _issuer.JwksRequestCount.ShouldBe(3);
    }

    [Fact]
    public async Task FindSigningKey_UnknownKeyIds_RefreshesAtMostEvery30Seconds()
    {
        using var signer = PublishNewKey();
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        _time.Advance(TimeSpan.FromSeconds(31));

        for (var forged = 0; forged < 20; forged++) (await _keys.FindSigningKeyAsync("forged-" + forged, CancellationToken.None)).ShouldBeNull();

        _issuer.JwksRequestCount.ShouldBe(2);
        (await VerifyAndGetSubjectAsync(signer)).ShouldBe("s");
    }

    [Fact]
    public async Task KeyCache_IssuerWithdrawsKey_RejectsItsTokensWithinAnHour()
    {
        using var withdrawn = PublishNewKey();
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        using var next = PublishNewKey();
        _time.Advance(TimeSpan.FromHours(1));

        await _keys.FindSigningKeyAsync(withdrawn.KeyId, CancellationToken.None);

        // The refresh runs in the background. A lookup of the new key waits for it to finish.
        (await _keys.FindSigningKeyAsync(next.KeyId, CancellationToken.None)).ShouldNotBeNull();
        (await VerifyAndGetSubjectAsync(withdrawn)).ShouldBeNull();
    }

    [Fact]
    public async Task KeyCache_IssuerDownAtStartup_AcceptsTokensAfterRecovery()
    {
        using var signer = PublishNewKey();
        _issuer.IsUnavailable = true;
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        (await VerifyAndGetSubjectAsync(signer)).ShouldBeNull();

        _issuer.IsUnavailable = false;
        _time.Advance(TimeSpan.FromSeconds(31));
        (await VerifyAndGetSubjectAsync(signer)).ShouldBe("s");
    }

    [Fact]
    public async Task LoadInitialKeys_UrlWithoutKeys_Throws()
    {
        using var keys = new JwksKeyCache(_issuer.Address + "/wrong", new HttpClient(), _time, NullLogger<JwksKeyCache>.Instance);
        (await Should.ThrowAsync<InvalidOperationException>(() => keys.LoadInitialKeysAsync(CancellationToken.None))).Message.ShouldContain("CAVRA_JWKS");
    }

    [Fact]
    public async Task KeyCache_RefreshFails_KeepsKnownKeys()
    {
        using var signer = PublishNewKey();
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        _issuer.Jwks = "<html>maintenance";
        _time.Advance(TimeSpan.FromHours(2));

        (await _keys.FindSigningKeyAsync("another", CancellationToken.None)).ShouldBeNull();
        (await VerifyAndGetSubjectAsync(signer)).ShouldBe("s");
    }

    private DevelopmentTokenIssuer PublishNewKey()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-keys-").FullName;
        _folders.Add(folder);
        var issuer = DevelopmentTokenIssuer.LoadOrCreate(new DataDirectory(folder));
        _issuer.Jwks = issuer.ExportJwks();
        return issuer;
    }

    private async Task<string?> VerifyAndGetSubjectAsync(DevelopmentTokenIssuer signer)
    {
        var verifier = new JwtVerifier(_keys, new TokenClaimsValidator(
            DevelopmentTokenIssuer.DefaultIssuer, [DevelopmentTokenIssuer.DefaultAudience], TokenClaimMapping.Default, _time));
        return (await verifier.VerifyTokenAsync(
            signer.CreateToken(new DevelopmentTokenRequest { Subject = "s", Tenant = "t" }, _time), CancellationToken.None)).Actor?.Subject;
    }
}
