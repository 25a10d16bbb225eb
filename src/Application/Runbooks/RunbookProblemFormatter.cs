using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Formats a problem in a runbook or policy as one line with its position.</summary>
public static class RunbookProblemFormatter
{
    public static string Format(RunbookProblem problem)
    {
        var path = problem.Path.Length > 0 ? problem.Path + ": " : "";
        return string.Create(CultureInfo.InvariantCulture, $"line {problem.Line}, column {problem.Column}: {path}{problem.Message}");
    }
}
