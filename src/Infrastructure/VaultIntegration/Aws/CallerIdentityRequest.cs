using System.Security.Cryptography;
using Cavra.Actors.Credentials.Aws;
using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.VaultIntegration.Aws;

/// <summary>
/// A signed STS <c>GetCallerIdentity</c> request. Cavra passes it to Vault, which sends it to AWS to learn who signed it. The secret access
/// key never reaches Vault.
/// </summary>
internal sealed record CallerIdentityRequest(string Url, string HeadersJson)
{
    internal const string Body = "Action=GetCallerIdentity&Version=2011-06-15";

    internal static CallerIdentityRequest CreateSigned(AwsLoginOptions options, AwsCredentials credentials, DateTimeOffset now)
    {
        var headers = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["content-type"] = "application/x-www-form-urlencoded; charset=utf-8",
            ["host"] = options.StsEndpoint.Authority,
            ["x-amz-date"] = AwsRequestSigner.FormatTime(now),
        };
        if (credentials.SessionToken is { } token) headers["x-amz-security-token"] = token;
        if (options.ServerId is { } serverId) headers["x-vault-aws-iam-server-id"] = serverId;
        var signature = new AwsRequestSigner(credentials.AccessKeyId, credentials.SecretAccessKey, options.Region, "sts");
        var bodyHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(Body)));
        headers["authorization"] = signature.CreateAuthorizationHeader("POST", "/", headers, bodyHash, now);
        var json = JsonSerializer.Serialize(headers.ToDictionary(header => header.Key, header => new[] { header.Value }, StringComparer.Ordinal));
        return new(options.StsEndpoint.AbsoluteUri, json);
    }

    /// <summary>Omits the headers, because anyone who has them can log in for 15 minutes.</summary>
    public override string ToString() => nameof(CallerIdentityRequest);
}
