namespace Cavra.Actors.Evidence.Controls;

/// <summary>An audit control that compares sessions with another system's log files.</summary>
public interface IExternalLogConsumer
{
    /// <summary>The maximum length of a log line, in characters.</summary>
    int MaxLineLength { get; }

    /// <summary>Reads a log file. A null entry represents a line that is too long.</summary>
    void ReadFile(string name, IEnumerable<string?> lines);

    /// <summary>Records that a file could not be read completely.</summary>
    void ReportUnreadable(string name, string reason);
}
