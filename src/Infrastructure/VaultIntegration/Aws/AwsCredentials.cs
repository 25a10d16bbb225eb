namespace Cavra.Actors.VaultIntegration.Aws;

/// <summary>An AWS access key. Temporary ones have a session token and usually an expiry time.</summary>
internal sealed record AwsCredentials(string AccessKeyId, string SecretAccessKey, string? SessionToken, DateTimeOffset? ExpiresAt)
{
    /// <summary>Omits the secrets.</summary>
    public override string ToString() => nameof(AwsCredentials);
}
