using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Does what steps with <c>connector: sql</c> ask for. It does not end with its client: told to stop it may have heard nothing, and does the work
/// later. No run may have called the step undone by then, unless a person decided after its outcome was unknown.
/// </summary>
internal sealed class SimulatedServer(RunContext run, SimulatedStore store)
{
    private readonly Dice _dice = run.DiceOf("server");

    /// <summary>Whether a step's work is done here.</summary>
    public static bool Serves(PlannedStep step) => step.Connector == "sql";

    /// <summary>The client of a command asks it to stop; whether it confirms that it did.</summary>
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
