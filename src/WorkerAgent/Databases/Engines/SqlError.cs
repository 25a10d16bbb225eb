using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>The errors that SQLSTATE's standard classes do not tell apart.</summary>
internal enum SqlErrorKind
{
    Other,
    Timeout,
    LockTimeout,
    MissingPrivilege,
    DuplicateName,
}

/// <summary>A server's error, independent of its client library.</summary>
/// <param name="Message">The server's text, which can quote values.</param>
internal sealed record SqlError(SqlErrorKind Kind, string Message)
{
    /// <summary>Whether the message is known to quote only the statement or names.</summary>
    internal bool HasNoValues { get; init; }

    /// <summary>The codes that the engine's client prints with the message, or null.</summary>
    internal string? Code { get; init; }

    /// <summary>Further lines about the error, which can quote values.</summary>
    internal ImmutableArray<string> Details { get; init; } = [];

    /// <summary>How the error keeps rows from being previewed or saved, or null if the change itself has failed.</summary>
    internal UnsavedChange? Obstacle { get; init; }
}
