namespace Cavra.Actors.Simulation.Silos;

/// <summary>Inspects the chain of calls that led to a request, for deadlock detection and error messages.</summary>
internal static class CallChainInspector
{
    // Descriptions are truncated at this length. A chain this long indicates a bug in itself.
    private const int MaxDescribedCalls = 32;

    /// <summary>
    /// Returns whether an earlier call in the request's chain is still running in the same queue, in which case waiting for it would
    /// deadlock.
    /// </summary>
    internal static bool WouldDeadlock(TurnRequest request, TurnQueue queue)
    {
        for (var caller = request.Caller; caller is not null; caller = caller.Caller)
        {
            if (caller.Queue == queue && caller.Stage == RequestStage.Running)
                return true;
        }

        return false;
    }

    internal static string DescribeDeadlock(TurnRequest request, TurnQueue queue) =>
        $"Deadlock: {queue.Name} is called by a chain of calls that it waits for itself, and it may not interleave: {DescribeChain(request)}. "
        + "Mark the method [AlwaysInterleave] or the grain [Reentrant].";

    internal static string DescribeTimeout(TurnRequest request, TurnQueue queue, TimeSpan timeout)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"No answer within {timeout.TotalSeconds:0.###} s to {DescribeChain(request)}. The call ");
        if (request.Stage == RequestStage.Running)
            return text.Append("had begun; whether it takes effect is not known.").ToString();
        text.Append("had not begun and will not; ");
        if (queue.FirstRunning is { } running)
            text.Append(CultureInfo.InvariantCulture, $"{queue.Name} is busy with {running.Describe()}.");
        else
            text.Append(CultureInfo.InvariantCulture, $"{queue.Name} had not come to it.");
        return text.ToString();
    }

    /// <summary>Formats the call chain, from the outermost call to this request.</summary>
    internal static string DescribeChain(TurnRequest request)
    {
        var names = new List<string>();
        for (var link = request; link is not null && names.Count < MaxDescribedCalls; link = link.Caller)
            names.Add(link.Describe());
        names.Reverse();
        return string.Join(" -> ", names);
    }
}
