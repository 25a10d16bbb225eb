using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>A grain call, wrapping the invokable object that Orleans' generated code creates.</summary>
internal abstract class GrainCall(VirtualSilo silo, GrainId target, IInvokable invokable, InvokeMethodOptions options) : TurnRequest
{
    private protected Response? CallResponse;

    internal GrainId Target => target;

    internal bool IsOneWay => options.HasFlag(InvokeMethodOptions.OneWay);

    internal override CallFlags Flags =>
        (options.HasFlag(InvokeMethodOptions.AlwaysInterleave) ? CallFlags.AlwaysInterleave : CallFlags.None)
        | (options.HasFlag(InvokeMethodOptions.ReadOnly) ? CallFlags.ReadOnly : CallFlags.None);

    internal override bool IsInternal => false;

    internal override bool CanForward => true;

    internal override string Describe() => $"{invokable.GetInterfaceType().Name}.{invokable.GetMethodName()}({target.Key})";

    protected sealed override Task InvokeAsync()
    {
        invokable.SetTarget(Queue!.GetCallTarget(this));
        var pendingResponse = invokable.Invoke();
        if (!pendingResponse.IsCompleted) return StoreResponseAsync(pendingResponse);
        CallResponse = pendingResponse.GetAwaiter().GetResult();
        return Task.CompletedTask;
    }

    private async Task StoreResponseAsync(ValueTask<Response> pendingResponse) => CallResponse = await pendingResponse;

    protected sealed override void DeliverOutcome(Task outcome)
    {
        var error = outcome.IsCompletedSuccessfully ? CallResponse!.Exception : TaskOutcomeExtensions.GetTaskException(outcome);
        if (error is not null) Queue!.OnCallFailed(this, error);
        if (!IsOneWay) CompletePromise(error);
        else if (error is not null) silo.Log.LogOneWayCallFailed(Describe(), error);
    }

    protected abstract void CompletePromise(Exception? error);
}

internal sealed class GrainCall<T>(VirtualSilo silo, GrainId target, IInvokable invokable, InvokeMethodOptions options)
    : GrainCall(silo, target, invokable, options)
{
    private readonly TaskCompletionSource<T?> _promise = new();

    internal Task<T?> Promise => _promise.Task;

    internal override void Fail(Exception error) => _promise.TrySetException(error);

    protected override void CompletePromise(Exception? error)
    {
        if (error is not null) _promise.TrySetException(error);
        else _promise.TrySetResult(CallResponse!.GetResult<T>());
    }
}

internal static class TaskOutcomeExtensions
{
    internal static Exception GetTaskException(Task task) => task.Exception?.InnerException ?? new TaskCanceledException(task);

    internal static void TrySetFromTask(this TaskCompletionSource promise, Task outcome)
    {
        if (outcome.IsCompletedSuccessfully) promise.TrySetResult();
        else promise.TrySetException(GetTaskException(outcome));
    }
}

public sealed class GrainOverloadedException(string message) : OrleansException(message);

public sealed class GrainHostUnavailableException(string message) : OrleansException(message);

public sealed class GrainCallDeadlockException(string message) : TimeoutException(message);
