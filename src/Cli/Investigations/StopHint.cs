using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Tells the user how long a change can run, and how to stop it.</summary>
internal static class StopHint
{
    /// <summary>Returns null unless the event starts the run's first change.</summary>
    internal static string? ForEvent(SessionView run, SessionEvent envelope)
    {
        if (envelope.Event != "execution.step.started")
            return null;
        var first = run.Steps.FirstOrDefault(step => !step.IsGenerated() && step.Effect.Action == "change");
        if (first is null || first.StepNumber != envelope.StepNumber)
            return null;
        var limit = DurationFormat.Format(TimeSpan.FromSeconds(first.Args.Timeout));
        return $"running, with a time limit of {limit}. To stop it: {CliExecutable.Name} run cancel {run.SessionId} --reason TEXT";
    }
}
