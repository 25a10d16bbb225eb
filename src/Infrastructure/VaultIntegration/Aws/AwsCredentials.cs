using Amazon.Runtime;

namespace Cavra.Actors.VaultIntegration.Aws;

/// <summary>An AWS access key. Temporary credentials have a session token and usually an expiry time.</summary>
public sealed record AwsCredentials(string AccessKeyId, string SecretAccessKey, string? SessionToken, DateTimeOffset? ExpiresAt)
{
    /// <summary>Returns only the type name, so that the secrets are never logged.</summary>
    public override string ToString() => nameof(AwsCredentials);

    internal AWSCredentials ToSdkCredentials() => string.IsNullOrEmpty(SessionToken)
        ? new BasicAWSCredentials(AccessKeyId, SecretAccessKey)
        : new SessionAWSCredentials(AccessKeyId, SecretAccessKey, SessionToken);
}
