using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerGateway;

/// <summary>What an engine is to the orchestrator when its process calls the grains itself.</summary>
/// <param name="Transport">How sessions reach it.</param>
/// <param name="Key">Whom its name belongs to, in the place of a certificate's key.</param>
/// <param name="Server">Whom it talks to, for logs.</param>
internal sealed record EngineKind(TransportChannel Transport, string Key, string Server)
{
    /// <summary>The engine inside an API host: it takes only sessions started while worker orchestration is off.</summary>
    public static EngineKind InsideHost { get; } = new(TransportChannel.InProcess, "in-process", "this server");

    /// <summary>Whether it is the engine inside an API host.</summary>
    public bool IsInsideHost => Transport == TransportChannel.InProcess;

    /// <summary>A host with the role <c>worker</c>: a worker like any other.</summary>
    /// <param name="key">Kept with the worker's journal, so that no other machine takes its name.</param>
    public static EngineKind OfCluster(string key) => new(TransportChannel.Grain, key, "the cluster");
}
