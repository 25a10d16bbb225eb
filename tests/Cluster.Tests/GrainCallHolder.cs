using System.Collections.Concurrent;

namespace Cavra.Actors.Cluster;

/// <summary>Holds back chosen grain calls until the test releases them, like a slow network or silo.</summary>
internal sealed class GrainCallHolder : IOutgoingGrainCallFilter
{
    private volatile HeldCalls? _current;

    /// <summary>Holds the calls of a method until the result is disposed.</summary>
    public HeldCalls Hold(string method)
    {
        var held = new HeldCalls(method);
        _current = held;
        return held;
    }

    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        if (_current is { Released.Task.IsCompleted: false } held && context.InterfaceMethod?.Name == held.Method)
        {
            held.Callers.Enqueue(context.SourceContext?.Address.SiloAddress);
            await held.Released.Task;
        }

        await context.Invoke();
    }

    internal sealed class HeldCalls(string method) : IDisposable
    {
        public string Method => method;

        /// <summary>The silo that made each held call.</summary>
        public ConcurrentQueue<SiloAddress?> Callers { get; } = new();

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose() => Released.TrySetResult();
    }
}
