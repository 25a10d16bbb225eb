using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Aws;

/// <summary>
/// Signs requests with AWS Signature Version 4. The AWS SDK is not used because it probes unconfigured endpoints for credentials.
/// </summary>
/// <param name="service">The signing name, such as <c>s3</c> or <c>sts</c>.</param>
public sealed class AwsRequestSigner(string keyId, string secret, string region, string service)
{
    private const string Algorithm = "AWS4-HMAC-SHA256";

    /// <summary>Formats the value of <c>x-amz-date</c>.</summary>
    public static string FormatTime(DateTimeOffset timestamp) => timestamp.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Creates the <c>Authorization</c> header of a request without a query string.</summary>
    /// <param name="path">The encoded path, as it is sent.</param>
    /// <param name="headers">The headers to sign, with lowercase names in ordinal order.</param>
    /// <param name="bodyHash">The SHA-256 hash of the body, in lowercase hexadecimal.</param>
    public string CreateAuthorizationHeader(
        string method, string path, SortedDictionary<string, string> headers, string bodyHash, DateTimeOffset timestamp)
    {
        var day = timestamp.UtcDateTime.ToString("yyyyMMdd", CultureInfo.InvariantCulture);
        var scope = $"{day}/{region}/{service}/aws4_request";
        var names = string.Join(';', headers.Keys);
        var lines = string.Concat(headers.Select(h => $"{h.Key}:{h.Value}\n"));
        var request = $"{method}\n{path}\n\n{lines}\n{names}\n{bodyHash}";
        var stringToSign =
            $"{Algorithm}\n{FormatTime(timestamp)}\n{scope}\n{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(request)))}";
        var key = new[] { day, region, service, "aws4_request" }.Aggregate(Encoding.UTF8.GetBytes("AWS4" + secret), ComputeHmac);
        return $"{Algorithm} Credential={keyId}/{scope}, SignedHeaders={names}, Signature={Convert.ToHexStringLower(ComputeHmac(key, stringToSign))}";
    }

    private static byte[] ComputeHmac(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));
}
