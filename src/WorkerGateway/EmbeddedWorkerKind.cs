using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerGateway;

/// <summary>Describes how a worker that calls the grains directly appears to the orchestrator.</summary>
/// <param name="Transport">How sessions reach the worker.</param>
/// <param name="Key">The key that owns the worker's name, used instead of a certificate key.</param>
/// <param name="ServerDescription">A description of the orchestrator, for logs.</param>
internal sealed record EmbeddedWorkerKind(TransportChannel Transport, string Key, string ServerDescription)
{
    /// <summary>The built-in worker of an API server. It accepts only sessions that start while worker orchestration is off.</summary>
    public static EmbeddedWorkerKind BuiltIn { get; } = new(TransportChannel.InProcess, "in-process", "this server");

    /// <summary>Whether this is the built-in worker of an API server.</summary>
    public bool IsBuiltIn => Transport == TransportChannel.InProcess;

    /// <summary>Creates the kind for a server with the <c>worker</c> role, which is dispatched like any other worker.</summary>
    /// <param name="key">
    /// An identity key that is stored with the worker's journal, so that no other machine can claim the worker's name.
    /// </param>
    public static EmbeddedWorkerKind ForClusterWorker(string key) => new(TransportChannel.Grain, key, "the cluster");
}
