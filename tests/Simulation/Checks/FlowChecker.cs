using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>Checks cleanups and loops against a run's events.</summary>
internal static class FlowChecker
{
    /// <summary>The situations that a sweep with <see cref="SimulationScope.HasFlowSteps"/> must reach.</summary>
    public static readonly string[] Situations = [AfterFailure, AfterCancel, LostInCleanup, LostInLoop, EmptyList, PreparationRepeated];

    private const string AfterFailure = "cleanup after a failure";
    private const string AfterCancel = "cleanup after a cancellation";
    private const string LostInCleanup = "worker lost in a cleanup";
    private const string LostInLoop = "worker lost in a loop";
    private const string EmptyList = "loop skipped for an empty list";
    private const string PreparationRepeated = "preparation repeated after a cleanup";

    public static void CheckEvent(SimulationContext run, SimulatedSessionRecord session, SessionEvent current)
    {
        if (session.Plan.Steps[^1] is not { IsCleanup: true, Number: var cleanup }) return;
        var earlier = session.DecodedEvents.TakeWhile(e => !ReferenceEquals(e, current)).ToList();
        switch (current)
        {
            case SessionFailed { Reason: SessionReason.StepFailed or SessionReason.RolledBack } or SessionCompleted:
                var lastChange = earlier.FindLastIndex(e => e is StepCompleted && e.Step < cleanup && session.Plan.Steps[e.Step!.Value - 1].IsChange);
                if (lastChange >= 0 && !earlier.Skip(lastChange).Any(e => e.Step == cleanup && e is RunEnded or StepSkipped))
                    Report("ended without its cleanup");
                break;
            case CleanupStarted started:
                run.RecordSituation(started.Afterward == SessionState.Cancelled ? AfterCancel : AfterFailure);
                var cause = earlier.FindLast(e => e is RunEnded or SessionDirective);
                if (started.Afterward != SessionState.Cancelled && cause is RunEnded { Outcome: StepOutcome.Unknown })
                    Report("started its cleanup after an unknown outcome, without a person");
                break;
            case StepFailed { Reason: StepReason.WorkerLost } lost when lost.Step >= cleanup - 1:
                run.RecordSituation(lost.Step == cleanup ? LostInCleanup : LostInLoop);
                break;
            case StepSkipped skipped when skipped.Step == cleanup - 1 && ListItems(earlier, cleanup - 2) is []:
                run.RecordSituation(EmptyList);
                break;
            case PolicyDecided { AssignmentId: not null, IsRollback: false } sent when sent.Step < cleanup:
                if (earlier.FindLast(e => e is CleanupStarted or SessionPaused) is CleanupStarted)
                    Report($"starts step {sent.Step} during its cleanup");
                CheckPreparation(sent.Step!.Value);
                break;
        }

        void CheckPreparation(int step)
        {
            var cleanedAt = earlier.FindLastIndex(e => e is StepCompleted && e.Step == cleanup);
            var since = earlier.Skip(cleanedAt).ToList();
            // A person who skips the failed step has chosen not to repeat anything.
            if (cleanedAt < 0 || since.Exists(e => e is SessionDirective { Directive: not ("retry" or "pause") })) return;
            var prepared = earlier.Take(cleanedAt).OfType<StepCompleted>().Select(e => e.Step!.Value)
                .Where(number => number < step && session.Plan.Steps[number - 1].IsChange).ToList();
            if (prepared.Exists(number => !since.Exists(e => e.Step == number && e is RunEnded or StepSkipped)))
                Report($"runs step {step} without the preparation that its cleanup reversed");
            else if (prepared.Count > 0)
                run.RecordSituation(PreparationRepeated);
        }

        void Report(string problem) => run.ReportViolation("cleanup", $"session {session.Id} {problem}");
    }

    /// <summary>A loop's command has each item of the latest list once, in order.</summary>
    public static void CheckLoop(SimulationContext run, SimulatedSessionRecord session, CommandFrame command)
    {
        if (session.Plan.Steps[command.StepNumber - 1].Template is not { ForEach.IsDefault: false }) return;
        var dispatch = run.GroundTruth.Dispatches[new(command.AssignmentId, command.StepNumber, command.Attempt, IsRollback: false)];
        var items = ListItems([.. session.DecodedEvents.TakeWhile(e => !ReferenceEquals(e, dispatch))], command.StepNumber - 1);
        var used = command.Command.ToString().Split(' ', '\n', '\'').Where(word => word.StartsWith("item-", StringComparison.Ordinal));
        if (items is null or [] || !used.SequenceEqual(items))
            run.ReportViolation("loop", $"session {session.Id} runs {command.Command} for the items {string.Join(", ", items ?? [])}");
    }

    private static string[]? ListItems(List<SessionEvent> events, int step) =>
        events.OfType<StepCompleted>().LastOrDefault(e => e.Step == step) is { Outputs: { IsDefault: false } outputs }
            ? JsonSerializer.Deserialize<string[]>(outputs[0].Value)
            : null;
}
