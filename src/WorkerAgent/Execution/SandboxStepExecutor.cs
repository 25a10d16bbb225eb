using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Runs steps as sandboxed processes: one on the worker, or one for each of the step's hosts.</summary>
/// <param name="proofs">The probe results for sandbox profiles that require verification.</param>
/// <param name="outputLimitBytes">The output limit. Beyond it, only the beginning and the tail are kept, and a notice is added.</param>
internal sealed class SandboxStepExecutor(
    CommandProcess commands,
    MachineControls machine,
    ControlProofs proofs,
    TimeProvider time,
    long outputLimitBytes = OutputPump.DefaultLimitBytes
) : IStepExecutor
{
    internal const int ResultTailCharacters = 8 * 1024;

    /// <inheritdoc/>
    public async Task<StepEnd> Run(StepRun step, IStepObserver observer, CancellationToken cancellationToken)
    {
        if (machine.Missing(step.Profile) is { } missing)
            return StepEnd.NotRun(StepReason.SandboxError, $"sandbox.{missing.Name}: {missing.Detail}");
        if (!step.Network.IsEmpty && !step.Profile.AllowsNetwork)
            return StepEnd.NotRun(
                StepReason.SandboxError,
                $"sandbox.{SandboxControls.NoEgress}: profile {step.Profile.Name} does not allow network access"
            );
        if (step.Profile.Proven && (proofs.Fresh(step.Profile) ?? await proofs.Prove(step.Profile, cancellationToken)).Broken is { } broken)
            return StepEnd.NotRun(StepReason.SandboxError, $"sandbox.{broken.Control}: probe {broken.Name}: {broken.Broken}");

        await using var pump = new OutputPump(observer.Output, time, outputLimitBytes, cancellationToken, step.Hosts.Length);
        var guard = new PreviewGuard(commands, step, observer, pump, time);
        var end = !step.Hosts.IsEmpty ? await new RolloutRun(commands, step, observer, pump, guard).Run(cancellationToken)
            : await guard.Change(observer.Starting, cancellationToken)
                ?? await commands.Run(step, null, observer.Starting, observer.AwaitLease, pump, cancellationToken);
        return end with { Truncated = pump.Truncated, LastStreamSeq = pump.LastSeq, Redactions = step.Redactor.Counts };
    }

    /// <inheritdoc/>
    public Task End(string workFolder) => commands.EndConnections(workFolder);
}
