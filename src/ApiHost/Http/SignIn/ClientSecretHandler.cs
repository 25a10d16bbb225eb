using System.Net.Http.Headers;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>
/// Shows the console's secret wherever the console acts as the issuer's client (RFC 6749, section 2.3.1). Read from its file each time: secrets are
/// rotated in place.
/// </summary>
/// <param name="file">The secret's file.</param>
/// <param name="configuration">The issuer's own description, with the ways that it takes a secret.</param>
internal sealed class ClientSecretHandler(
    HttpMessageHandler inner, string file, Func<CancellationToken, Task<OpenIdConnectConfiguration>> configuration) : DelegatingHandler(inner)
{
    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Content is not FormUrlEncodedContent form) return await base.SendAsync(request, cancellationToken);
        var fields = QueryHelpers.ParseQuery(await form.ReadAsStringAsync(cancellationToken))
            .ToDictionary(f => f.Key, f => f.Value.ToString(), StringComparer.Ordinal);
        var secret = await Read(cancellationToken);
        // Absent means HTTP basic alone (OpenID Connect Discovery 1.0, section 3).
        if ((await configuration(cancellationToken)).TokenEndpointAuthMethodsSupported.Contains("client_secret_post"))
        {
            fields["client_secret"] = secret;
            request.Content = new FormUrlEncodedContent(fields);
        }
        else
        {
            var pair = Uri.EscapeDataString(fields["client_id"]) + ":" + Uri.EscapeDataString(secret);
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(pair)));
        }

        return await base.SendAsync(request, cancellationToken);
    }

    private async Task<string> Read(CancellationToken cancellationToken)
    {
        try
        {
            return (await File.ReadAllTextAsync(file, cancellationToken)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"failed to read the console's client secret from {file} (CAVRA_CONSOLE__CLIENT_SECRET_FILE): {e.Message}", e);
        }
    }
}

/// <summary>How the issuer is asked.</summary>
internal static class IssuerHttp
{
    /// <summary>The longest wait for one answer.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Follows no redirect: a code or a secret goes to the configured issuer or nowhere.</summary>
    public static SocketsHttpHandler Handler() => new() { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) };
}
