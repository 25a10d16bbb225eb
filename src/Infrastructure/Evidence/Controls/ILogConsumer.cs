namespace Cavra.Actors.Evidence.Controls;

/// <summary>A control that compares runs with the log files of another system.</summary>
public interface ILogConsumer
{
    /// <summary>The longest line that it reads, in characters.</summary>
    int MaxLineLength { get; }

    /// <summary>Reads a log file. A null line stands for one that is too long.</summary>
    void ReadFile(string name, IEnumerable<string?> lines);

    /// <summary>Records a file that could not be read to its end.</summary>
    void ReportUnreadable(string name, string reason);
}
