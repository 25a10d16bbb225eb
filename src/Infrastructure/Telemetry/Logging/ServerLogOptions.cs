namespace Cavra.Actors.Telemetry.Logging;

/// <summary>Identifies a server program and says where it writes its JSON lines.</summary>
/// <param name="ServiceName">The OpenTelemetry service name, as in the program's traces.</param>
/// <param name="ProcessName">The server's name or the worker's id.</param>
public sealed record ServerLogOptions(string ServiceName, string ProcessName)
{
    /// <summary>The file of JSON lines, or null for none.</summary>
    public string? File { get; init; }

    /// <summary>Whether JSON lines go to standard output.</summary>
    public bool UseStandardOutput { get; init; }

    /// <summary>Added as <c>worker_id</c> to records that have none.</summary>
    public string? WorkerId { get; init; }

    /// <summary>How long the configured sinks may take to send their queued records when they close.</summary>
    public TimeSpan FlushTimeout { get; init; } = TimeSpan.FromSeconds(5);
}
