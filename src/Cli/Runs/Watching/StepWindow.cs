using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// The steps that a terminal has room for: all of them, or those around the one at which the run is. A group that is done for one host after the
/// other has thousands.
/// </summary>
/// <param name="Before">How those before them stand; empty without any.</param>
/// <param name="Shown">The steps to show.</param>
/// <param name="Behind">How many follow; empty without any.</param>
internal sealed record StepWindow(string Before, IReadOnlyList<WatchedStep> Shown, string Behind)
{
    private const int Least = 3;

    /// <param name="steps">All steps in their order.</param>
    /// <param name="at">The number of the step at which the run is.</param>
    /// <param name="height">Lines of the terminal. A third of them is left for output.</param>
    internal static StepWindow Of(IReadOnlyList<WatchedStep> steps, int at, int height)
    {
        var room = Math.Max(height * 2 / 3, Least);
        if (steps.Count <= room) return new("", steps, "");
        var first = Math.Clamp(at - 1 - (room / 3), 0, steps.Count - room);
        var behind = steps.Count - first - room;
        return new(Told(steps.Take(first)), [.. steps.Skip(first).Take(room)], behind == 0 ? "" : $"{behind} more");
    }

    // What failed comes first: it is why somebody looks.
    private static string Told(IEnumerable<WatchedStep> steps) => string.Join(", ", steps
        .CountBy(s => s.State)
        .OrderBy(s => s.Key == "failed" ? 0 : s.Key == "succeeded" ? 1 : 2)
        .Select(s => $"{s.Value} {StateNames.FormatStep(s.Key)}"));
}
