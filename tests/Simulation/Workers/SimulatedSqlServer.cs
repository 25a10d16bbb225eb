using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// The database server for steps with <c>connector: sql</c>. It may miss a stop request and finish the work after its client exits. The
/// session must not have marked the step as rolled back by then, unless a person decided so after the outcome was unknown.
/// </summary>
internal sealed class SimulatedSqlServer(SimulationContext run, SimulatedStore store)
{
    private readonly SeededRandom _random = run.GetRandom("server");

    /// <summary>Returns whether the step's work runs on this server.</summary>
    public static bool HandlesStep(PlannedStep step) => step.Connector == "sql";

    /// <summary>Asks the server to stop a command's work. Returns whether the server confirmed the stop.</summary>
    public bool TryStopCommand(CommandFrame command)
    {
        if (_random.NextBool(0.4)) return true;
        if (!command.IsRollback) _ = FinishWorkLaterAsync(command);
        return false;
    }

    private async Task FinishWorkLaterAsync(CommandFrame command)
    {
        await run.DelayAsync(_random.NextSeconds(1, 120));
        if (run.HasEnded || store.FindSession(command.SessionId) is not { State: { } state } session) return;
        run.RecordSituation(CoverageSituation.RemoteWorkContinued);
        var unknownIndex = session.DecodedEvents.FindIndex(e =>
            e is StepFailed { Outcome: StepOutcome.Unknown } failed && failed.Step == command.StepNumber && failed.Attempt == command.Attempt);
        var isRolledBack = state.Steps[command.StepNumber - 1].State == StepState.RolledBack;
        if (isRolledBack && (unknownIndex < 0 || !session.DecodedEvents.Skip(unknownIndex).OfType<SessionDirective>().Any()))
            run.ReportViolation("server", $"the work of step {command.StepNumber} of session {session.Id} is done after the run called the step undone");
    }
}
