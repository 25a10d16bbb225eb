using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Failures;

/// <summary>Completes the steps that cleanups and per-host conditions depend on, and warns about values that mislead.</summary>
internal static class StepFlowRules
{
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var hasCleanup = steps.Exists(entry => entry.Planned.IsCleanup);
        var tested = steps.SelectMany(entry => PerHostOutputResolver.ListConditionValues(entry.Planned)).ToHashSet(StringComparer.Ordinal);
        for (var index = 0; index < steps.Count; index++)
        {
            var (planned, step) = steps[index];
            if (hasCleanup && step.OnFailure == OnFailure.Pause)
                planned = planned with { PausesBeforeCleanup = true };
            // The rollback would also reach the items that the failed loop never got to.
            if (planned.OnFailure == OnFailure.Rollback && step.OnFailure is null && RollsBackEachItem(step))
                planned = planned with { OnFailure = OnFailure.Pause };
            if (step.FailsRunAtEnd && planned.OnFailure == OnFailure.Continue)
                planned = planned with { FailsRunAtEnd = true };
            // Each host needs its own exit code, so a failure must not stop the others. An earlier version or a canary keeps its limit.
            var mayRunEverywhere = !planned.IsChange || (request.FollowsAuthor && planned.Rollout is { Canary: 0 });
            if (mayRunEverywhere && planned is { OnFailure: OnFailure.Continue, Rollout: { } rollout }
                && (planned.FailsRunAtEnd || tested.Contains($"steps.{planned.StepId}.exit_code")))
                planned = planned with { Rollout = rollout with { StopAfter = planned.Hosts.Length, Canary = 0 } };
            steps[index] = (planned, step);
        }
    }

    public static IEnumerable<string> ListWarnings(SessionPlan plan) =>
        plan.Steps.Where(step => step.Omitted is null).SelectMany(step => ListWarnings(plan, step)).Distinct(StringComparer.Ordinal);

    private static bool RollsBackEachItem(RunbookStep step) =>
        !step.ForEach.IsEmpty && step.Rollback is { IsAutomatic: false } rollback && StepLoop.UsesItem(rollback.Command)
        && !DatabaseStepFields.HasSql(step);

    private static IEnumerable<string> ListWarnings(SessionPlan plan, PlannedStep step)
    {
        var outputs = step.Outputs.IsDefault || !DatabaseStepFields.HasSql(step) ? [] : step.Outputs;
        foreach (var output in outputs.Where(output => output is { Column: null, Ignore.IsDefault: true }))
            yield return $"The output {output.Name} of a SQL step is read from its row counts. For a value of its result, set `column`.";

        var names = step.Template?.When is { } when ? StepCondition.Parse(when, out _, out _)?.ReferencedNames : null;
        foreach (var name in (names ?? []).Where(name => name.EndsWith(".state", StringComparison.Ordinal)))
        {
            if (StepOutputSubstitution.FindProducer(plan.Steps, name) is { AllHosts.Length: > 1, OnFailure: OnFailure.Continue })
                yield return "A step's `state` is `failed` for all of its hosts if it fails on any. To decide for each host, use its `exit_code`.";
        }
    }
}
