using Amazon.SecurityToken.Model;
using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.VaultIntegration.Aws;

/// <summary>A request for a session of an AWS role.</summary>
/// <param name="SessionName">The name that CloudTrail records for the session's calls.</param>
/// <param name="ExternalId">The value that the role's trust policy can require.</param>
public sealed record AwsRoleRequest(string RoleArn, string SessionName, string ExternalId, int DurationSeconds);

/// <summary>Assumes AWS roles with the machine's own identity, at the STS endpoint that its operator has configured.</summary>
public sealed class AwsRoleSource(AwsLoginOptions options, Func<string, string?> environment, TimeProvider time)
{
    /// <summary>The shortest session that AWS issues.</summary>
    public const int MinDurationSeconds = 900;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly AwsCredentialChain _identity = new(options, Timeout, environment, time);
    private readonly StsClient _sts = new(options, Timeout);

    /// <exception cref="VaultException">The machine has no identity, or STS refused or did not answer.</exception>
    public async Task<AwsCredentials> AssumeAsync(AwsRoleRequest role, CancellationToken cancellationToken)
    {
        var identity = await _identity.GetCredentialsAsync(cancellationToken);
        var request = new AssumeRoleRequest
        {
            RoleArn = role.RoleArn,
            RoleSessionName = role.SessionName,
            ExternalId = role.ExternalId,
            DurationSeconds = role.DurationSeconds,
        };
        return await _sts.AssumeRoleAsync(identity, request, cancellationToken);
    }
}
