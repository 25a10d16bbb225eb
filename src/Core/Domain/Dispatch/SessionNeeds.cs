using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>A session that is waiting for a worker. Sessions with the same <see cref="Kind"/> match the same workers.</summary>
internal sealed class SessionNeeds(DispatchRequest request)
{
    public DispatchRequest Request { get; } = request;

    public SessionId Session => Request.Session;

    public string Kind { get; } = KindOf(request);

    /// <summary>Whether the session has withdrawn its request. A slot that is reserved in the meantime is released.</summary>
    public bool Withdrawn { get; set; }

    /// <summary>Whether a slot reservation is in progress.</summary>
    public bool Placing { get; set; }

    /// <summary>The number of offers that the session did not fetch.</summary>
    public int Unfetched { get; set; }

    /// <summary>Orders by queue time, oldest first, then by session ID.</summary>
    public static Comparer<SessionNeeds> Order { get; } = Comparer<SessionNeeds>.Create(static (a, b) =>
    {
        var byTime = a.Request.QueuedAt.CompareTo(b.Request.QueuedAt);
        return byTime != 0 ? byTime : a.Session.Value.CompareTo(b.Session.Value);
    });

    private static string KindOf(DispatchRequest request)
    {
        var kind = new StringBuilder(96);
        kind.Append(request.InProcess ? "in|" : "out|")
            .Append(request.SandboxProfile)
            .Append('|')
            .Append(request.Requirements.NetworkSegment)
            .Append('|');
        if (request.Requirements.MaxLatencyMs is { } latency)
            kind.Append(CultureInfo.InvariantCulture, $"{latency}");
        foreach (var capability in request.Requirements.Capabilities)
            kind.Append('|').Append(capability);
        kind.Append('#');
        foreach (var avoided in request.Avoid) kind.Append('|').Append(avoided.Value);
        if (request.ApprovedFor is { } approved) kind.Append('@').Append(approved.Value);
        return kind.ToString();
    }
}
