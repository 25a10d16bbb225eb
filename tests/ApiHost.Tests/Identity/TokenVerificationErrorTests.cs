using System.Buffers.Text;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.ApiHost.Tests.Identity;

/// <summary>Tests the error messages for rejected tokens, and which of an issuer's keys are accepted.</summary>
public sealed class TokenVerificationErrorTests : IDisposable
{
    private static readonly DevelopmentTokenRequest ValidRequest = new() { Subject = "s", Tenant = "t" };
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-faults-").FullName;
    private readonly ManualTimeProvider _time = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task VerifyToken_InvalidToken_DescribesProblem()
    {
        var data = new DataDirectory(_folder);
        using var issuer = DevelopmentTokenIssuer.LoadOrCreate(data);
        using var keys = new JwksKeyCache(data.JwksFile, new HttpClient(), _time, NullLogger<JwksKeyCache>.Instance);
        await keys.LoadInitialKeysAsync(CancellationToken.None);
        var verifier = new JwtVerifier(keys, new TokenClaimsValidator(
            DevelopmentTokenIssuer.DefaultIssuer, [DevelopmentTokenIssuer.DefaultAudience], TokenClaimMapping.Default, _time));
        async Task<string?> GetVerificationErrorAsync(string token) =>
            (await verifier.VerifyTokenAsync(token, CancellationToken.None)).Error?.ToString();
        string CreateToken(DevelopmentTokenRequest request) => issuer.CreateToken(request, _time);
        var parts = CreateToken(ValidRequest).Split('.');

        (await GetVerificationErrorAsync(string.Join('.', parts))).ShouldBeNull();
        (await GetVerificationErrorAsync($"{parts[0]}.{parts[1]}.{Base64Url.EncodeToString(new byte[64])}")).ShouldBe("its signature is invalid");
        (await GetVerificationErrorAsync(CreateToken(ValidRequest with { KeyId = "other" }))).ShouldMention("key ... not publish ... CAVRA_JWKS");
        (await GetVerificationErrorAsync(CreateToken(ValidRequest with { Issuer = "https://x" }))).ShouldMention(
            "iss ... \"https://x\" ... 'cavra-development' ... CAVRA_ISSUER");
        (await GetVerificationErrorAsync(CreateToken(ValidRequest with { Audience = "cavra/" }))).ShouldMention(
            "aud ... \"cavra/\" ... 'cavra' ... CAVRA_AUDIENCE");
        (await GetVerificationErrorAsync(CreateToken(ValidRequest with { ExpiresIn = TimeSpan.Zero }))).ShouldMention(
            $"exp ... {_time.GetUtcNow():u}");
        // To allow for clock skew, a token can be used up to a minute early, but never after it expires.
        (await GetVerificationErrorAsync(CreateToken(ValidRequest with { NotBefore = TimeSpan.FromSeconds(59) }))).ShouldBeNull();
        (await GetVerificationErrorAsync(CreateToken(ValidRequest with { NotBefore = TimeSpan.FromSeconds(62) }))).ShouldMention(
            $"{_time.GetUtcNow():u} ... clocks");
        (await GetVerificationErrorAsync("opaque")).ShouldEndWith("add the client ID to CAVRA_AUDIENCE to use ID tokens");
    }

    [Fact]
    public void ParseSigningKeys_UnsupportedTypeSizeOrUse_SkipsKey()
    {
        using var rsa = RSA.Create(2048);
        using var small = RSA.Create(1024);
        using var p256Key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var p384Key = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        using var certified = RSA.Create(2048);
        var otherCertificate = new System.Security.Cryptography.X509Certificates.CertificateRequest(
            "CN=x",
            certified,
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        ).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        string[] keys =
        [
            FormatRsaJwk("rsa", rsa, $", \"x5c\":[\"{Convert.ToBase64String(otherCertificate.RawData)}\"]"),
            FormatRsaJwk("small", small, ""),
            FormatRsaJwk("pss", rsa, ",\"alg\":\"PS256\""),
            FormatRsaJwk("encryption", rsa, ",\"use\":\"enc\""),
            FormatEcJwk("ec", "P-256", p256Key),
            FormatEcJwk("large", "P-384", p384Key),
            """{"kty":"oct","kid":"secret","k":"c2VjcmV0"}""",
            """{"kty":"RSA","kid":"empty"}""",
        ];

        var parsed = JwksParser.ParseSigningKeys($$"""{"keys":[{{string.Join(',', keys)}}]}""");

        parsed.Keys.ShouldBe(["rsa", "ec"], ignoreOrder: true);
        parsed["rsa"].ShouldBeOfType<Microsoft.IdentityModel.Tokens.RsaSecurityKey>();
        Should.Throw<FormatException>(() => JwksParser.ParseSigningKeys("<html>")).Message.ShouldStartWith("not a valid JWKS document");
    }

    private static string FormatRsaJwk(string id, RSA key, string extraMembers)
    {
        var parameters = key.ExportParameters(includePrivateParameters: false);
        return $$"""{"kty":"RSA","kid":"{{id}}","n":"{{Base64Url.EncodeToString(parameters.Modulus)}}","e":"{{Base64Url.EncodeToString(parameters.Exponent)}}"{{extraMembers}}}""";
    }

    private static string FormatEcJwk(string id, string curve, ECDsa key)
    {
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        return $$"""{"kty":"EC","kid":"{{id}}","crv":"{{curve}}","x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"}""";
    }
}
