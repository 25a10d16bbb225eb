using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Shell;

/// <summary>How a line or a queue has ended.</summary>
internal sealed record LineResult(int ExitCode)
{
    internal static LineResult Ok { get; } = new(ExitCodes.Ok);

    /// <summary>The next value of <c>$?</c>, or null if it differs between the hosts.</summary>
    internal int? Status { get; init; } = ExitCode;

    /// <summary>Whether the lines that were pasted or piped after it must not run.</summary>
    internal bool EndsInput { get; init; }

    /// <summary>Describes a line that has run, and moves its shell to the state that it has left.</summary>
    internal static LineResult Record(QueuedChange line, SessionView run, StepView step)
    {
        var directory = line.Shell?.Directory;
        line.Shell?.ContinueAfter(run, step);
        var exitCode = ToExitCode(step.Outcome, step.ExitCode);
        var hasMissedDirectory = line.Shell is { } shell && new TypedLine(line.Label).ChangesDirectory
            && (shell.Directory == directory || shell.Directory is null);
        var copies = step.LineStep is null ? [step] : run.Steps.Where(other => other.LineStep == step.LineStep);
        return new(exitCode)
        {
            Status = copies.SelectMany(copy => copy.Hosts).All(host => ToExitCode(host.Outcome, host.ExitCode) == exitCode) ? exitCode : null,
            EndsInput = step.Shell.HasExited || (exitCode != 0 && (hasMissedDirectory || step.Shell.StopsOnError)),
        };
    }

    private static int ToExitCode(string outcome, long? exitCode) => outcome == "succeeded" ? 0 : (int)Math.Clamp(exitCode ?? 1, 1, byte.MaxValue);
}
