using System.Collections.Concurrent;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Records the output of a step. Callbacks let a test delay the step's start or its output.</summary>
internal sealed class RecordingStepObserver : IStepObserver
{
    private readonly ConcurrentQueue<OutputChunk> _chunks = new();

    internal Func<Task> OnStarting { get; init; } = () => Task.CompletedTask;

    internal Func<Task> OnLeaseCheck { get; init; } = () => Task.CompletedTask;

    internal Func<OutputChunk, CancellationToken, ValueTask> OnOutput { get; init; } = (_, _) => ValueTask.CompletedTask;

    internal TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal IReadOnlyList<OutputChunk> Chunks => [.. _chunks];

    internal string GetText(string chunkType) => string.Concat(_chunks.Where(chunk => chunk.Type == chunkType).Select(chunk => chunk.Data));

    public async Task OnStartingAsync()
    {
        await OnStarting();
        Started.TrySetResult();
    }

    public Task WaitForLeaseAsync() => OnLeaseCheck();

    public async ValueTask OnOutputAsync(OutputChunk chunk, CancellationToken cancellationToken)
    {
        _chunks.Enqueue(chunk);
        await OnOutput(chunk, cancellationToken);
    }
}
