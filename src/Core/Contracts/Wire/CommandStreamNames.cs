namespace Cavra.Actors.Wire;

/// <summary>The names with which one <c>POST /api/v1/commands</c> selects an investigation, starts a run and returns its events.</summary>
public static class CommandStreamNames
{
    public const string UseJoinedField = "use_joined";

    /// <summary>The value of the <c>Prefer</c> header that asks for the events.</summary>
    public const string Preference = "events";

    /// <summary>The value of the <c>Prefer</c> header that gives changes without a timeout an hour.</summary>
    public const string AttendedPreference = "attended";

    /// <summary>The value of the <c>Prefer</c> header that pauses a run at a failed health check.</summary>
    public const string HealthPreference = "ask-when-unhealthy";

    /// <summary>The value of the <c>Prefer</c> header that gives diffs on hosts no steps of their own.</summary>
    public const string InlinePreviewsPreference = "inline-previews";

    /// <summary>The type of a response whose first line is the run, and whose other lines are its events.</summary>
    public const string MediaType = "application/x-ndjson";

    /// <summary>The request header that identifies the caller's terminal or script. Its value is any text.</summary>
    public const string TerminalHeader = "Cavra-Terminal";

    public const string OpenedHeader = "Cavra-Investigation-Opened";

    public const string JoinedTicketsHeader = "Cavra-Joined-Tickets";

    /// <summary>Keeps the header within the buffers of common proxies.</summary>
    public const int MaxJoinedTicketsLength = 2500;
}
