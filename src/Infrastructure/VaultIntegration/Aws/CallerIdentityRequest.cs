using Amazon;
using Amazon.Runtime.Signing;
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
        var request = new AWSSigningRequest
        {
            HttpMethod = HttpMethod.Post,
            RequestUri = options.StsEndpoint,
            Content = Encoding.ASCII.GetBytes(Body),
            Headers = { ["Content-Type"] = "application/x-www-form-urlencoded; charset=utf-8", ["Host"] = options.StsEndpoint.Authority },
        };
        if (options.ServerId is { } serverId)
            request.Headers["X-Vault-AWS-IAM-Server-ID"] = serverId;
        var signature = AWSSigV4Signer.Sign(request, new()
        {
            Credentials = credentials.ToSdkCredentials(),
            Region = RegionEndpoint.GetBySystemName(options.Region),
            Service = "sts",
            SignedAt = now.UtcDateTime,
        });
        var headers = request.Headers.Concat(signature.Headers);
        var json = JsonSerializer.Serialize(headers.ToDictionary(header => header.Key, header => new[] { header.Value }, StringComparer.Ordinal));
        return new(options.StsEndpoint.AbsoluteUri, json);
    }

    /// <summary>Omits the headers, because anyone who has them can log in for 15 minutes.</summary>
    public override string ToString() => nameof(CallerIdentityRequest);
}
