using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Terminals;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Connects a command to the step's shell state.</summary>
internal sealed partial class StepCommandRunner
{
    private static StepExecution AddCarriedSecrets(StepExecution step, PlannedHost? host) => step.ShellState is { } state
        ? step with { SecretEnvironment = [.. step.SecretEnvironment, .. state.GetSecretVariables(host?.Name ?? ShellStates.Worker)] }
        : step;

    private static async Task RecordShellChangesAsync(
        RunningCommand running, ShellSnapshotStream snapshots, StepExecutionResult result, StepOutputPump pump)
    {
        running.Step.ShellState?.RecordSnapshots(
            running.Host?.Name ?? ShellStates.Worker, snapshots.Before, snapshots.After, result.Outcome == StepOutcome.Succeeded);
        if (running.Call!.SavedVariables.Contains(ShellVariable.Any))
            await pump.WriteStatusAsync("this step's variables carry over to later steps, but its shell functions, aliases and options do not\n");
    }
}
