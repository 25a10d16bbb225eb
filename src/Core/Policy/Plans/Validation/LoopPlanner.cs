using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Validation;

/// <summary>Completes the loops of a plan: which steps belong together, and whether their items can run one by one.</summary>
internal static class LoopPlanner
{
    /// <summary>Returns the refusals for loops that cannot run.</summary>
    public static List<Refusal> Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var refusals = new List<Refusal>();
        var loops = steps.Where(entry => entry.Planned.Loop is not null).GroupBy(entry => entry.Step.LoopKey ?? $"{entry.Planned.Number}").ToList();
        foreach (var body in loops)
        {
            var (first, last) = (body.First().Planned, body.Last().Planned);
            foreach (var (planned, step) in body)
            {
                var loop = Complete(request, planned, step) with { First = first.Number, Last = last.Number };
                var completed = planned with { Loop = loop };
                steps[planned.Number - 1] = (completed, step);
                if (planned.Omitted is null && FindProblem(request, completed, first, steps) is { } problem)
                    refusals.Add(Refusal.Create(ApiError.InputsInvalid, $"Step {planned.Number} ({planned.Name}) {problem}"));
            }

            WithdrawEntangledOffers(steps, first.Number, last.Number);
        }

        return refusals;
    }

    private static PlannedLoop Complete(CompileRequest request, PlannedStep planned, RunbookStep step)
    {
        var loop = planned.Loop!;
        var item = loop.Item with { Name = planned.Template?.Name, FillsHostChange = planned.HostChange is not null && step.Files.IsEmpty };
        var hasOwnFiles = !item.FillsHostChange || CanSaveByItem(planned);
        var asItem = planned with { Template = item };
        return loop with
        {
            Item = item with { FillsHostChange = item.FillsHostChange && hasOwnFiles },
            IsOneCommand = !loop.IsNested && (!hasOwnFiles || NeedsOneCommand(planned)),
            ReadAssumption = planned.Template is null
                ? DeferredReadChecker.AssumeRead(asItem, request.Profile, request.Policy).ReadAssumption
                : planned.ReadAssumption,
        };
    }

    /// <summary>An offer must not cause a refusal, so steps that take turns on one file run without it.</summary>
    private static void WithdrawEntangledOffers(List<(PlannedStep Planned, RunbookStep Step)> steps, int first, int last)
    {
        var body = steps.GetRange(first - 1, last - first + 1).ConvertAll(entry => entry.Planned);
        foreach (var step in body.Where(step => step is { OfferedUndo: not null, HostChange: not null }))
        {
            if (FindSharedFile(step, body.Where(other => other.Number != step.Number)) is null)
                continue;
            var loop = step.Loop! with { Item = step.Loop.Item with { FillsHostChange = false } };
            steps[step.Number - 1] = (step with { OfferedUndo = null, HostChange = null, Loop = loop }, steps[step.Number - 1].Step);
        }
    }

    /// <summary>These settings of a single step apply to all of its items together.</summary>
    private static bool NeedsOneCommand(PlannedStep step) =>
        step is { Database: not null } or { IsCleanup: true } or { Guard: not null } or { ActionBudget: not null }
            or { Expect: not { ExitCode: 0, StdoutMatches: null } } or { Outputs.IsDefaultOrEmpty: false } or { Keep.IsDefaultOrEmpty: false }
            or { Rollback.Automatic: true, HostChange: null }
        || CountCommands(step) > PlannedLoop.MaxCommands;

    private static long CountCommands(PlannedStep step) => LoopItems.List(step, host: null) is { IsDefault: false } items
        ? (long)items.Length * (step.Rollout is { } rollout ? ((step.Hosts.Length - 1) / rollout.AtOnce) + 1 : 1)
        : 0;

    /// <summary>A worker finds the files of an item without the programs that the policy describes.</summary>
    private static bool CanSaveByItem(PlannedStep step)
    {
        if (step.Template is { FillsHostChange: true } || LoopItems.ListInnerOutputs(step).Any())
            return true;
        HostChangeFiller.Fill(step with { Template = new() { FillsHostChange = true } }, out var problem);
        return problem is null;
    }

    private static string? FindProblem(
        CompileRequest request, PlannedStep step, PlannedStep first, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var loop = step.Loop!;
        if (loop.IsOneCommand && (loop.Item.When is not null || StepLoop.UsesItem(new() { Argv = [loop.Item.Cwd ?? ""] })))
            return "runs all items as one command, so its `cwd` and `when` cannot use the item. Nest the step under the loop's `steps`.";
        if (request.HasExternalPolicy && LoopItems.ListInnerOutputs(step).FirstOrDefault() is { } inner)
            return $"uses {inner}, which the external policy engine cannot check for each item. Join the two steps in one script.";
        var earlier = steps.Take((loop.First - 1)..(step.Number - 1)).Select(entry => entry.Planned).Where(other => other.OfferedUndo is null);
        if (step.OfferedUndo is null && FindSharedFile(step, earlier) is { } path)
            return $"and an earlier step of its loop both change {path} for every item, so `rollback: auto` cannot reverse them in order. "
                + "Make those changes in one step.";
        var hasListPerHost = loop.List.Needs.Any(
            name => StepOutputSubstitution.FindProducer(steps.Select(entry => entry.Planned), name) is { AllHosts.Length: > 1 });
        return hasListPerHost && !step.HostNames.SequenceEqual(first.HostNames)
            ? "must have the same hosts as the other steps of its loop, because each host has its own list."
            : null;
    }

    /// <summary>Steps are rolled back one by one, but an earlier step changes such a file again for the next item.</summary>
    private static string? FindSharedFile(PlannedStep step, IEnumerable<PlannedStep> earlier) => earlier
        .Where(other => other.Omitted is null && other.HostNames.Intersect(step.HostNames, StringComparer.Ordinal).Any())
        .SelectMany(other => ListSavedPaths(other, "second").Intersect(ListSavedPaths(step, "first"), StringComparer.Ordinal))
        .FirstOrDefault();

    /// <param name="sample">The placeholder for an item and for its outputs.</param>
    private static IEnumerable<string> ListSavedPaths(PlannedStep step, string sample)
    {
        if (step is not { HostChange: { } change, SavesChanges: true })
            return [];
        var items = change.Items.AsEnumerable();
        if (step.Loop!.Item.FillsHostChange)
        {
            var shared = (step.Template?.Needs ?? []).Select(name => new NamedValue(name, name));
            var own = LoopItems.ListInnerOutputs(step).Append(LoopItems.ValueName).Select(name => new NamedValue(name, sample));
            var single = step with { Template = step.Loop.Item with { FillsHostChange = false } };
            single = StepOutputSubstitution.SubstituteOutputs(single, [.. shared, .. own], new("", 0, "", default));
            items = HostPreviewRules.AnalyzeForUndo(single, []).Operations.SelectMany(HostChangeItems.ListSaved);
        }

        return items.Where(item => item.IsChangedPath).Select(item => HostPaths.RemoveParents(item.Target));
    }
}
