using System.Net;
using System.Net.Http.Headers;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Adds the bearer token to each request. If the server rejects the token of a saved login, refreshes it and resends the request once.
/// Redirects are not followed, so that the token reaches only the selected server.
/// </summary>
internal sealed class BearerTokenHandler(ApiConnectionSettings target) : DelegatingHandler(CreateTransport(target.CaPem))
{
    /// <summary>Whether a response has said that the tenant's people have names.</summary>
    internal bool HasNames { get; private set; }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Headers.Add(CommandStreamNames.TerminalHeader, TerminalIdentity.Current);
        var token = await target.GetTokenAsync(cancellationToken);
        var response = await SendWithTokenAsync(request, token, cancellationToken);
        if (response.StatusCode != HttpStatusCode.Unauthorized || target.Login is not { } login) return response;
        response.Dispose();
        // The server authenticates a request before it acts on it, so resending cannot apply it twice.
        var retried = await SendWithTokenAsync(request, await login.RenewTokenAsync(token, cancellationToken), cancellationToken);
        if (retried.StatusCode != HttpStatusCode.Unauthorized) return retried;
        using (retried)
        {
            var error = ApiErrorTranslator.ToException(retried.StatusCode, await retried.Content.ReadAsByteArrayAsync(cancellationToken));
            var reason = ApiErrorTranslator.GetTokenRejectionReason(error.Details);
            throw login.CreateExpiredError(reason.Length > 0 ? "The server rejected the token: " + reason : "");
        }
    }

    private static SocketsHttpHandler CreateTransport(string? caPem)
    {
        var handler = new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(10), AllowAutoRedirect = false };
        if (caPem is not null) handler.SslOptions = CertificateChainValidator.CreateAdditionalOptions(caPem);
        return handler;
    }

    private async Task<HttpResponseMessage> SendWithTokenAsync(HttpRequestMessage request, string token, CancellationToken cancellationToken)
    {
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        var response = await base.SendAsync(request, cancellationToken);
        HasNames |= response.Headers.Contains(PersonNameFormatter.CountHeader);
        return response;
    }
}
