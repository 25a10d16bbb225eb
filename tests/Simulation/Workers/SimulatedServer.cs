using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// The database server for steps with <c>connector: sql</c>. It may miss a stop request and finish the work after its client exits. The
/// session must not have marked the step as rolled back by then, unless a person decided so after the outcome was unknown.
/// </summary>
internal sealed class SimulatedServer(RunContext run, SimulatedStore store)
{
    private readonly Dice _dice = run.DiceOf("server");

    /// <summary>Returns whether the step's work runs on this server.</summary>
    public static bool Serves(PlannedStep step) => step.Connector == "sql";

    /// <summary>Asks the server to stop a command's work. Returns whether the server confirmed the stop.</summary>
    public bool Stops(CommandFrame command)
    {
        if (_dice.Chance(0.4)) return true;
        if (!command.IsRollback) _ = GoOn(command);
        return false;
    }

    private async Task GoOn(CommandFrame command)
    {
        await run.Pause(_dice.Seconds(1, 120));
        if (run.Over || store.Find(command.SessionId) is not { State: { } state } session) return;
        run.Reach(Situation.ServerWentOn);
        var lost = session.Happened.FindIndex(e =>
            e is StepFailed { Outcome: StepOutcome.Unknown } failed && failed.Step == command.StepNumber && failed.Attempt == command.Attempt);
        var isCalledUndone = state.Steps[command.StepNumber - 1].State == StepState.RolledBack;
        if (isCalledUndone && (lost < 0 || !session.Happened.Skip(lost).OfType<SessionDirective>().Any()))
            run.Violated("server", $"the work of step {command.StepNumber} of session {session.Id} is done after the run called the step undone");
    }
}
