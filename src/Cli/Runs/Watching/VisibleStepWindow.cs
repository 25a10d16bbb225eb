using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// The steps to show on a terminal: all of them, or a window around the current step. A rolling update can have thousands of steps.
/// </summary>
/// <param name="PrecedingSummary">A summary of the states of the steps before the window, or an empty string if there are none.</param>
/// <param name="FollowingSummary">The number of steps after the window as text, or an empty string if there are none.</param>
internal sealed record VisibleStepWindow(string PrecedingSummary, IReadOnlyList<WatchedStep> VisibleSteps, string FollowingSummary)
{
    private const int MinVisibleSteps = 3;

    /// <summary>Selects the steps to show around the current step.</summary>
    /// <param name="steps">All steps, in order.</param>
    /// <param name="currentStep">The number of the current step.</param>
    /// <param name="height">The terminal height in lines. One third is reserved for output.</param>
    internal static VisibleStepWindow CreateAroundStep(IReadOnlyList<WatchedStep> steps, int currentStep, int height)
    {
        var capacity = Math.Max(height * 2 / 3, MinVisibleSteps);
        if (steps.Count <= capacity) return new("", steps, "");
        var first = Math.Clamp(currentStep - 1 - (capacity / 3), 0, steps.Count - capacity);
        var followingCount = steps.Count - first - capacity;
        return new(SummarizeStates(steps.Take(first)), [.. steps.Skip(first).Take(capacity)], followingCount == 0 ? "" : $"{followingCount} more");
    }

    // List failures first, because they matter most to the user.
    private static string SummarizeStates(IEnumerable<WatchedStep> steps) => string.Join(", ", steps
        .CountBy(s => s.State)
        .OrderBy(s => s.Key == "failed" ? 0 : s.Key == "succeeded" ? 1 : 2)
        .Select(s => $"{s.Value} {StateNameFormatter.FormatStepState(s.Key)}"));
}
