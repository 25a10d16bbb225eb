using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.ApiHost.Tests.Identity;

/// <summary>Tests key rotation against a stand-in issuer that serves its keys over HTTP.</summary>
public sealed class KeyRotationTests : IAsyncLifetime, IDisposable
{
    private readonly ManualTimeProvider _time = new();
    private readonly List<string> _folders = [];
    private IssuerStandIn _issuer = null!;
    private JwksKeyCache _keys = null!;

    public async ValueTask InitializeAsync()
    {
        _issuer = await IssuerStandIn.Start();
        _keys = new JwksKeyCache(_issuer.Address + "/jwks", new HttpClient(), _time, NullLogger<JwksKeyCache>.Instance);
    }

    public void Dispose() => _keys.Dispose();

    public async ValueTask DisposeAsync()
    {
        await _issuer.DisposeAsync();
        foreach (var folder in _folders) Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task IssuerRotatesItsKey_NewTokens_AreGoodWithoutARestart()
    {
        using var first = Publish();
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        (await Subject(first)).ShouldBe("s");

        // Rotate twice, because the second refresh can fail in different ways than the first.
        for (var rotation = 0; rotation < 2; rotation++)
        {
            using var next = Publish();
            _time.Advance(TimeSpan.FromSeconds(31));
            (await Subject(next)).ShouldBe("s");
        }

        _issuer.KeyRequests.ShouldBe(3);
    }

    [Fact]
    public async Task ForgedKeyIds_AskTheIssuer_AtMostOnceInHalfAMinute()
    {
        using var signer = Publish();
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        _time.Advance(TimeSpan.FromSeconds(31));

        for (var forged = 0; forged < 20; forged++) (await _keys.FindSigningKeyAsync("forged-" + forged, CancellationToken.None)).ShouldBeNull();

        _issuer.KeyRequests.ShouldBe(2);
        (await Subject(signer)).ShouldBe("s");
    }

    [Fact]
    public async Task IssuerWithdrawsAKey_WithinTheHour_ItsTokensAreRefused()
    {
        using var withdrawn = Publish();
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        using var next = Publish();
        _time.Advance(TimeSpan.FromHours(1));

        await _keys.FindSigningKeyAsync(withdrawn.KeyId, CancellationToken.None);

        // The refresh runs in the background. A lookup of the new key waits for it to finish.
        (await _keys.FindSigningKeyAsync(next.KeyId, CancellationToken.None)).ShouldNotBeNull();
        (await Subject(withdrawn)).ShouldBeNull();
    }

    [Fact]
    public async Task IssuerIsAwayAtTheStart_ItsTokens_AreGoodOnceItIsBack()
    {
        using var signer = Publish();
        _issuer.IsAway = true;
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        (await Subject(signer)).ShouldBeNull();

        _issuer.IsAway = false;
        _time.Advance(TimeSpan.FromSeconds(31));
        (await Subject(signer)).ShouldBe("s");
    }

    [Fact]
    public async Task AnAddressThatHoldsNoKeys_StopsTheStart()
    {
        using var keys = new JwksKeyCache(_issuer.Address + "/wrong", new HttpClient(), _time, NullLogger<JwksKeyCache>.Instance);
        (await Should.ThrowAsync<InvalidOperationException>(() => keys.LoadInitialKeysAsync(CancellationToken.None))).Message.ShouldContain("CAVRA_JWKS");
    }

    [Fact]
    public async Task IssuerIsAway_ItsKnownKeys_StayGood()
    {
        using var signer = Publish();
        await _keys.LoadInitialKeysAsync(CancellationToken.None);
        _issuer.Jwks = "<html>maintenance";
        _time.Advance(TimeSpan.FromHours(2));

        (await _keys.FindSigningKeyAsync("another", CancellationToken.None)).ShouldBeNull();
        (await Subject(signer)).ShouldBe("s");
    }

    private DevelopmentTokenIssuer Publish()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-keys-").FullName;
        _folders.Add(folder);
        var issuer = DevelopmentTokenIssuer.LoadOrCreate(new DataDirectory(folder));
        _issuer.Jwks = issuer.ExportJwks();
        return issuer;
    }

    private async Task<string?> Subject(DevelopmentTokenIssuer signer)
    {
        var reader = new JwtVerifier(_keys, new TokenClaimsValidator(
            DevelopmentTokenIssuer.DefaultIssuer, [DevelopmentTokenIssuer.DefaultAudience], TokenClaimMapping.Default, _time));
        return (await reader.VerifyTokenAsync(
            signer.CreateToken(new DevelopmentTokenRequest { Subject = "s", Tenant = "t" }, _time), CancellationToken.None)).Actor?.Subject;
    }
}
