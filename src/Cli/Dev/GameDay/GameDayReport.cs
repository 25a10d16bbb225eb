namespace Cavra.Actors.Cli.Dev.GameDay;

/// <summary>Prints one line for each game day check, followed by the overall result.</summary>
internal sealed class GameDayReport(TextWriter output)
{
    private int _failed;

    internal void Tell(string what) => output.WriteLine($"      {what}");

    /// <summary>Prints whether a check passed, with the observed value if one is given, and counts failures.</summary>
    internal void Expect(string what, bool holds, string? seen = null)
    {
        if (!holds) _failed++;
        output.WriteLine($"{(holds ? "  ok  " : "FAILED")} {what}{(string.IsNullOrEmpty(seen) ? "" : $" ({seen})")}");
    }

    /// <summary>Prints the overall result and returns the exit code.</summary>
    internal int Verdict()
    {
        output.WriteLine(_failed == 0 ? "PASSED" : $"FAILED: {_failed} expectation(s)");
        return _failed == 0 ? ExitCodes.Ok : ExitCodes.Failed;
    }
}
