using System.Buffers.Text;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.ApiHost.Tests.Identity;

[Collection(ApiCollection.Name)]
public sealed class BearerAuthenticationTests(ApiFixture fixture)
{
    private const string SessionsPath = "/api/v1/executions";

    public static TheoryData<string> Forgeries =>
        new(
            "no token",
            "not a token",
            "alg none",
            "alg none with signature",
            "HS256 with the public key",
            "HS256 with the JWKS",
            "unknown kid",
            "kid is a path",
            "no kid",
            "kid twice",
            "RS256 named over an EC key",
            "wrong signature",
            "empty signature",
            "changed claims",
            "wrong issuer",
            "wrong audience",
            "no audience",
            "expired",
            "expired just now",
            "not yet",
            "no exp",
            "exp as text",
            "sub twice",
            "roles twice",
            "tenant twice",
            "no tenant",
            "empty tenant",
            "no sub",
            "roles as an object",
            "roles of numbers",
            "critical header",
            "five parts",
            "key in the header",
            "too long"
        );

    [Theory]
    [MemberData(nameof(Forgeries))]
    public async Task D05_Authenticate_ForgedToken_Returns401(string forgery)
    {
        var response = await fixture.Host.CreateClient(null).GetAsync(SessionsPath, CreateForgedHeaders(forgery));
        response.ShouldBeProblem(401, "unauthorized");
        response.Headers["WWW-Authenticate"].ShouldStartWith("Bearer");
    }

    [Fact]
    public async Task D05_Authenticate_ValidTokenReused_Succeeds()
    {
        var client = fixture.Host.CreateClient(fixture.Host.CreateToken("s", "tokens", "viewer"));
        (await client.GetAsync(SessionsPath)).Status.ShouldBe(200);
        (await client.GetAsync(SessionsPath)).Status.ShouldBe(200);
    }

    [Fact]
    public async Task D05_Authenticate_MultipleAudiences_Succeeds() =>
        (await fixture.Host.CreateClient(null).GetAsync(
            SessionsPath, CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"aud\":[\"x\",\"cavra\"]"))))).Status.ShouldBe(200);

    [Fact]
    public async Task Authenticate_RolesClaimIsString_GrantsThatRole()
    {
        var me = await fixture.Host.CreateClient(null).GetAsync("/api/v1/me", CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"roles\":\"operator\""))));
        me["roles"].EnumerateArray().Select(r => r.GetString()).ShouldBe(["operator"]);
    }

    [Fact]
    public async Task C11_Authorize_TokenWithoutRoles_Returns403() =>
        (await fixture.Host.CreateClient(fixture.Host.CreateToken("nobody", "tokens")).GetAsync(SessionsPath)).ShouldBeProblem(403, "forbidden");

    [Fact]
    public async Task C11_Authorize_TokenWithOnlyGroups_Returns403() =>
        (await fixture.Host.CreateClient(fixture.Host.CreateToken("nobody", "tokens", "sre", "Operator")).GetAsync(SessionsPath)).ShouldBeProblem(403, "forbidden");

    [Fact]
    public async Task D04_Authenticate_TokenInQueryString_IsIgnored() =>
        (await fixture.Host.CreateClient(null).GetAsync($"{SessionsPath}?access_token={fixture.Host.CreateToken("s", "tokens", "viewer")}&token=x")).ShouldBeProblem(
            401,
            "unauthorized"
        );

    [Fact]
    public async Task D05_Authenticate_TwoAuthorizationHeaders_Returns401()
    {
        var validHeader = "Bearer " + fixture.Host.CreateToken("s", "tokens", "viewer");
        (await fixture.Host.CreateClient(null).GetAsync(SessionsPath, ("Authorization", validHeader), ("Authorization", "Bearer x"))).ShouldBeProblem(401, "unauthorized");
    }

    private (string, string)[] CreateForgedHeaders(string forgery)
    {
        var host = fixture.Host;
        DevelopmentTokenRequest validRequest = new() { Subject = "s", Tenant = "tokens", Roles = ["viewer"] };
        string CreateToken(DevelopmentTokenRequest request) => host.Issuer.CreateToken(request, TimeProvider.System);
        var parts = CreateToken(validRequest).Split('.');
        return forgery switch
        {
            "no token" => [],
            "not a token" => CreateBearerHeader("aaa.bbb.ccc"),
            "alg none" => CreateBearerHeader(EncodeBase64Url("""{"alg":"none","typ":"JWT"}""") + "." + parts[1] + "."),
            "alg none with signature" => CreateBearerHeader(EncodeBase64Url($$"""{"alg":"none","kid":"{{host.Issuer.KeyId}}"}""") + "." + parts[1] + "." + parts[2]),
            "HS256 with the public key" => CreateBearerHeader(CreateHmacToken(ExportIssuerPublicKeyPem())),
            "HS256 with the JWKS" => CreateBearerHeader(CreateHmacToken(host.Issuer.ExportJwks())),
            "unknown kid" => CreateBearerHeader(CreateToken(validRequest with { KeyId = "another" })),
            "kid is a path" => CreateBearerHeader(CreateToken(validRequest with { KeyId = "../../../../etc/passwd" })),
            "no kid" => CreateBearerHeader(SignWithIssuerKey("""{"alg":"ES256"}""", BuildClaims())),
            "kid twice" => CreateBearerHeader(SignWithIssuerKey($$"""{"alg":"ES256","kid":"x","kid":"{{host.Issuer.KeyId}}"}""", BuildClaims())),
            "RS256 named over an EC key" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader("RS256"), BuildClaims())),
            "wrong signature" => CreateBearerHeader(parts[0] + "." + parts[1] + "." + Base64Url.EncodeToString(new byte[64])),
            "empty signature" => CreateBearerHeader(parts[0] + "." + parts[1] + "."),
            "changed claims" => CreateBearerHeader(parts[0] + "." + EncodeBase64Url(BuildClaims("\"roles\":[\"admin\"]")) + "." + parts[2]),
            "wrong issuer" => CreateBearerHeader(CreateToken(validRequest with { Issuer = "https://elsewhere.example" })),
            "wrong audience" => CreateBearerHeader(CreateToken(validRequest with { Audience = "another" })),
            "no audience" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"aud\":null"))),
            "expired" => CreateBearerHeader(CreateToken(validRequest with { ExpiresIn = TimeSpan.FromHours(-1) })),
            "expired just now" => CreateBearerHeader(CreateToken(validRequest with { ExpiresIn = TimeSpan.Zero })),
            "not yet" => CreateBearerHeader(CreateToken(validRequest with { NotBefore = TimeSpan.FromMinutes(3) })),
            "no exp" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"exp\":null"))),
            "exp as text" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"exp\":\"99999999999\""))),
            "sub twice" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims()[..^1] + ",\"sub\":\"root\"}")),
            "roles twice" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims()[..^1] + ",\"roles\":[\"admin\"]}")),
            "tenant twice" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims()[..^1] + ",\"tenant\":\"other\"}")),
            "no tenant" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"tenant\":null"))),
            "empty tenant" => CreateBearerHeader(CreateToken(validRequest with { Tenant = "" })),
            "no sub" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"sub\":null"))),
            "roles as an object" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"roles\":{\"admin\":true}"))),
            "roles of numbers" => CreateBearerHeader(SignWithIssuerKey(BuildJwtHeader(), BuildClaims("\"roles\":[1]"))),
            "critical header" => CreateBearerHeader(SignWithIssuerKey($$"""{"alg":"ES256","kid":"{{host.Issuer.KeyId}}","crit":["exp"]}""", BuildClaims())),
            "five parts" => CreateBearerHeader(string.Join('.', parts) + ".e.f"),
            "key in the header" => CreateBearerHeader(CreateTokenWithEmbeddedKey()),
            "too long" => CreateBearerHeader(CreateToken(validRequest with { Subject = new string('s', 9000) })),
            _ => throw new ArgumentOutOfRangeException(nameof(forgery)),
        };
    }

    private static (string, string)[] CreateBearerHeader(string token) => [("Authorization", "Bearer " + token)];

    private static string EncodeBase64Url(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    private string BuildJwtHeader(string algorithm = "ES256") => $$"""{"alg":"{{algorithm}}","kid":"{{fixture.Host.Issuer.KeyId}}"}""";

    // Returns valid claims, optionally with one member replaced.
    private static string BuildClaims(string? replacement = null)
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string[] members =
        [
            "\"iss\":\"cavra-development\"",
            "\"aud\":\"cavra\"",
            "\"sub\":\"s\"",
            "\"tenant\":\"tokens\"",
            "\"roles\":[\"viewer\"]",
            $"\"nbf\":{now}",
            $"\"exp\":{now + 600}",
        ];
        if (replacement is not null)
        {
            var name = replacement[..replacement.IndexOf(':', StringComparison.Ordinal)];
            members = [.. members.Where(m => !m.StartsWith(name + ":", StringComparison.Ordinal)), replacement];
        }

        return "{" + string.Join(',', members) + "}";
    }

    private string SignWithIssuerKey(string header, string claims)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(fixture.Host.Data.IssuerKeyFile));
        var signingInput = EncodeBase64Url(header) + "." + EncodeBase64Url(claims);
        return signingInput + "." + Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signingInput), HashAlgorithmName.SHA256));
    }

    private string CreateHmacToken(string secret)
    {
        var signingInput = EncodeBase64Url(BuildJwtHeader("HS256")) + "." + EncodeBase64Url(BuildClaims());
        return signingInput + "."
            + Base64Url.EncodeToString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.ASCII.GetBytes(signingInput)));
    }

    private string ExportIssuerPublicKeyPem()
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(fixture.Host.Data.IssuerKeyFile));
        return key.ExportSubjectPublicKeyInfoPem();
    }

    private static string CreateTokenWithEmbeddedKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var point = key.ExportParameters(false).Q;
        var header =
            $$"""{"alg":"ES256","kid":"mine","jwk":{"kty":"EC","crv":"P-256","x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"},"jku":"http://127.0.0.1:1/jwks"}""";
        var signingInput = EncodeBase64Url(header) + "." + EncodeBase64Url(BuildClaims());
        return signingInput + "." + Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signingInput), HashAlgorithmName.SHA256));
    }
}
