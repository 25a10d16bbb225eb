using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Tells the user how long a run's changes can take, and how to stop them. At a terminal, a quick change needs no such hint.</summary>
internal sealed class StopHint(ApiCommandContext call, SessionView run) : IDisposable
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    private ITimer? _timer;

    internal void Observe(SessionEvent envelope)
    {
        if (envelope.Event == "approval.requested")
            Dispose();
        if (envelope.Event != "execution.step.started")
            return;
        var first = run.Steps.FirstOrDefault(step => !step.IsGenerated() && step.Effect.Action == "change");
        if (first is null || first.StepNumber != envelope.StepNumber)
            return;
        var limit = DurationFormat.Format(TimeSpan.FromSeconds(first.Args.Timeout));
        var hint = $"running, with a time limit of {limit}. To stop it: {CliExecutable.Name} run cancel {run.SessionId} --reason TEXT";
        Dispose();
        if (call.IsInteractive)
            _timer = call.Context.Time.CreateTimer(_ => call.Printer.PrintStatus(hint), null, Delay, Timeout.InfiniteTimeSpan);
        else
            call.Printer.PrintStatus(hint);
    }

    public void Dispose() => _timer?.Dispose();
}
