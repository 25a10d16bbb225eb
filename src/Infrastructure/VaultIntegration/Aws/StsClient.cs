using Amazon.Runtime;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;
using Cavra.Actors.Credentials.Vault;
using StsCredentials = Amazon.SecurityToken.Model.Credentials;

namespace Cavra.Actors.VaultIntegration.Aws;

/// <summary>Gets temporary credentials from the configured STS endpoint. Its methods throw <see cref="VaultException"/>.</summary>
internal sealed class StsClient(AwsLoginOptions options, TimeSpan timeout)
{
    internal Task<AwsCredentials> AssumeRoleAsync(AwsCredentials identity, AssumeRoleRequest request, CancellationToken cancellationToken) =>
        CallAsync(
            identity.ToSdkCredentials(), identity.SessionToken,
            async sts => (await sts.AssumeRoleAsync(request, cancellationToken)).Credentials, cancellationToken);

    internal Task<AwsCredentials> AssumeRoleWithWebIdentityAsync(AssumeRoleWithWebIdentityRequest request, CancellationToken cancellationToken) =>
        CallAsync(
            new AnonymousAWSCredentials(), request.WebIdentityToken,
            async sts => (await sts.AssumeRoleWithWebIdentityAsync(request, cancellationToken)).Credentials, cancellationToken);

    private async Task<AwsCredentials> CallAsync(
        AWSCredentials identity, string? sentToken, Func<IAmazonSecurityTokenService, Task<StsCredentials>> call, CancellationToken cancellationToken)
    {
        using var endpoint = new AwsEndpoint(options.StsEndpoint, options.Region, timeout, mayUseProxy: true);
        using var sts = new AmazonSecurityTokenServiceClient(identity, endpoint.CreateConfig<AmazonSecurityTokenServiceConfig>());
        try
        {
            if (await call(sts) is not { AccessKeyId.Length: > 0, SecretAccessKey.Length: > 0 } session)
                throw AwsCredentialHttpClient.CreateError("STS sent a response that contains no credentials");
            return new(session.AccessKeyId, session.SecretAccessKey, session.SessionToken, session.Expiration?.ToUniversalTime());
        }
        catch (Exception error) when (AwsEndpoint.IsRequestFailure(error, cancellationToken))
        {
            var address = options.StsEndpoint.GetLeftPart(UriPartial.Authority);
            throw AwsCredentialHttpClient.CreateError($"the request to STS at {address} failed: {AwsEndpoint.DescribeFailure(error, sentToken)}");
        }
    }
}
