namespace Cavra.Actors.Cli.Dev.GameDay;

/// <summary>What a game day expects and what it saw, a line each, and the verdict.</summary>
internal sealed class GameDayReport(TextWriter output)
{
    private int _failed;

    /// <summary>Says what happens next.</summary>
    internal void Tell(string what) => output.WriteLine($"      {what}");

    /// <summary>An expectation.</summary>
    internal void Expect(string what, bool holds, string? seen = null)
    {
        if (!holds) _failed++;
        output.WriteLine($"{(holds ? "  ok  " : "FAILED")} {what}{(string.IsNullOrEmpty(seen) ? "" : $" ({seen})")}");
    }

    /// <summary>The verdict; the exit code.</summary>
    internal int Verdict()
    {
        output.WriteLine(_failed == 0 ? "PASSED" : $"FAILED: {_failed} expectation(s)");
        return _failed == 0 ? ExitCodes.Ok : ExitCodes.Failed;
    }
}
