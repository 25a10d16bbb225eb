using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

internal sealed partial class SimulatedWorker
{
    /// <summary>
    /// Runs a step on its hosts using the production rollout schedule. Hosts take random times, so results arrive in any order.
    /// </summary>
    /// <param name="tell">Reports each host's progress.</param>
    /// <returns>Null if every host succeeded.</returns>
    private async Task<StepReason?> RollOut(HeldAssignment held, CommandFrame command, Rollout rollout, int life, Action<HostProgress> tell)
    {
        if (command.IsRollback) rollout = rollout with { StopAfter = int.MaxValue, Canary = 0 };
        var schedule = RolloutSchedule.Create(command.Hosts, rollout);
        var running = new List<string>();
        while (!schedule.IsComplete)
        {
            if (held.StopAsked || held.HoldAsked) schedule = schedule.StopRollout();
            while (schedule.StartNextHost() is (var after, { } host))
            {
                await AwaitLease(held, life);
                if (!Lives(life)) return null;
                if (held.StopAsked)
                {
                    schedule = schedule.StopRollout();
                    continue;
                }

                schedule = after;
                running.Add(host);
                executions.Rollouts.Begins(command, host);
                tell(new() { Host = host, State = StepState.Running });
            }

            if (running.Count == 0) break;
            await run.Pause(_dice.Seconds(0.01, 2));
            while (Lives(life) && IsFrozen) await run.Pause(TimeSpan.FromSeconds(1));
            if (!Lives(life)) return null;
            var ended = running[_dice.Between(0, running.Count - 1)];
            running.Remove(ended);
            var isGood = !held.StopAsked && !run.Happens(0.15, "HostFails");
            executions.Rollouts.Ends(command, ended, isGood);
            schedule = schedule.RecordHostResult(isGood);
            tell(
                new()
                {
                    Host = ended,
                    State = isGood ? StepState.Succeeded : StepState.Failed,
                    Outcome = isGood ? StepOutcome.Succeeded : StepOutcome.Failed,
                }
            );
        }

        return schedule.FailedCount > 0 ? StepReason.ExitCode : schedule.StartedCount < schedule.Hosts.Length ? StepReason.Cancelled : null;
    }
}
