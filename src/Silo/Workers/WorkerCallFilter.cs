using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// Rejects every call from a worker except those to <see cref="IWorkerEndpoint"/>. This is defense in depth, not a security boundary: Orleans
/// trusts the sender id in each message, so a modified client can bypass the filter (ADR 13).
/// </summary>
internal sealed partial class WorkerCallFilter(WorkerConnectionRegistry connections, ILogger<WorkerCallFilter> log) : IIncomingGrainCallFilter
{
    // Every Orleans client reads the list of grain types through this internal interface.
    private const string ManifestInterface = "Orleans.Runtime.IClusterManifestSystemTarget";

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.SourceId is not { } source || !source.IsClient() || !connections.IsWorker(source))
            return context.Invoke();
        var calledInterface = context.InterfaceMethod.DeclaringType;
        if (calledInterface == typeof(IWorkerEndpoint) || calledInterface?.FullName == ManifestInterface) return context.Invoke();
        LogRejected(connections.FindConnection(source)?.Identity.Worker.Value ?? source.ToString(), context.InterfaceName, context.MethodName);
        throw new UnauthorizedAccessException($"Workers are not allowed to call {context.InterfaceName}.");
    }

    [LoggerMessage(9303, LogLevel.Error, "Rejected a call from worker {WorkerId} to {Interface}.{Method}. The worker may be compromised")]
    private partial void LogRejected(string workerId, string @interface, string method);
}
