using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

internal sealed partial class SimulatedWorker
{
    /// <summary>
    /// Runs a step on its hosts using the production rollout schedule. Hosts take random times, so results arrive in any order.
    /// </summary>
    /// <param name="reportProgress">Reports each host's progress.</param>
    /// <returns>Null if every host succeeded.</returns>
    private async Task<StepReason?> RunOnHostsAsync(
        SimulatedAssignmentState held, CommandFrame command, Rollout rollout, int generation, Action<HostProgress> reportProgress)
    {
        if (command.IsRollback) rollout = rollout with { StopAfter = int.MaxValue, Canary = 0 };
        var schedule = RolloutSchedule.Create(command.Hosts, rollout);
        var running = new List<string>();
        while (!schedule.IsComplete)
        {
            if (held.IsStopRequested || held.IsHoldRequested) schedule = schedule.StopRollout();
            while (schedule.StartNextHost() is (var nextSchedule, { } host))
            {
                await WaitForLeaseAsync(held, generation);
                if (!IsGenerationAlive(generation)) return null;
                if (held.IsStopRequested)
                {
                    schedule = schedule.StopRollout();
                    continue;
                }

                schedule = nextSchedule;
                running.Add(host);
                executionChecker.Rollouts.OnHostStarted(command, host);
                reportProgress(new() { Host = host, State = StepState.Running });
            }

            if (running.Count == 0) break;
            await run.DelayAsync(_random.NextSeconds(0.01, 2));
            while (IsGenerationAlive(generation) && IsFrozen) await run.DelayAsync(TimeSpan.FromSeconds(1));
            if (!IsGenerationAlive(generation)) return null;
            var ended = running[_random.NextInt(0, running.Count - 1)];
            running.Remove(ended);
            var succeeded = !held.IsStopRequested && !run.ShouldInjectEvent(0.15, "HostFails");
            executionChecker.Rollouts.OnHostEnded(command, ended, succeeded);
            schedule = schedule.RecordHostResult(succeeded);
            reportProgress(
                new()
                {
                    Host = ended,
                    State = succeeded ? StepState.Succeeded : StepState.Failed,
                    Outcome = succeeded ? StepOutcome.Succeeded : StepOutcome.Failed,
                }
            );
        }

        return schedule.FailedCount > 0 ? StepReason.ExitCode : schedule.StartedCount < schedule.Hosts.Length ? StepReason.Cancelled : null;
    }
}
