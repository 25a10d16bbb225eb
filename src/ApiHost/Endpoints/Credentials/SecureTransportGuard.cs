using System.Net;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>Secrets must never cross the network in plaintext, so the routes that accept one require TLS or a loopback connection.</summary>
internal static class SecureTransportGuard
{
    public static Refusal? Check(HttpContext context)
    {
        if (context.Request.IsHttps || context.Connection.RemoteIpAddress is not { } peer || IPAddress.IsLoopback(peer))
            return null;

        // A trial in containers is published on its machine's loopback address, which the container sees as its gateway.
        if (context.RequestServices.GetRequiredService<ApiSettings>() is { IsDevelopment: true, AllowRemoteDevelopmentTokens: true } settings
            && Uri.TryCreate(settings.PublicUrl, UriKind.Absolute, out var url) && url.IsLoopback)
            return null;
        return Refusal.Create(ApiError.InsecureTransport, "Credentials can be sent only over TLS or from the server's own machine.");
    }
}
