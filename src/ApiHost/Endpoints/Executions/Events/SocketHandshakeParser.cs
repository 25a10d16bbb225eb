using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http.Identity;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>Reads the origin, token and resume position from a WebSocket handshake request. Tokens in the query string are ignored.</summary>
internal static class SocketHandshakeParser
{
    /// <summary>The WebSocket subprotocol that the server accepts.</summary>
    public const string SubProtocol = "cavra.v1";

    private const string BearerPrefix = "bearer.";

    /// <summary>Returns true if the request has no origin (a non-browser client), the server's own origin, or a configured origin.</summary>
    public static bool IsAllowedOrigin(HttpRequest request, ApiSettings settings)
    {
        var origin = request.Headers.Origin;
        if (origin.Count == 0) return true;
        if (origin.Count > 1 || !Uri.TryCreate(origin[0], UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
            return false;
        return settings.IsOwnOrigin(uri, request.Host) || settings.AllowedOrigins.Contains(origin[0]!.TrimEnd('/'), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Returns the bearer token from the <c>Authorization</c> header or, if there is none, from the requested subprotocols.</summary>
    public static string? ReadBearerToken(HttpContext context) =>
        TokenAuthenticationHandler.ReadBearerToken(context.Request)
        ?? context
            .WebSockets.WebSocketRequestedProtocols.FirstOrDefault(p => p.StartsWith(BearerPrefix, StringComparison.Ordinal))
            ?[BearerPrefix.Length..];

    /// <summary>
    /// Reads the ID of the event to resume after. Headers take precedence over the query string, and the default is 0 (all events). Returns
    /// false if the value is not a single number.
    /// </summary>
    public static bool TryReadLastEventId(HttpRequest request, out long lastEventId)
    {
        lastEventId = 0;
        var values = request.Headers["last_event_id"];
        if (values.Count == 0)
            values = request.Headers["Last-Event-ID"];
        if (values.Count == 0)
            values = request.Query["last_event_id"];
        if (values.Count == 0)
            return true;
        return values.Count == 1
            && long.TryParse(values[0], System.Globalization.NumberStyles.None, System.Globalization.CultureInfo.InvariantCulture, out lastEventId);
    }
}
