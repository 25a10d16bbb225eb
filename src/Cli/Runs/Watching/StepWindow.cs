using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// The steps to show on a terminal: all of them, or a window around the current step. A rolling update can have thousands of steps.
/// </summary>
/// <param name="Before">A summary of the states of the steps before the window, or an empty string if there are none.</param>
/// <param name="Behind">The number of steps after the window as text, or an empty string if there are none.</param>
internal sealed record StepWindow(string Before, IReadOnlyList<WatchedStep> Shown, string Behind)
{
    private const int Least = 3;

    /// <summary>Selects the steps to show around the current step.</summary>
    /// <param name="steps">All steps, in order.</param>
    /// <param name="at">The number of the current step.</param>
    /// <param name="height">The terminal height in lines. One third is reserved for output.</param>
    internal static StepWindow Of(IReadOnlyList<WatchedStep> steps, int at, int height)
    {
        var room = Math.Max(height * 2 / 3, Least);
        if (steps.Count <= room) return new("", steps, "");
        var first = Math.Clamp(at - 1 - (room / 3), 0, steps.Count - room);
        var behind = steps.Count - first - room;
        return new(Told(steps.Take(first)), [.. steps.Skip(first).Take(room)], behind == 0 ? "" : $"{behind} more");
    }

    // List failures first, because they matter most to the user.
    private static string Told(IEnumerable<WatchedStep> steps) => string.Join(", ", steps
        .CountBy(s => s.State)
        .OrderBy(s => s.Key == "failed" ? 0 : s.Key == "succeeded" ? 1 : 2)
        .Select(s => $"{s.Value} {StateNames.FormatStep(s.Key)}"));
}
