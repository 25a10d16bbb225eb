using System.Net.Http.Headers;
using Cavra.Actors.Installation.Keys;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Adds the console's client secret to its requests to the identity provider (RFC 6749, section 2.3.1). The secret file is read for every
/// request because secrets are rotated in place.
/// </summary>
/// <param name="secretPath">The path of the file that contains the secret.</param>
/// <param name="getConfiguration">
/// Returns the identity provider's discovery document, which lists the supported client authentication methods.
/// </param>
internal sealed class ClientSecretHandler(
    HttpMessageHandler inner, string secretPath, Func<CancellationToken, Task<OpenIdConnectConfiguration>> getConfiguration)
        : DelegatingHandler(inner)
{
    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Content is not FormUrlEncodedContent form)
            return await base.SendAsync(request, cancellationToken);
        var fields = QueryHelpers.ParseQuery(await form.ReadAsStringAsync(cancellationToken))
            .ToDictionary(f => f.Key, f => f.Value.ToString(), StringComparer.Ordinal);
        var secret = await ReadClientSecretAsync(cancellationToken);
        // If the discovery document lists no methods, only HTTP Basic is supported (OpenID Connect Discovery 1.0, section 3).
        if ((await getConfiguration(cancellationToken)).TokenEndpointAuthMethodsSupported.Contains("client_secret_post"))
        {
            fields["client_secret"] = secret;
            request.Content = new FormUrlEncodedContent(fields);
        }
        else
        {
            var credentials = Uri.EscapeDataString(fields["client_id"]) + ":" + Uri.EscapeDataString(secret);
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
        }

        return await base.SendAsync(request, cancellationToken);
    }

    private async Task<string> ReadClientSecretAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await File.ReadAllTextAsync(secretPath, cancellationToken)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"failed to read the console's client secret from {secretPath} (CAVRA_CONSOLE__CLIENT_SECRET_FILE): {e.Message}", e);
        }
    }
}

/// <summary>HTTP settings for requests to the identity provider.</summary>
internal static class IssuerHttpDefaults
{
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Creates a handler that does not follow redirects, so that codes and secrets are sent only to the configured identity provider.
    /// </summary>
    public static SocketsHttpHandler CreateHandler(string? caPem) => new()
    {
        AllowAutoRedirect = false,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        SslOptions = CertificateChainValidator.CreateAdditionalOptions(caPem),
    };
}
