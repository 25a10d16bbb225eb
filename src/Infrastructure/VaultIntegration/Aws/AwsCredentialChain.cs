using Amazon.Runtime;
using Amazon.SecurityToken.Model;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration.Logins;

namespace Cavra.Actors.VaultIntegration.Aws;

/// <summary>
/// Gets AWS credentials from the first configured source, in the order of the AWS SDKs: environment, web identity token, container endpoint, instance
/// metadata. It contacts only addresses that the settings or the environment name. If a source fails, it does not try the next one, which could
/// belong to another identity. The SDK's own chain and its container and instance providers choose their addresses themselves (ADR 58).
/// </summary>
internal sealed class AwsCredentialChain(AwsLoginOptions options, TimeSpan timeout, Func<string, string?> environment, TimeProvider time)
{
    private const string WebIdentityFile = "AWS_WEB_IDENTITY_TOKEN_FILE";
    private const string ContainerRelativeUri = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
    private const string ContainerFullUri = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    private const string ContainerTokenFile = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";
    private const string MetadataEndpoint = "AWS_EC2_METADATA_SERVICE_ENDPOINT";
    private static readonly TimeSpan ExpiryMargin = TimeSpan.FromMinutes(5);
    private AwsCredentials? _cached;

    /// <summary>Returns the cached credentials, or fetches new ones if they are about to expire.</summary>
    /// <exception cref="VaultException">No source is configured, or the source failed.</exception>
    internal async Task<AwsCredentials> GetCredentialsAsync(CancellationToken cancellationToken)
    {
        if (_cached is { ExpiresAt: { } expiry } cached && time.GetUtcNow() + ExpiryMargin < expiry)
            return cached;
        try
        {
            return _cached = await FetchFromFirstSourceAsync(cancellationToken);
        }
        catch (JsonException)
        {
            throw AwsCredentialHttpClient.CreateError("the credential source sent a response that contains no credentials");
        }
    }

    private async Task<AwsCredentials> FetchFromFirstSourceAsync(CancellationToken cancellationToken)
    {
        if (GetVariable("AWS_ACCESS_KEY_ID") is { } keyId)
            return new(keyId, GetRequiredVariable("AWS_SECRET_ACCESS_KEY"), GetVariable("AWS_SESSION_TOKEN"), null);
        var file = GetVariable(WebIdentityFile);
        if (file is not null) return await AssumeRoleAsync(file, cancellationToken);
        var container = FindContainerUrl();
        if (container is not null) return await FetchFromContainerAsync(container, cancellationToken);
        var metadata = FindMetadataUrl();
        if (metadata is not null) return await FetchFromInstanceAsync(metadata, cancellationToken);
        throw AwsCredentialHttpClient.CreateError(
            $"no credential source is configured. Set AWS_ACCESS_KEY_ID, {WebIdentityFile} or {ContainerFullUri}. On EC2, you can instead set CAVRA_VAULT__AWS_METADATA_ENDPOINT");
    }

    private async Task<AwsCredentials> AssumeRoleAsync(string tokenFile, CancellationToken cancellationToken)
    {
        var request = new AssumeRoleWithWebIdentityRequest
        {
            RoleArn = GetRequiredVariable("AWS_ROLE_ARN"),
            RoleSessionName = GetVariable("AWS_ROLE_SESSION_NAME") ?? "cavra",
            WebIdentityToken = await VaultSecretFileReader.ReadSecretAsync(tokenFile, WebIdentityFile, cancellationToken),
        };
        return await new StsClient(options, timeout).AssumeRoleWithWebIdentityAsync(request, cancellationToken);
    }

    private async Task<AwsCredentials> FetchFromContainerAsync(Uri address, CancellationToken cancellationToken)
    {
        var token = GetVariable(ContainerTokenFile) is { } file
            ? await VaultSecretFileReader.ReadTokenAsync(file, ContainerTokenFile, cancellationToken)
            : GetVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
        using var endpoint = new AwsCredentialHttpClient("the container endpoint", address, timeout);
        return ParseCredentialsJson(await endpoint.SendAsync(HttpMethod.Get, "", token is null ? null : ("Authorization", token), cancellationToken));
    }

    // IMDSv2 only: every instance supports it.
    private async Task<AwsCredentials> FetchFromInstanceAsync(Uri address, CancellationToken cancellationToken)
    {
        const string roles = "/latest/meta-data/iam/security-credentials/";
        using var endpoint = new AwsCredentialHttpClient("the instance metadata service", address, timeout);
        var lifetime = ("X-aws-ec2-metadata-token-ttl-seconds", "60");
        var token = ("X-aws-ec2-metadata-token", await endpoint.SendAsync(HttpMethod.Put, "/latest/api/token", lifetime, cancellationToken));
        var role = (await endpoint.SendAsync(HttpMethod.Get, roles, token, cancellationToken)).Split('\n')[0].Trim();
        if (role.Length == 0 || !role.All(c => char.IsAsciiLetterOrDigit(c) || "+=,.@_-".Contains(c)))
            throw AwsCredentialHttpClient.CreateError("the instance has no IAM role: attach an instance profile");
        return ParseCredentialsJson(await endpoint.SendAsync(HttpMethod.Get, roles + role, token, cancellationToken));
    }

    private Uri? FindContainerUrl()
    {
        if (GetVariable(ContainerRelativeUri) is not { } path)
            return GetVariable(ContainerFullUri) is { } full ? ParseEndpointUrl(full, ContainerFullUri) : null;
        if (options.ContainerEndpoint is not { } endpoint)
            throw AwsCredentialHttpClient.CreateError(
                $"{ContainerRelativeUri} is set, so you must also set CAVRA_VAULT__AWS_CONTAINER_ENDPOINT (docs/guides/vault.md)");
        return ParseEndpointUrl($"{endpoint.GetLeftPart(UriPartial.Authority)}/{path.TrimStart('/')}", ContainerRelativeUri);
    }

    private Uri? FindMetadataUrl() =>
        string.Equals(GetVariable("AWS_EC2_METADATA_DISABLED"), "true", StringComparison.OrdinalIgnoreCase) ? null
        : options.MetadataEndpoint ?? (GetVariable(MetadataEndpoint) is { } address ? ParseEndpointUrl(address, MetadataEndpoint) : null);

    private static Uri ParseEndpointUrl(string text, string variable) =>
        AwsLoginOptions.ParseCredentialEndpoint(text)
            ?? throw AwsCredentialHttpClient.CreateError($"{variable} must be {AwsLoginOptions.CredentialEndpointRule}");

    private static AwsCredentials ParseCredentialsJson(string json)
    {
        var issued = JsonSerializer.Deserialize<URIBasedRefreshingCredentialHelper.SecurityCredentials>(json);
        if (issued is not { AccessKeyId.Length: > 0, SecretAccessKey.Length: > 0 })
            throw new JsonException();
        DateTimeOffset? expiry = issued.Expiration == default ? null : new DateTimeOffset(issued.Expiration.ToUniversalTime());
        return new(issued.AccessKeyId, issued.SecretAccessKey, issued.Token, expiry);
    }

    private string? GetVariable(string variable) => environment(variable)?.Trim() is { Length: > 0 } value ? value : null;

    private string GetRequiredVariable(string variable) =>
        GetVariable(variable) ?? throw AwsCredentialHttpClient.CreateError($"{variable} is missing");
}
