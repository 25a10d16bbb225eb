using Cavra.Actors.Sessions;

namespace Cavra.Actors.Workers.Channel;

/// <summary>Tracks the plans already sent over one channel, so that each plan's steps are sent only once. Not thread-safe.</summary>
/// <remarks>
/// With the <c>cavra.agent.batch.v1</c> subprotocol, later assignments leave <c>runbook_steps</c> empty and refer to the plan by
/// <c>plan_digest</c>. Both ends cache the last <see cref="MaxCachedPlans"/> plans in send order, so their caches agree without coordination. Without
/// the subprotocol, every assignment includes its steps.
/// </remarks>
public sealed class ChannelPlanCache
{
    public const int MaxCachedPlans = 64;

    private readonly Dictionary<string, ImmutableArray<PlannedStep>> _plans = new(StringComparer.Ordinal);
    private readonly Queue<string> _insertionOrder = new();

    /// <summary>
    /// Called by the sender. Removes the steps from the frame if the receiver already has them; otherwise records the plan as sent and
    /// returns the frame unchanged.
    /// </summary>
    public AssignFrame OmitCachedSteps(AssignFrame frame)
    {
        if (frame.PlanDigest is not { } digest || frame.RunbookSteps.IsDefaultOrEmpty)
            return frame;
        // Compare by reference: a plan that was reloaded from the store is simply sent again.
        if (_plans.TryGetValue(digest, out var sent) && sent == frame.RunbookSteps)
            return frame with { RunbookSteps = [] };
        CachePlan(digest, frame.RunbookSteps);
        return frame;
    }

    /// <summary>
    /// Called by the receiver. Restores omitted steps from the cache, or caches the steps that the frame includes. Returns the frame
    /// unchanged if the plan is unknown.
    /// </summary>
    public AssignFrame RestoreCachedSteps(AssignFrame frame)
    {
        if (frame.PlanDigest is not { } digest)
            return frame;
        if (frame.RunbookSteps.IsDefaultOrEmpty) return _plans.TryGetValue(digest, out var steps) ? frame with { RunbookSteps = steps } : frame;
        CachePlan(digest, frame.RunbookSteps);
        return frame;
    }

    /// <summary>Clears the cache so that every plan is sent again. Call this when the receiver reports an unknown plan.</summary>
    public void Clear()
    {
        _plans.Clear();
        _insertionOrder.Clear();
    }

    private void CachePlan(string digest, ImmutableArray<PlannedStep> steps)
    {
        if (!_plans.ContainsKey(digest))
        {
            if (_insertionOrder.Count == MaxCachedPlans) _plans.Remove(_insertionOrder.Dequeue());
            _insertionOrder.Enqueue(digest);
        }

        _plans[digest] = steps;
    }
}
