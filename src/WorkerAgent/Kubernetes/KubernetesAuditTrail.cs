using System.Collections.Concurrent;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>Records a step's mutating requests in its run, and tracks the ones whose outcome is unknown.</summary>
/// <param name="report">
/// Sends a record to the server. For a record without a status, it completes only when the server has stored the record, and returns
/// whether it has.
/// </param>
internal sealed class KubernetesAuditTrail(Func<KubernetesRequestRecord, Task<bool>> report)
{
    /// <summary>The maximum number of mutating requests per step. Each one adds two events to the run.</summary>
    internal const int MaxRequests = 10_000;

    private const int BadGateway = 502;
    private const int GatewayTimeout = 504;
    private readonly ConcurrentDictionary<string, KubernetesRequestRecord> _unanswered = new(StringComparer.Ordinal);
    private int _requestCount;

    /// <summary>A request that the API server may or may not have applied, or null if there is none.</summary>
    internal KubernetesRequestRecord? UnansweredRequest => _unanswered.Values.FirstOrDefault();

    /// <summary>Records a request before it is sent.</summary>
    /// <exception cref="KubernetesRefusalException">The record was not stored, so the request must not be sent.</exception>
    internal async Task RecordRequestAsync(string auditId, KubernetesRequestInfo request)
    {
        if (Interlocked.Increment(ref _requestCount) > MaxRequests)
            throw new KubernetesRefusalException($"a step can send at most {MaxRequests} mutating requests. Split the work into several steps");
        var record = new KubernetesRequestRecord
        {
            AuditId = auditId,
            Verb = request.Verb,
            Resource = Truncate(request.QualifiedResource)!,
            Subresource = Truncate(request.Subresource),
            Namespace = request.IsNamespaceObject ? null : Truncate(request.Namespace),
            Name = Truncate(request.Name),
        };
        if (!await report(record))
            throw new KubernetesRefusalException($"'{request}' was not sent, because the Cavra server did not confirm that it recorded the request", 503);
        _unanswered[auditId] = record;
    }

    /// <param name="createdName">The name of the object that a <c>create</c> made, or null.</param>
    internal async Task RecordResponseAsync(string auditId, int statusCode, string? createdName)
    {
        var record = _unanswered[auditId];
        // The API server can still apply a request after a timeout, or after a load balancer has lost its connection.
        if (statusCode is not (GatewayTimeout or BadGateway))
            _unanswered.TryRemove(auditId, out _);
        await report(record with { StatusCode = statusCode, Name = record.Name ?? Truncate(createdName) });
    }

    /// <summary>Notes that a request never reached the API server.</summary>
    internal void RecordNotSent(string auditId) => _unanswered.TryRemove(auditId, out _);

    private static string? Truncate(string? text) =>
        string.IsNullOrEmpty(text) ? null : text[..Math.Min(text.Length, KubernetesRequestRecord.MaxTextLength)];
}
