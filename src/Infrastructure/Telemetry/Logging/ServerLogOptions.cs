namespace Cavra.Actors.Telemetry.Logging;

/// <summary>Identifies a server or worker process and specifies where it writes its JSON log lines.</summary>
/// <param name="ServiceName">The OpenTelemetry service name, which matches the process's traces.</param>
/// <param name="ProcessName">The server name or worker ID.</param>
public sealed record ServerLogOptions(string ServiceName, string ProcessName)
{
    /// <summary>The path of the JSON lines log file, or null to write no file.</summary>
    public string? FilePath { get; init; }

    /// <summary>Whether JSON lines go to standard output.</summary>
    public bool UseStandardOutput { get; init; }

    /// <summary>Added as <c>worker_id</c> to records that have none.</summary>
    public string? WorkerId { get; init; }

    /// <summary>How long the configured sinks may take to send their queued records when they close.</summary>
    public TimeSpan FlushTimeout { get; init; } = TimeSpan.FromSeconds(5);
}
