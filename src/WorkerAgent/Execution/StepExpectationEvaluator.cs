using System.Text.RegularExpressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Evaluates a step's exit code and output against the runbook's expectation.</summary>
internal static class StepExpectationEvaluator
{
    /// <summary>The amount of standard output that is searched for the expected pattern: the last 1 MiB.</summary>
    internal const int MaxSearchedChars = 1024 * 1024;

    private const int SearchLimitMs = 2000;

    /// <summary>Returns the failure reason and detail, or null if the step met its expectation.</summary>
    /// <param name="stdout">The tail of standard output. Required if the expectation has a pattern.</param>
    internal static (StepReason Reason, string Detail)? FindFailure(StepExpectation expectation, int exitCode, UnredactedTailBuffer? stdout)
    {
        if (exitCode != expectation.ExitCode)
            return (StepReason.ExitCode, string.Create(CultureInfo.InvariantCulture, $"exit code {exitCode}, expected {expectation.ExitCode}"));
        if (expectation.StdoutMatches is not { } pattern)
            return null;
        try
        {
            return stdout!.IsMatch(BoundedRegex.For(pattern, RegexOptions.NonBacktracking | RegexOptions.Multiline, SearchLimitMs))
                ? null
                : (StepReason.ExpectationFailed, "standard output does not match the expected pattern");
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException or RegexMatchTimeoutException)
        {
            return (StepReason.ExpectationFailed, $"the expected pattern cannot be evaluated: {error.Message}");
        }
    }
}
