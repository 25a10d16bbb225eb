namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Supports <c>Prefer: wait=N</c> (RFC 7240) when creating a session, so that scripts can start it and wait in one call. The response is
/// sent when the session ends or after N seconds (at most 25). An invalid preference is ignored.
/// </summary>
internal static class PreferWaitHeader
{
    private const int MaxWaitSeconds = 25;

    /// <summary>
    /// Returns the requested wait and sets the <c>Preference-Applied</c> response header. Returns null if no wait was requested.
    /// </summary>
    public static TimeSpan? ReadAndAcknowledgeWait(HttpContext context)
    {
        foreach (var header in context.Request.Headers["Prefer"])
        {
            foreach (var part in (header ?? "").Split(',', StringSplitOptions.TrimEntries))
            {
                if (!part.StartsWith("wait=", StringComparison.OrdinalIgnoreCase))
                    continue;
                if (!int.TryParse(part.AsSpan("wait=".Length), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) || seconds == 0)
                    continue;
                context.Response.Headers["Preference-Applied"] = $"wait={Math.Min(seconds, MaxWaitSeconds)}";
                return TimeSpan.FromSeconds(Math.Min(seconds, MaxWaitSeconds));
            }
        }

        return null;
    }
}
