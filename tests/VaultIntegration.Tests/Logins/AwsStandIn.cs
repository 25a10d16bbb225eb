using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Cavra.Actors.VaultIntegration.Tests.Logins;

/// <summary>
/// A loopback stand-in for STS, the container credential endpoint and the instance metadata service. It verifies Signature Version 4 without using
/// the product's code.
/// </summary>
internal sealed class AwsStandIn : IAsyncDisposable
{
    public const string RoleArn = "arn:aws:iam::123456789012:role/cavra";
    public const string Region = "eu-west-1";
    public const string KeyId = "ASIASTANDIN";
    public const string Secret = "planted/secret+key";
    public const string SessionToken = "planted-session-token";
    public const string WebIdentityToken = "planted.web+identity.token";
    public const string ContainerToken = "planted-container-token";
    private const string MetadataToken = "planted-metadata-token";
    private const string RolesPath = "/latest/meta-data/iam/security-credentials/";
    private LoopbackServer _server = null!;

    public string Address => _server.Address;

    /// <summary>The credential source of each set of credentials issued, in order.</summary>
    public ConcurrentQueue<string> IssuedSources { get; } = new();

    private static string Expiry => DateTimeOffset.UtcNow.AddHours(1).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    public static async Task<AwsStandIn> StartAsync()
    {
        var standIn = new AwsStandIn();
        standIn._server = await LoopbackServer.StartAsync(standIn.HandleRequestAsync);
        return standIn;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private static bool HasValidSignature(HttpRequest request, string body)
    {
        if (request.Headers.Authorization.ToString().Split([' ', ',', '='], StringSplitOptions.RemoveEmptyEntries)
            is not ["AWS4-HMAC-SHA256", "Credential", var credential, "SignedHeaders", var signedHeaders, "Signature", var signature]) return false;
        var (time, names) = (request.Headers["X-Amz-Date"].ToString(), signedHeaders.Split(';'));
        string[] scope = [time[..8], Region, "sts", "aws4_request"];
        if (credential != string.Join('/', [KeyId, .. scope]) || request.Headers["X-Amz-Security-Token"] != SessionToken || !names.Contains("host"))
            return false;
        string[] canonical =
            ["POST", "/", "", .. names.Order(StringComparer.Ordinal).Select(n => $"{n}:{request.Headers[n]}"), "", signedHeaders, Hash(body)];
        var result = Encoding.UTF8.GetBytes("AWS4" + Secret);
        foreach (var part in scope.Append(string.Join('\n', "AWS4-HMAC-SHA256", time, string.Join('/', scope), Hash(string.Join('\n', canonical)))))
            result = HMACSHA256.HashData(result, Encoding.UTF8.GetBytes(part));
        return Convert.ToHexStringLower(result) == signature;

        static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private static Task WriteStsErrorAsync(HttpContext context, string code) => LoopbackServer.WriteResponseAsync(
        context, 403, "text/xml",
        $"<ErrorResponse><Error><Code>{code}</Code><Message>Bad {WebIdentityToken}\n{SessionToken}</Message></Error></ErrorResponse>");

    private async Task HandleRequestAsync(HttpContext context)
    {
        var request = context.Request;
        var hasMetadataToken = request.Headers["X-aws-ec2-metadata-token"] == MetadataToken;
        await ((request.Method, request.Path.Value) switch
        {
            // Vault puts a slash between its STS endpoint and the signed path. Signature Version 4 normalizes the path.
            ("POST", "/" or "//") => HandleStsAsync(context),
            ("GET", "/v2/credentials/task") => IssueCredentialsAsync(context, "container"),
            ("GET", "/v1/credentials") when request.Headers.Authorization == ContainerToken => IssueCredentialsAsync(context, "container"),
            ("GET", "/garbled") => LoopbackServer.WriteResponseAsync(context, 200, "application/json", """{"SecretAccessKey":"planted"}"""),
            ("PUT", "/latest/api/token") when request.Headers.ContainsKey("X-aws-ec2-metadata-token-ttl-seconds") =>
                LoopbackServer.WriteResponseAsync(context, 200, "text/plain", MetadataToken),
            ("GET", RolesPath) when hasMetadataToken => LoopbackServer.WriteResponseAsync(context, 200, "text/plain", "cavra\n"),
            ("GET", RolesPath + "cavra") when hasMetadataToken => IssueCredentialsAsync(context, "instance"),
            _ => LoopbackServer.WriteResponseAsync(context, 401, "text/plain", "planted-message"),
        });
    }

    private async Task HandleStsAsync(HttpContext context)
    {
        var body = await LoopbackServer.ReadBodyAsync(context);
        var form = QueryHelpers.ParseQuery(body);
        var action = form["Action"].ToString();
        var isLogin = action == "GetCallerIdentity";
        if (isLogin ? !HasValidSignature(context.Request, body) : form["WebIdentityToken"] != WebIdentityToken || form["RoleArn"] != RoleArn)
        {
            await WriteStsErrorAsync(context, isLogin ? "SignatureDoesNotMatch" : "InvalidIdentityToken");
            return;
        }

        if (!isLogin) IssuedSources.Enqueue("web-identity");
        var result = isLogin
            ? "<Arn>arn:aws:sts::123456789012:assumed-role/cavra/test</Arn><UserId>AROASTANDIN:test</UserId><Account>123456789012</Account>"
            : $"<Credentials><AccessKeyId>{KeyId}</AccessKeyId><SecretAccessKey>{Secret}</SecretAccessKey>"
                + $"<SessionToken>{SessionToken}</SessionToken><Expiration>{Expiry}</Expiration></Credentials>";
        await LoopbackServer.WriteResponseAsync(context, 200, "text/xml", $"""
            <{action}Response xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><{action}Result>{result}</{action}Result></{action}Response>
            """);
    }

    private Task IssueCredentialsAsync(HttpContext context, string source)
    {
        IssuedSources.Enqueue(source);
        var credentials = new { AccessKeyId = KeyId, SecretAccessKey = Secret, Token = SessionToken, Expiration = Expiry };
        return LoopbackServer.WriteResponseAsync(context, 200, "application/json", JsonSerializer.Serialize(credentials));
    }
}
