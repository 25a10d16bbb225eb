namespace Cavra.Actors.Cli.Dev.GameDay;

/// <summary>Prints one line for each game day check, followed by the overall result.</summary>
internal sealed class GameDayReporter(TextWriter output)
{
    private int _failureCount;

    internal void PrintProgress(string message) => output.WriteLine($"      {message}");

    /// <summary>Prints whether a check passed, with the observed value if one is given, and counts failures.</summary>
    internal void ReportCheck(string description, bool passed, string? observed = null)
    {
        if (!passed) _failureCount++;
        output.WriteLine($"{(passed ? "  ok  " : "FAILED")} {description}{(string.IsNullOrEmpty(observed) ? "" : $" ({observed})")}");
    }

    /// <summary>Prints the overall result and returns the exit code.</summary>
    internal int PrintSummary()
    {
        output.WriteLine(_failureCount == 0 ? "PASSED" : $"FAILED: {_failureCount} expectation(s)");
        return _failureCount == 0 ? ExitCodes.Ok : ExitCodes.Failed;
    }
}
