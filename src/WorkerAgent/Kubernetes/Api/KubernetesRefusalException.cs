using Cavra.Actors.WorkerAgent.Changes;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>
/// Thrown to refuse a step's request. The proxy answers with a Kubernetes <c>Status</c> whose message is
/// <c>Cavra refused this request: MESSAGE</c>, and kubectl prints that message.
/// </summary>
internal sealed class KubernetesRefusalException(string message, int statusCode = 403) : TargetAccessException(message)
{
    internal int StatusCode { get; } = statusCode;

    /// <summary>Why no rollback could undo the request, if that is the reason for refusing it.</summary>
    internal string? Loss { get; init; }

    internal static KubernetesRefusalException ForBadRequest(string message) => new(message, 400);
}

/// <summary>Thrown when the API server sends no usable response. The message names the cause and contains no secret.</summary>
internal sealed class KubernetesConnectionException(string message, bool mayHaveBeenApplied, Exception? cause = null)
    : TargetAccessException(message, cause)
{
    /// <summary>Whether the API server may have received the request. If so, the outcome of a mutating request is unknown.</summary>
    internal bool MayHaveBeenApplied { get; } = mayHaveBeenApplied;
}
