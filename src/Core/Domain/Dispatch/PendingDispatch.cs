using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>A session that is waiting for a worker. Sessions with the same <see cref="MatchKey"/> match the same workers.</summary>
internal sealed class PendingDispatch(DispatchRequest request)
{
    public DispatchRequest Request { get; } = request;

    public SessionId Session => Request.Session;

    public string MatchKey { get; } = BuildMatchKey(request);

    /// <summary>Whether the session has withdrawn its request. A slot that is reserved in the meantime is released.</summary>
    public bool IsWithdrawn { get; set; }

    /// <summary>Whether a slot reservation is in progress.</summary>
    public bool IsReserving { get; set; }

    /// <summary>The number of offers that the session did not fetch.</summary>
    public int UnfetchedOffers { get; set; }

    /// <summary>Orders by queue time, oldest first, then by session ID.</summary>
    public static Comparer<PendingDispatch> QueueOrder { get; } = Comparer<PendingDispatch>.Create(static (a, b) =>
    {
        var byTime = a.Request.QueuedAt.CompareTo(b.Request.QueuedAt);
        return byTime != 0 ? byTime : a.Session.Value.CompareTo(b.Session.Value);
    });

    private static string BuildMatchKey(DispatchRequest request)
    {
        var key = new StringBuilder(96);
        key.Append(request.InProcess ? "in|" : "out|")
            .Append(request.SandboxProfile)
            .Append('|')
            .Append(request.Requirements.NetworkSegment)
            .Append('|')
            .Append(request.Segment)
            .Append('|');
        if (request.Requirements.MaxLatencyMs is { } latency)
            key.Append(CultureInfo.InvariantCulture, $"{latency}");
        foreach (var capability in request.Requirements.Capabilities)
            key.Append('|').Append(capability);
        key.Append('#');
        foreach (var avoided in request.Avoid) key.Append('|').Append(avoided.Value);
        foreach (var candidate in request.Candidates.IsDefault ? [] : request.Candidates) key.Append('>').Append(candidate.Value);
        if (request.ApprovedFor is { } approved) key.Append('@').Append(approved.Value);
        return key.ToString();
    }
}
