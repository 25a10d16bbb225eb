using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Sessions.Machine.ActivationRules;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Orders rollbacks so that files are back before a written rollback applies them. The files move ahead, which keeps the activation inside any
/// drain around it. Several activations of the same files run in their original order, such as a build and then a deployment.
/// </summary>
internal static class WrittenActivationOrder
{
    /// <param name="steps">The steps to roll back, in their order so far.</param>
    /// <param name="planned">All steps, including those that have not run.</param>
    public static List<PlannedStep> PutFilesFirst(List<PlannedStep> steps, IReadOnlyList<PlannedStep> planned)
    {
        if (!steps.Exists(IsWrittenActivation))
            return steps;
        // A rollback that the plan itself runs at its end, such as the return to a load balancer, belongs after the activation.
        var lastActivation = planned.Where(IsWrittenActivation).Max(step => step.Number);
        var closing = planned.Where(step => step.Number > lastActivation).Select(step => step.Command).ToHashSet();
        var order = steps.ConvertAll(step => new Entry(step, RestoresContent(step) && !closing.Contains(step.Rollback!.Command)));
        foreach (var activation in order.FindAll(entry => IsWrittenActivation(entry.Step)).OrderBy(entry => entry.Step.Number))
        {
            MoveAfterEarlierActivations(order, activation);
            MoveFilesAhead(order, activation);
        }

        return order.ConvertAll(entry => entry.Step);
    }

    private static void MoveAfterEarlierActivations(List<Entry> order, Entry activation)
    {
        var earlier = order.FindAll(entry => entry.Step.Number < activation.Step.Number && activation.Reads(entry));
        var oldestFile = earlier.Where(entry => entry.HasContent).Min(entry => (int?)entry.Step.Number);
        if (earlier.FindLast(entry => entry.IsActivation && entry.Step.Number > oldestFile) is not { } previous)
            return;
        var position = Math.Max(order.IndexOf(previous), order.IndexOf(activation));
        order.Remove(activation);
        order.Insert(position, activation);
    }

    /// <summary>A step on several hosts takes the newer changes on its other hosts with it.</summary>
    private static void MoveFilesAhead(List<Entry> order, Entry activation)
    {
        var position = order.IndexOf(activation);
        var places = new HashSet<string>(StringComparer.Ordinal);
        var moved = new Stack<Entry>();
        for (var index = order.Count - 1; index > position; index--)
        {
            var entry = order[index];
            if (!entry.HasContent || !(activation.Reads(entry) || places.Overlaps(entry.Places)))
                continue;
            places.UnionWith(entry.Places);
            moved.Push(entry);
            order.RemoveAt(index);
        }

        order.InsertRange(position, moved);
    }

    private sealed class Entry(PlannedStep step, bool hasContent)
    {
        public PlannedStep Step { get; } = step;

        public bool HasContent { get; } = hasContent;

        public bool IsActivation { get; } = IsWrittenActivation(step)
            || step.HostChange?.Items.Any(
                item => item is { Action: HostChangeItem.Service, Name: "restart" or "reload" or "daemon-reload" or HostChangeItem.Run }) == true;

        public HashSet<string> Places { get; } = [.. ListPlaces(step)];

        public bool Reads(Entry other) => Places.Overlaps(other.Places) || MayConfigure(other.Step, Step);
    }
}
